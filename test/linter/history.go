package main

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
)

// lineNumbers has lines of files, by their paths from the module's root.
type lineNumbers map[string][]int

// newLines returns the lines of a module's Go files that are new or changed since a commit, apart from white space.
func newLines(module, commit string) (lineNumbers, error) {
	folder, err := os.MkdirTemp("", "linter")
	if err != nil {
		return nil, err
	}
	defer func() { _ = os.RemoveAll(folder) }()

	// An index of its own lists all files on the disk, so git also sees untracked files, and recognizes those that were moved.
	env := []string{"GIT_INDEX_FILE=" + filepath.Join(folder, "index"), "GIT_DIFF_OPTS="}
	if _, err = git(module, env, "-c", "core.splitIndex=false", "add", "--intent-to-add", "--force", "*.go"); err != nil {
		return nil, err
	}

	// diff-index ignores most of the settings for git diff, and the flags override the others.
	patch, err := git(module, env, "diff-index", "--unified=0", "--ignore-all-space", "--find-renames", "-l0", "--indent-heuristic",
		"--text", "--relative", "--no-prefix", "--output-indicator-new=>", commit, "--", "*.go")
	if err != nil {
		return nil, err
	}

	return addedLines(patch), nil
}

var hunkHeader = regexp.MustCompile(`^@@ \S+ \+(\d+)`)

// addedLines reads a patch without context, whose added lines begin with ">".
func addedLines(patch string) lineNumbers {
	added := lineNumbers{}
	path, number := "", 0
	for line := range strings.Lines(patch) {
		if name, ok := strings.CutPrefix(line, "+++ "); ok {
			name = strings.TrimSpace(name)
			unquoted, _ := strconv.Unquote(name) // git quotes only unusual names
			path = cmp.Or(unquoted, name)
		} else if header := hunkHeader.FindStringSubmatch(line); header != nil {
			number, _ = strconv.Atoi(header[1])
		} else if strings.HasPrefix(line, ">") {
			added[path] = append(added[path], number)
			number++
		}
	}

	return added
}

func git(folder string, env []string, arguments ...string) (string, error) {
	var stderr strings.Builder
	command := exec.Command("git", arguments...)
	command.Dir = folder
	command.Env = append(os.Environ(), env...)
	command.Stderr = &stderr

	output, err := command.Output()
	if err != nil {
		words := strings.Fields(err.Error() + " " + stderr.String())
		return "", fmt.Errorf("git: %s", strings.Join(words, " "))
	}

	return string(output), nil
}

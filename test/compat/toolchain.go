package compat

import (
	"context"
	"errors"
	"fmt"
	"go/version"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// Toolchain is an installation of Go.
type Toolchain struct {
	root    string // its GOROOT
	version string // such as go1.27.5
}

// FindToolchain returns the Go with which a commit was released. If that is not available, or the commit is no release,
// it returns today's Go, and says so on standard error.
func FindToolchain(ctx context.Context, commit string) (Toolchain, error) {
	current, err := askToolchain(ctx, "go")
	if err != nil {
		return Toolchain{}, err
	}

	own, err := findReleasedToolchain(ctx, commit, current)
	if err != nil {
		fmt.Fprintf(os.Stderr, "note: using today's %s for commit %s: %v\n", current.version, commit, err)
		return current, nil
	}
	return own, nil
}

// findReleasedToolchain is FindToolchain without the fallback.
func findReleasedToolchain(ctx context.Context, commit string, current Toolchain) (Toolchain, error) {
	i := slices.IndexFunc(releases, func(r release) bool { return strings.HasPrefix(commit, r.commit) })
	if i < 0 {
		return Toolchain{}, errors.New("it is not a release")
	}

	wanted := releases[i].goVersion
	language := version.Lang(wanted)
	if version.Lang(current.version) == language {
		return current, nil
	}

	for _, dir := range filepath.SplitList(os.Getenv("PATH")) {
		programs, _ := filepath.Glob(filepath.Join(dir, language+".*")) // a folder whose name is no pattern has none
		for _, program := range programs {
			found, err := askToolchain(ctx, program, "GOTOOLCHAIN=local")
			if err == nil && version.Lang(found.version) == language {
				return found, nil
			}
		}
	}

	mode, err := output(exec.CommandContext(ctx, "go", "env", "GOTOOLCHAIN"))
	if err != nil {
		return Toolchain{}, err
	}
	if mode = strings.TrimSpace(mode); !strings.HasSuffix(mode, "auto") {
		return Toolchain{}, fmt.Errorf("it was released with %s, but PATH has no %s, and GOTOOLCHAIN=%s forbids a download", language, wanted, mode)
	}
	return askToolchain(ctx, "go", "GOTOOLCHAIN="+wanted)
}

// askToolchain returns the toolchain that a go program uses with further variables, each as NAME=value.
func askToolchain(ctx context.Context, program string, variables ...string) (Toolchain, error) {
	// An inherited GOROOT would name today's Go.
	arguments := slices.Concat([]string{"GOROOT="}, variables, []string{program, "env", "GOROOT", "GOVERSION"})
	cmd := exec.CommandContext(ctx, "env", arguments...)
	if len(variables) > 0 {
		cmd.Dir = "/" // an older Go refuses today's go.mod
	}
	printed, err := output(cmd)
	if err != nil {
		return Toolchain{}, err
	}

	root, rest, _ := strings.Cut(strings.TrimSpace(printed), "\n")
	name, _, _ := strings.Cut(rest, " ") // experiments may follow
	return Toolchain{root: root, version: name}, nil
}

// Command returns a command for which go is this toolchain. As for env, the arguments may begin with variables.
func (t Toolchain) Command(ctx context.Context, arguments ...string) *exec.Cmd {
	path := filepath.Join(t.root, "bin") + string(filepath.ListSeparator) + os.Getenv("PATH")
	variables := []string{"GOROOT=" + t.root, "GOTOOLCHAIN=local", "PATH=" + path}
	return exec.CommandContext(ctx, "env", append(variables, arguments...)...)
}

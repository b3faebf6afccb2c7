package main

import (
	"crypto/rand"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/tools/go/analysis/unitchecker"
)

const examples = "testdata/examples"

var (
	// wantComment names the findings of its line, each as linter or linter/check.
	wantComment = regexp.MustCompile(`// want (.+)`)
	findingLine = regexp.MustCompile(`(?m)([\w.]+\.go:\d+):\d+: (?:([a-z-]+): )?.* \((\w+)(?: (\w+))?\)$`)
)

// wantedFindings returns a line such as "bad.go:7 govet/printf" for each finding that the examples expect.
func wantedFindings(t *testing.T) (wanted []string) {
	t.Helper()
	require.NoError(t, filepath.WalkDir(examples, func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}

		content, err := os.ReadFile(name)
		for n, line := range strings.Split(string(content), "\n") {
			if match := wantComment.FindStringSubmatch(line); match != nil {
				for _, label := range strings.Fields(match[1]) {
					wanted = append(wanted, fmt.Sprintf("%s:%d %s", entry.Name(), n+1, label))
				}
			}
		}

		return err
	}))

	return wanted
}

func TestExamplesGetExactlyTheirFindings(t *testing.T) {
	wanted := wantedFindings(t)
	if _, err := git(".", nil, "cat-file", "-e", conditionsSince); err != nil {
		t.Log("SKIP the examples of conditions: they need the git history")
		wanted = slices.DeleteFunc(wanted, func(finding string) bool { return strings.HasSuffix(finding, " "+conditions) })
	}

	// The second run gets its results from Go's cache.
	for range 2 {
		output, err := exec.Command("../../scripts/lint", examples).CombinedOutput()
		require.Error(t, err, "%s", output)

		var found []string
		for _, match := range findingLine.FindAllStringSubmatch(string(output), -1) {
			place, rule, linter, check := match[1], match[2], match[3], match[4]
			if linter == "revive" {
				check = rule
			}
			found = append(found, strings.TrimSuffix(place+" "+linter+"/"+check, "/"))
		}
		require.ElementsMatch(t, wanted, found, "%s", output)
	}
}

func TestEveryLinterHasAnExample(t *testing.T) {
	wanted := strings.Join(wantedFindings(t), "\n")

	for linter := range linters(newSources(unitchecker.Config{})) {
		assert.Contains(t, wanted, " "+linter)
	}
	for _, rule := range reviveRules {
		assert.Contains(t, wanted, " revive/"+rule.Name())
	}
}

// cloneExamples copies the examples into a folder without git, and appends a text to the file that imports C.
func cloneExamples(t *testing.T, appended string) string {
	t.Helper()
	clone := t.TempDir()
	require.NoError(t, os.CopyFS(clone, os.DirFS(examples)))

	source := filepath.Join(clone, "withc", "withc.go")
	content, err := os.ReadFile(source)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(source, append(content, appended...), 0o600))

	return clone
}

// Go's cache keeps the output of cgo, which names the clone in which it was made.
func TestCloneIsLintedAfterAnotherWasRemoved(t *testing.T) {
	neverCached := "\n// " + rand.Text() + "\n"

	first := cloneExamples(t, neverCached)
	output, err := exec.Command("bash", "-c", `. ../../scripts/go-env && go build -C "$0" ./withc`, first).CombinedOutput()
	require.NoError(t, err, "%s", output)
	require.NoError(t, os.RemoveAll(first))

	output, err = exec.Command("../../scripts/lint", cloneExamples(t, neverCached)).CombinedOutput()
	require.Error(t, err)
	require.Contains(t, string(output), "(govet cgocall)")
}

func TestOnlyConditionsAreSkippedInSourceArchive(t *testing.T) {
	output, err := exec.Command("../../scripts/lint", cloneExamples(t, "")).CombinedOutput()
	require.Error(t, err)

	assert.Contains(t, string(output), "SKIP the linter conditions")
	assert.NotContains(t, string(output), "(conditions)")
	assert.Contains(t, string(output), "(errcheck)")
}

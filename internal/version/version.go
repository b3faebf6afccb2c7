// Package version says which version of Dapple this is.
package version

import (
	_ "embed"
	"runtime/debug"
	"strings"
)

// Number is the version of the source. Each release has a number of its own.
const Number = "0.14.0"

// stamped is the hash of the Git commit that was built, followed by .dirty if there were uncommitted changes.
// scripts/build sets it.
var stamped string

// archived is the commit hash that "git archive" writes into commit.txt when it exports the source. In a Git
// checkout, that file holds only a placeholder.
//
//go:embed commit.txt
var archived string

// String returns the version, with the commit that it was built from if that is known.
func String() string {
	var settings []debug.BuildSetting
	if info, ok := debug.ReadBuildInfo(); ok {
		settings = info.Settings
	}
	return formatVersion(recordedCommit(settings), stamped, strings.TrimSpace(archived))
}

// recordedCommit returns the commit that the Go toolchain has recorded in the binary.
func recordedCommit(settings []debug.BuildSetting) string {
	var revision, dirty string
	for _, s := range settings {
		switch {
		case s.Key == "vcs.revision":
			revision = s.Value
		case s.Key == "vcs.modified" && s.Value == "true":
			dirty = ".dirty"
		}
	}
	if revision == "" {
		return ""
	}
	return revision + dirty
}

// formatVersion returns the release number, followed by the first known hash among the given Git commits.
func formatVersion(commits ...string) string {
	for _, commit := range commits {
		revision, dirty, changed := strings.Cut(commit, ".")
		if revision == "" || strings.HasPrefix(revision, "$") {
			continue
		}
		if changed {
			dirty = "." + dirty
		}
		return Number + "+" + revision[:min(len(revision), 12)] + dirty
	}
	return Number
}

package compat

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// withdrawn lists the offers of the previous release that are gone on purpose. The changelog has an upgrade step for each.
var withdrawn = []string{
	`client const DeletionsPausedHelp untyped string = "deletions are paused; ` +
		`once the catalogue agrees with the storage, resume them with: dapple cluster setting --reset pause-deletions"`,
	"flag dapple get --md5",
}

// A program that was written for the previous release keeps working: nothing of what the release offered has
// gone, and nothing more is needed.
func TestReleasedInterfacesRemain(t *testing.T) {
	needProcesses(t)
	program, err := today()
	require.NoError(t, err)
	dir := t.TempDir()
	c, err := Start(t.Context(), program, dir, 3)
	require.NoError(t, err)
	c.nodes.CloseAfter(t)
	_, err = c.fill(t.Context(), releases[len(releases)-1], program) // some metrics appear with their first event
	require.NoError(t, err)
	offers, err := Offers(t.Context(), program, "../..", c.URLs[0])
	require.NoError(t, err)

	content, err := os.ReadFile(filepath.Join("testdata", Previous, "offers.txt"))
	require.NoError(t, err)
	before := strings.Split(strings.TrimSpace(string(content)), "\n")
	for _, line := range before {
		if !strings.HasPrefix(line, "needs ") && !slices.Contains(offers, line) && !slices.Contains(withdrawn, line) {
			t.Errorf("the previous release offers what is gone: %s", line)
		}
	}
	for _, line := range offers {
		if isNewNeed(line, before) {
			t.Errorf("the previous release does not need: %s", line)
		}
	}
}

// isNewNeed reports whether a line is a need of something that was there before without it.
func isNewNeed(line string, before []string) bool {
	need, found := strings.CutPrefix(line, "needs ")
	if !found || slices.Contains(before, line) {
		return false
	}
	kind, rest, _ := strings.Cut(need, " ")
	words := strings.Fields(rest)
	owner := strings.Join(words[:min(2, len(words))], " ") // method and path
	if kind == "flag" {
		return slices.Contains(before, "command "+strings.Join(words[:len(words)-1], " "))
	}
	return slices.Contains(before, "route "+owner)
}

package growth

import (
	"cmp"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/internal/requests"
)

// The catalogue gets firstPadding other records of each kind, which fill the pages of the console, and then morePadding.
// A read may then need up to tolerance more keys, because the background work of the node reads keys too.
const firstPadding, morePadding, tolerance = 120, 300, 100

// commandKeys stands for the count of a command in the smaller catalogue, because starting the program takes most of
// the test's time. With the tolerance, it is less than one scan of any kind of record.
const commandKeys = 150

// TestReadsCostWhatTheyReturn counts the keys that each read needs before and after unrelated records are added.
func TestReadsCostWhatTheyReturn(t *testing.T) {
	lines := listReads(t)
	w := newReadWorld(t)
	w.pad(firstPadding)
	before := map[string]int{}
	for _, line := range lines {
		if before[line] = commandKeys; !strings.HasPrefix(strings.TrimPrefix(line, asAnn), "dapple ") {
			before[line] = w.countKeys(line)
		}
	}
	w.pad(morePadding)
	for _, line := range lines {
		reason, after := wideReads[line], 0
		isExpected := func() bool { return (after > before[line]+tolerance) == (reason != "") }
		for range 3 { // background work adds to a count, and a page of the console may stop its search early
			if after = w.countKeys(line); isExpected() {
				break
			}
		}
		t.Logf("%5d %5d %s", before[line], after, line)
		switch {
		case isExpected():
		case reason == "":
			t.Errorf("GROWTH %s reads %d keys, instead of about %d", line, after, before[line])
		default:
			t.Errorf("%s reads only %d keys: move it out of wideReads", line, after)
		}
	}
	w.checkPagesContinue()
}

// listReads returns the reads to measure. It fails for a read route or a command that is neither measured nor listed.
func listReads(t *testing.T) []string {
	lines := slices.Concat(narrowReads, slices.Sorted(maps.Keys(wideReads)))
	known := map[string]bool{}
	for _, r := range slices.Concat(apiRoutes(t), consolePages(t)) {
		isRead := r.Method == "GET" || slices.ContainsFunc(r.Parameters, func(p requests.Parameter) bool { return p.Name == "consistency" })
		known[r.String()] = true
		if isRead && notMeasured[r.String()] == "" && !slices.ContainsFunc(lines, beginsWith(r.String(), "? ")) {
			lines = append(lines, cmp.Or(substitutes[r.String()], r.String())) // this fails if the route needs parameters or a body
		}
	}
	reference, err := os.ReadFile("../../docs/reference/commands.md")
	require.NoError(t, err)
	var all []string
	for _, heading := range regexp.MustCompile(`(?m)^#+ (dapple .*)$`).FindAllStringSubmatch(string(reference), -1) {
		all = append(all, heading[1])
	}
	require.Greater(t, len(all), 100, "the commands were not found")
	for _, command := range all {
		known[command] = true
		isGroup := slices.ContainsFunc(all, func(other string) bool { return strings.HasPrefix(other, command+" ") })
		if !isGroup && notMeasured[command] == "" && !slices.ContainsFunc(lines, beginsWith(command, " ")) {
			t.Errorf("add %s to narrowReads, wideReads or notMeasured", command)
		}
	}
	for name := range notMeasured {
		require.True(t, known[name], "notMeasured has %s, which does not exist", name)
	}
	return lines
}

// beginsWith returns a test for the lines that consist of a name, or continue after it with one of some separators.
func beginsWith(name, separators string) func(line string) bool {
	return func(line string) bool {
		rest, found := strings.CutPrefix(strings.TrimPrefix(line, asAnn), name)
		return found && strings.Contains(separators, cmp.Or(rest, " ")[:1])
	}
}

// commands returns the full names of a list of commands.
func commands(list string) []string {
	return strings.Split("dapple "+strings.ReplaceAll(list, ", ", ",dapple "), ",")
}

func joinReasons(byReason map[string][]string) map[string]string {
	reasons := map[string]string{}
	for reason, names := range byReason {
		for _, name := range names {
			reasons[name] = reason
		}
	}
	return reasons
}

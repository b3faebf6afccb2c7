package custody

import (
	"cmp"
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/compat"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

var (
	runsFlag    = flag.Int("runs", 0, "number of seeds; by default 4, or 21 with DAPPLE_LONG")
	seedFlag    = flag.Uint64("seed", 1, "first seed; the next ones follow")
	shrinkFlag  = flag.Bool("shrink", false, "leave out the steps that a failure does not need")
	logFlag     = flag.Bool("log", false, "add the requests and the log of the movers to the history")
	programFlag = flag.String("program", "", "the dapple that runs the commands; by default, the test builds it")
	withoutFlag = flag.String("without", "", "actions to leave out, such as shortRule,edit, to see which faults hide behind a known one")
)

// Every seventh seed has disks that ignore case, every fifth one has the movers of earlier releases, and every third one has
// the same value of keep_last_copies at most RSEs.
const exFATSeeds, oldMoverSeeds, protectionSeeds = 7, 5, 3

// longRuns is the number of seeds with DAPPLE_LONG.
const longRuns = 21

// countRuns returns the number of seeds. A plain go test ends before the first seed with the previous release, because
// building it takes a minute, and needs the repository's history.
func countRuns() int {
	if testrun.Long() {
		return cmp.Or(*runsFlag, longRuns)
	}
	return cmp.Or(*runsFlag, oldMoverSeeds-1)
}

func TestCustody(t *testing.T) {
	runs, prepare := countRuns(), newCommandTemplate
	if testing.Short() {
		runs, prepare = min(runs, 3), newTemplate
	}
	total := playSeeds(t, prepare(t), runs, (*run).playActions)
	if runs >= longRuns && *runsFlag == 0 && *withoutFlag == "" { // the excuses of the oracle must leave it something to check
		for what, least := range map[string]int{"oracle: purged, trash_days": 20, "oracle: files that have left the disks": 20, "oracle: files restored": 5} {
			require.GreaterOrEqual(t, total[what], least, what)
		}
	}
}

// playSeeds plays a script with each seed, and returns the sums of the runs' counts.
func playSeeds(t *testing.T, start *template, runs int, script func(*run)) map[string]int {
	t.Helper()
	defer debug.SetGCPercent(debug.SetGCPercent(400))
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1)) // a run does one thing at a time
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())        // for the folders that root names
	total := map[string]int{}
	for seed := *seedFlag; seed < *seedFlag+uint64(runs); seed++ {
		r := play(t, start, script, seed, nil)
		for what, n := range r.counts {
			total[what] += n
		}
		switch {
		case r.failure != nil:
			if *shrinkFlag {
				r = shrink(t, start, script, r)
			}
			t.Errorf("seed %d FAILED %s: %s\nagain: go test ./test/custody -run %s -args -runs 1 -seed %d -shrink\n%s\nthe node's log:\n%s",
				seed, r.failure.check, r.failure.text, t.Name(), seed, strings.Join(r.history, "\n"), &r.server.log)
		case runs == 1:
			t.Log("\n" + strings.Join(r.history, "\n"))
		}
	}
	var table strings.Builder
	for _, what := range slices.Sorted(maps.Keys(total)) {
		fmt.Fprintf(&table, "%8d  %s\n", total[what], what)
	}
	if runs > 1 && testing.Verbose() {
		t.Logf("%d seeds from %d:\n%s", runs, *seedFlag, &table)
	}
	return total
}

// play runs one seed without the steps of omit.
func play(t *testing.T, start *template, script func(*run), seed uint64, omit map[int]bool) (r *run) {
	t.Helper()
	dir := memoryFolder(t)
	defer os.RemoveAll(dir)
	var unmount func()
	if seed%exFATSeeds == 0 {
		if unmount = mountExFAT(t, filepath.Join(dir, "disks")); unmount != nil {
			defer unmount()
		}
	}
	var programs *bridge
	if !testing.Short() {
		programs = newBridge(t, start.program)
		defer programs.close()
		if seed%oldMoverSeeds == 0 && compat.CanBuildPrevious() {
			programs.previous = compat.PreviousProgram(t)
		}
	}
	synctest.Test(t, func(t *testing.T) {
		r = newRun(t, seed, dir, omit)
		r.ignoresCase, r.bridge = unmount != nil, programs
		defer r.end()
		r.startCluster(start)
		script(r)
	})
	return r
}

// shrink returns a run with fewer steps that fails the same check.
func shrink(t *testing.T, start *template, script func(*run), r *run) *run {
	t.Helper()
	for _, width := range []int{16, 4, 1, 1} {
		for last := min(r.step, steps-1); last >= 0; last -= width {
			omit := map[int]bool{}
			maps.Copy(omit, r.omit)
			for step := max(0, last-width+1); step <= last; step++ {
				omit[step] = true
			}
			if len(omit) == len(r.omit) {
				continue
			}
			if shorter := play(t, start, script, r.seed, omit); shorter.failure != nil && shorter.failure.kind() == r.failure.kind() {
				r = shorter
			}
		}
	}
	return r
}

// memoryFolder returns a new folder, in memory if the system has a tmpfs. The caller removes it.
func memoryFolder(t *testing.T) string {
	t.Helper()
	parent := "/dev/shm"
	if _, err := os.Stat(parent); err != nil {
		parent = t.TempDir()
	}
	dir, err := os.MkdirTemp(parent, "dapple-custody-") //nolint:usetesting // a test's own folder is on the disk
	require.NoError(t, err)
	return dir
}

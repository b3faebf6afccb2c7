package world

import (
	"flag"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

var (
	runsFlag   = flag.Int("runs", defaultRuns, "number of runs")
	seedFlag   = flag.Uint64("seed", 1, "seed of the first run; the next ones follow. 0 takes the time")
	childFlag  = flag.String("life", "", "live through one seed in this folder, as the tests do in processes of their own")
	singleFlag = flag.Bool("single", false, "with -life: the run of a single server")
	spareFlag  = flag.Bool("spare", false, "with -life: the run that tests whether a node may fail")
	logFlag    = flag.Bool("log", false, "show the log of the nodes")
	keepFlag   = flag.String("keep", "", "folder, as an absolute path, for the log and the goroutines of each run that fails")
)

// TestWorld runs one seed after the other, each in a process of its own: a run leaves goroutines behind.
func TestWorld(t *testing.T) { runSeeds(t) }

// TestSingleServer is TestWorld for single servers.
func TestSingleServer(t *testing.T) { runSeeds(t, "-single") }

// TestSpareNode checks that a node may fail if the status says so.
func TestSpareNode(t *testing.T) { runSeeds(t, "-spare") }

func runSeeds(t *testing.T, flags ...string) {
	t.Helper()
	test := t.Name()
	testrun.Slow(t)
	first := *seedFlag
	if first == 0 {
		first = uint64(time.Now().UnixMicro())
	}
	for seed := first; seed < first+uint64(*runsFlag); seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			out, err := live(t, os.Args[0], seed, flags...)
			if err != nil {
				t.Fatalf("seed %d: %v\nagain: go test ./test/world -run %s -v -args -runs 1 -log -seed %d\n%s", seed, err, test, seed, out)
			}
			t.Log(out)
		})
	}
}

// The default runs have each kind of loss, each optional part and each trial.
func TestDefaultRunsHaveEveryPart(t *testing.T) {
	var lost []loss
	var parts plan
	tried := map[int]bool{}
	for seed := range uint64(defaultRuns) {
		p := planOf(seed + 1)
		if p.field != nil {
			for _, trial := range p.field.trials {
				tried[trial] = true
			}
			continue
		}
		lost = append(lost, p.loss)
		parts = plan{
			backups: parts.backups || p.backups, newcomer: parts.newcomer || p.newcomer, clocks: parts.clocks || p.clocks,
			hostile: parts.hostile || p.hostile, upgrade: parts.upgrade || p.upgrade, quiet: parts.quiet || p.quiet,
		}
	}
	require.Subset(t, lost, losses)
	require.Len(t, tried, len(trials))
	require.Equal(t, plan{backups: true, newcomer: true, clocks: true, hostile: true, upgrade: true, quiet: true}, parts)
}

// live runs one seed in a process of its own, of a program with the tests of this package.
func live(t *testing.T, program string, seed uint64, flags ...string) (string, error) {
	t.Helper()
	parent := "/dev/shm" // the files are of no use after the run
	if _, err := os.Stat(parent); err != nil {
		parent = t.TempDir()
	}
	dir, err := os.MkdirTemp(parent, "dapple-world-") //nolint:usetesting // a test's own folder is on the disk
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(dir)
	args := []string{"-test.run=^TestLife$", "-test.timeout=10m", "-life", dir, "-seed", fmt.Sprint(seed), "-keep", *keepFlag}
	if *logFlag {
		args = append(args, "-log")
	}
	command := exec.CommandContext(t.Context(), program, append(args, flags...)...)
	command.Env = append(os.Environ(), "GOMAXPROCS=1", "GOGC=100") // a run checks its memory
	out, err := command.CombinedOutput()
	return string(out), err
}

// TestLife is the process of one run.
func TestLife(t *testing.T) {
	if *childFlag == "" {
		t.Skip("TestWorld runs it")
	}
	synctest.Test(t, func(*testing.T) {
		recorded := &recording{}
		var log slog.Handler = recorder{recording: recorded}
		if *logFlag {
			log = slog.NewMultiHandler(log, slog.NewTextHandler(os.Stdout, nil))
		}
		p := planOf(*seedFlag)
		if *singleFlag {
			p = plan{single: true}
		}
		if *spareFlag {
			p = sparePlanOf(*seedFlag)
		}
		found := run(*seedFlag, p, *childFlag, slog.New(log))
		if len(found) > 0 {
			fmt.Printf("FAILED\n%s\n", strings.Join(found, "\n"))
			if *keepFlag != "" {
				require.NoError(t, recorded.save(filepath.Join(*keepFlag, fmt.Sprint(*seedFlag, ".log"))))
			}
			os.Exit(1)
		}
		fmt.Println("passed")
		os.Exit(0)
	})
}

package program

import (
	"context"
	"io"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

func TestOnlyASingleScrubFailsForFindings(t *testing.T) {
	l := newLaboratory(t, map[string]string{"gone": "1", "stays": "2"})
	l.prints("add data lab:all")
	require.NoError(t, os.Remove("data/gone"))
	const scrub = "mover --named-folders --scrub-every 1ms"

	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	ended := make(chan int, 1)
	go func() { ended <- run(ctx, strings.Fields(scrub), io.Discard, io.Discard) }()
	isReported := func() bool { return strings.Contains(l.prints("replica list-bad --state SUSPICIOUS"), "lab:gone") }
	require.Eventually(t, isReported, time.Minute, 20*time.Millisecond)
	require.Empty(t, ended, "the mover has exited")
	stop()
	require.Zero(t, <-ended)

	l.fails(cli.ExitFindings, "", scrub+" --once")
	l.prints(scrub + " --once --no-fail-on-findings")
	l.fails(cli.ExitFindings, "stay so", "mover --named-folders --once")
	l.fails(cli.ExitFindings, "stay so", "mover --named-folders --once --no-fail-on-findings")
	l.fails(exitUsage, "goes with --once", scrub+" --fail-on-findings")
}

func TestSingleRunFailsForAnRSEOutOfReach(t *testing.T) {
	l := newLaboratory(t, map[string]string{"a": "1"})
	l.prints("add data lab:all")

	for _, task := range []string{"--check-every 1ms", "--scrub-every 1ms"} {
		t.Run(task, func(t *testing.T) {
			once := "mover --once " + task
			for _, flags := range []string{"", " --no-fail-on-findings", " --rses DATA"} {
				code, _, said := l.run(once + flags)
				require.Equal(t, exitFailure, code, said)
				require.Contains(t, said, "--folder")
				require.Equal(t, flags != " --rses DATA", strings.Contains(said, "--rses"), said)
			}
			l.prints(once + " --folder data")
		})
	}
}

func TestOptOutOfFindingsHidesNoFailedCopy(t *testing.T) {
	l := newLaboratory(t, map[string]string{"a": "1"})
	for _, words := range []string{"add data lab:all", "rse add B b", "rule add lab:all 1 B"} {
		l.prints(words)
	}
	l.write("b", map[string]string{"lab": "a file in place of the scope's folder"})
	const once = "mover --once --named-folders --no-fail-on-findings"
	l.fails(exitFailure, "1 jobs failed", once)

	l.fails(exitFailure, "tried again later", once)
	l.fails(exitFailure, "tried again later", once+" --scrub-every 1ms")
}

func TestUnregisteredFilesOfACataloguedFolderAreNoFault(t *testing.T) {
	l := newLaboratory(t, map[string]string{"a": "1", "b": "22"})
	l.writeAt("data/.DS_Store", "system", -48*time.Hour)
	l.writeAt("data/notes.tmp", "excluded", -48*time.Hour)
	l.prints("add data lab:all --exclude *.tmp")
	const check, scheduled = "check --rse DATA", "mover --once --named-folders --check-every 1ms"

	l.expect(check, 0, "2 dark: DATA.dark")
	l.expect(scheduled, 0, "0 files lost, 2 dark")
	require.Empty(t, l.prints("rse quarantined DATA -o {{.path}}"))
	for _, command := range []string{check, scheduled} {
		l.fails(cli.ExitFindings, "", command+" --fail-on-findings")
	}

	require.NoError(t, os.Remove("data/a"))
	l.fails(cli.ExitFindings, "1 files are lost", check)
	l.fails(cli.ExitFindings, "1 files lost", scheduled)
}

func TestLinkToAStoredFileIsNotDark(t *testing.T) {
	l := newLaboratory(t, map[string]string{"a": "1"})
	l.prints("rse add STORE store")
	l.prints("put data lab:all --rse STORE")
	const check = "check --rse STORE --min-age 0s"

	require.NoError(t, os.Symlink(l.pathWith("store", "1"), "store/latest"))
	l.expect(check, 0, "0 dark")

	require.NoError(t, os.Symlink("../data/a", "store/foreign"))
	l.fails(cli.ExitFindings, "1 are dark", check)
}

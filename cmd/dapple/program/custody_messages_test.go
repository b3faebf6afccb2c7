//go:build !windows

package program

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

// newWithKeepingDisk returns a laboratory with copies at KEEP, which keeps last copies, and their rule.
func newWithKeepingDisk(t *testing.T) (l *laboratory, rule string) {
	t.Helper()
	l = newLaboratory(t, map[string]string{"a": "1", "b": strings.Repeat("2", 99)})
	l.prints("add data lab:all")
	l.prints("rse add KEEP keep --keep-last-copies")
	l.prints("rse add PLAIN plain")
	return l, strings.TrimSpace(l.prints("rule add lab:all 1 KEEP --wait"))
}

func TestMovesAwayFromAKeepingRSEWarn(t *testing.T) {
	l, rule := newWithKeepingDisk(t)
	const warning = "PLAIN lacks the attribute keep_last_copies=true, so the old copies will stay in the trash of KEEP"
	l.prints("rse add SAFE safe --keep-last-copies")
	l.saysNothingOfLastCopies("rse drain KEEP --to SAFE --dry-run")
	l.fails(0, warning, "rse drain KEEP --to PLAIN --dry-run")
	l.saysNothingOfLastCopies("rule move " + strings.TrimSpace(l.prints("rule add lab:a 1 KEEP")) + " SAFE")
	l.prints("rse add SCRATCH scratch --no-keep-last-copies")
	l.prints("rse attribute KEEP --delete keep_last_copies")
	require.NotContains(t, l.complains("rse drain KEEP --to PLAIN --dry-run"), "old copies")
	l.fails(0, "SCRATCH does not keep last copies, so the old copies will stay in the trash of KEEP", "rule move "+rule+" SCRATCH")
}

// complains runs a command that succeeds, and returns its standard error.
func (l *laboratory) complains(words string) string {
	l.t.Helper()
	code, _, said := l.run(words)
	require.Zero(l.t, code, said)
	return said
}

func TestFreeReliesOnNoVolatileRSE(t *testing.T) {
	l := newLaboratory(t, map[string]string{"a": "1"})
	for _, words := range []string{"add data lab:all", "rse add CACHE cache --keep-last-copies", "rule add lab:all 1 CACHE --wait"} {
		l.prints(words)
	}
	l.makeVolatile("CACHE")

	l.expect("free data --yes", cli.ExitFindings, "that RSE is volatile")
	require.FileExists(t, "data/a")
}

func TestKeptFilesAreNamedBeforeTheyLoseTheirProtection(t *testing.T) {
	l, _ := newWithKeepingDisk(t)
	l.prints("rse attribute KEEP trash_days=0")
	l.prints("free data --yes")
	l.prints("did delete lab:a")
	l.prints("did delete lab:b")
	l.prints("rse limit KEEP MaxSpaceAvailable=100")
	l.fails(0, "warning: less than a tenth of the storage of KEEP", "mover --once --named-folders")
	l.prints("rse update KEEP --no-write")
	l.fails(exitFailure, "its trash keeps 2 files as last copies", "rse drain KEEP --to PLAIN --interval 100ms")

	const warning = "movers may now destroy the 2 files (100 B)"
	l.fails(0, warning, "rse attribute KEEP keep_last_copies=false")
	require.Empty(t, l.complains("rse attribute KEEP keep_last_copies=true"))
	require.Empty(t, l.complains("rse attribute KEEP --delete keep_last_copies"), "the default protects them too")
	l.fails(0, warning, "rse add KEEP keep --no-keep-last-copies")
}

func TestEarlierContentIsSaidToExpire(t *testing.T) {
	l, _ := newWithKeepingDisk(t)
	l.prints("rse attribute KEEP trash_days=30")
	l.writeAt("data/a", "edited", time.Minute)
	expiry := func() string { return time.Now().UTC().AddDate(0, 0, 30).Format(time.DateOnly) }
	before := expiry()
	_, out, said := l.run("add data lab:all --accept --yes")
	require.Regexp(t, "trash of KEEP until it expires on ("+before+"|"+expiry()+")", out+said)
	l.prints("rule wait lab:all")
	_, _, said = l.run("trash empty --all")
	require.Contains(t, said, "earlier content of edited or replaced files, which may have no other copy: 1 file (1 B) at KEEP")
	require.NotContains(t, said, "none of the files")
}

func TestRuleDeleteCountsAPermanentReplica(t *testing.T) {
	l, rule := newWithKeepingDisk(t)
	l.prints("rse attribute DATA --delete in_place")
	l.prints("rse update DATA --delete")
	for _, scratch := range []string{"DATA", "KEEP"} { // only scratch space needs the warning
		l.prints("rse attribute " + scratch + " keep_last_copies=false")
	}
	l.saysNothingOfLastCopies("rule delete " + rule)
	l.prints("rule add lab:a 1 DATA --lifetime 1d") // this rule gives the replica up at its end
	l.fails(0, "no original of lab:a "+lastCopiesWarning, "rule delete "+rule)
}

func TestEmptyFolderBlocksNoFile(t *testing.T) {
	l, _ := newWithKeepingDisk(t)
	want := l.disk("data")
	occupy := func(path string) {
		require.NoError(t, os.RemoveAll(path))
		require.NoError(t, os.MkdirAll(path+"/below", 0o755))
	}
	occupy("plain/lab/a")
	l.prints("rule add lab:all 1 PLAIN --wait")
	require.Equal(t, want, l.disk("plain/lab"))

	occupy("keep/lab/a")
	l.expect("mover --once --named-folders --scrub-every 1ms", cli.ExitFindings, "1 missing")
	l.expect("verify lab:all", cli.ExitFindings, "1 missing")
	l.prints("mover --once --named-folders")
	require.Equal(t, want, l.disk("keep/lab"))

	l.prints("free data/b --yes")
	occupy("plain/lab/b")
	l.prints("did delete lab:b")
	occupy("keep/lab/b")
	l.prints("trash restore lab:b --wait")
	require.Equal(t, want, l.disk("keep/lab"))
}

//go:build !windows

package program

import (
	"maps"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/limit"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// newWithOldDisk returns a laboratory whose only file, lab:a, is at the default RSE OLD, where no rule keeps it. Each RSE
// that others describes gets such a copy too.
func newWithOldDisk(t *testing.T, others ...string) *laboratory {
	t.Helper()
	l := newLaboratory(t, map[string]string{"a": "1"})
	l.prints("rse add OLD old")
	l.prints("rse add SPARE spare") // for the rule of the empty dataset
	l.prints("scope add lab")
	l.prints("put data lab:all --rse OLD")
	for _, words := range others {
		l.prints("rse add " + words)
		l.prints("rule add lab:all 1 " + strings.Fields(words)[0] + " --wait")
	}

	l.prints("did detach lab:all lab:a")
	return l
}

func (l *laboratory) makeVolatile(rse string) {
	l.t.Helper()
	require.NoError(l.t, l.rootClient().Call(l.t.Context(), http.MethodPut, []string{"rses", rse}, map[string]bool{"volatile": true}, nil))
}

func TestLastCopyInTheTrashKeepsItsRSE(t *testing.T) {
	l := newWithOldDisk(t, "NEW new")
	l.prints("mover --once --named-folders --greedy")
	l.prints("trash empty --rse NEW --yes")
	l.prints("mover --once --named-folders")
	require.Empty(t, l.disk("new"))
	require.Len(t, l.disk("old"), 1)

	l.prints("rse update OLD --no-write")
	l.expect("rse drain OLD --to SPARE --dry-run", 0, "the drain fails while the trash of OLD has last copies")
	l.expect("rse drain OLD --to SPARE --interval 50ms", exitFailure, "its trash keeps 1 file as last copies")
	require.ErrorContains(t, l.rootClient().DeleteRSE(t.Context(), "OLD"), "dapple trash empty")

	require.NoError(t, os.RemoveAll("old")) // the disk dies
	l.prints("trash empty --rse OLD --yes")
	said := l.complains("rse drain OLD")
	require.Contains(t, said, "OLD may be switched off")
	require.NotContains(t, said, "may have no other copy")
	l.prints("rse delete OLD")
}

func TestClosedDeadRSEGoesByTheAdvisedSteps(t *testing.T) {
	l := newWithOldDisk(t)
	l.prints("mover --once --named-folders --greedy")
	require.NoError(t, os.RemoveAll("old"))
	l.prints("rse update OLD --no-write --no-read --no-delete")

	code, _, said := l.run("rse delete OLD")
	require.NotZero(t, code)

	for _, step := range regexp.MustCompile("`dapple ([^`]+)`").FindAllStringSubmatch(said, -1) {
		l.prints(strings.Replace(step[1], "trash empty", "trash empty --yes", 1))
	}
	l.prints("rse delete OLD")
}

func TestRSEGoesIfItsTrashHasOtherCopies(t *testing.T) {
	l := newWithOldDisk(t, "NEW new")
	l.prints("mover --once --named-folders --greedy --rses OLD")
	require.Contains(t, l.prints("trash list"), "OLD")

	l.prints("rse update OLD --no-write")
	l.expect("rse drain OLD --to SPARE --interval 50ms", 0, "OLD may be switched off")
	l.prints("rse delete OLD")
	require.Equal(t, map[string]string{"lab/a": "1"}, l.disk("new"))
}

func TestDrainReliesOnNoScratchSpace(t *testing.T) {
	l := newWithOldDisk(t, "SCRATCH scratch --no-keep-last-copies")
	l.prints("rse update OLD --no-write")
	const drain = "rse drain OLD --to SPARE --interval 50ms"
	l.expect(drain, exitFailure, "only OLD keeps 1 files for good, such as lab:a")

	l.prints("rse attribute SCRATCH keep_last_copies=true")
	l.expect(drain, 0, "OLD may be switched off")

	l.makeVolatile("SCRATCH")
	l.expect(drain, exitFailure, "the last good copies of 1 files, such as lab:a")
}

func TestDeadRSEWithALargeTrashGoes(t *testing.T) {
	testrun.Slow(t)
	files := map[string]string{}
	for i := range limit.MaxForgotten + 1 {
		files[strconv.Itoa(i)] = "1"
	}
	l := newLaboratory(t, files)
	for _, words := range []string{"add data lab:all", "rse attribute DATA --delete in_place", "rse update DATA --delete"} {
		l.prints(words)
	}
	for part := range slices.Chunk(slices.Collect(maps.Keys(files)), 1000) {
		var replicas []map[string]string
		for _, name := range part {
			replicas = append(replicas, map[string]string{"scope": "lab", "name": name, "rse": "DATA"})
		}
		require.NoError(t, l.rootClient().Call(t.Context(), http.MethodPost, []string{"replicas", "tombstone"}, map[string]any{"replicas": replicas}, nil))
	}
	l.prints("mover --once --named-folders")
	l.expect("rse delete DATA", cli.ExitNotFound, "10001 files in its trash")

	require.NoError(t, os.RemoveAll("data"))
	l.prints("trash empty --rse DATA --yes")
	l.prints("rse delete DATA")
	l.fails(cli.ExitNotFound, "DATA", "rse show DATA")
}

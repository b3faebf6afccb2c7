//go:build !windows

package program

import (
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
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
	l.expect("rse drain OLD --to SPARE --interval 50ms", exitFailure, "its trash keeps 1 files as last copies")
	require.ErrorContains(t, l.rootClient().DeleteRSE(t.Context(), "OLD"), "dapple trash empty")

	require.NoError(t, os.RemoveAll("old")) // the disk dies
	l.prints("trash empty --rse OLD --yes")
	l.expect("rse drain OLD", 0, "OLD may be switched off")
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

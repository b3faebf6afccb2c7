package fsm

import (
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/txtest"
	"github.com/dapple-catalogue/dapple/internal/halt"
)

// continued returns a machine that has applied 20 entries of term 3 and then further ones, and has restarted since.
func continued(t *testing.T, entries ...[]*raft.Log) *Machine {
	t.Helper()
	fs := vfs.NewMem()
	m := mustOpen(t, testConfig(fs))
	apply(t, m, configuration(1, "a", "b"))
	apply(t, m, inTerm(t, 3, 2, 20, "put x 1")...)
	for _, some := range entries {
		apply(t, m, some...)
	}
	takeSnapshot(t, m)
	require.NoError(t, m.Close())
	return mustOpen(t, testConfig(fs))
}

func TestForksAreFound(t *testing.T) {
	t.Parallel()
	lost := continued(t, inTerm(t, 5, 22, 60, "put x lost"))
	for name, c := range map[string]struct {
		other *Machine
		from  uint64
	}{
		"another leader of the term, behind": {continued(t, inTerm(t, 5, 22, 30, "put x kept")), 21},
		"another leader of the term, ahead":  {continued(t, inTerm(t, 5, 22, 90, "put x kept")), 21},
		"an earlier term":                    {continued(t, inTerm(t, 4, 22, 30, "put x kept")), 21},
		"a later term":                       {continued(t, inTerm(t, 6, 22, 90, "put x kept")), 21},
		"a part of the term":                 {continued(t, inTerm(t, 5, 22, 40, "put x lost"), inTerm(t, 6, 42, 42, "put x kept")), 41},
		"no fork, in an earlier term":        {continued(t), 0},
		"no fork, behind":                    {continued(t, inTerm(t, 5, 22, 22, "put x lost")), 0},
		"no fork, ahead":                     {continued(t, inTerm(t, 5, 22, 70, "put x lost"), inTerm(t, 9, 72, 80, "put x 2")), 0},
		"no fork, empty":                     {newMachine(t), 0},
	} {
		for _, pair := range [][2]*Machine{{lost, c.other}, {c.other, lost}} {
			from, found := pair[0].ForkFrom(pair[1].History())
			require.Equal(t, c.from > 0, found, name)
			require.Equal(t, c.from, from, name)
		}
	}
}

func TestUnreadableHistoryIsNoFork(t *testing.T) {
	t.Parallel()
	lost, history := continued(t, inTerm(t, 5, 22, 60, "put x lost")), continued(t, inTerm(t, 4, 22, 30, "put x kept")).History()
	for end := range history {
		_, found := lost.ForkFrom(history[:end])
		require.False(t, found, "%d bytes", end)
	}
}

func TestSnapshotOfAnotherLeaderOfTheTermIsRefused(t *testing.T) {
	t.Parallel()
	lost, kept := continued(t, inTerm(t, 5, 22, 60, "put x lost")), continued(t, inTerm(t, 5, 22, 90, "put x kept"))
	meta, b := stream(t, kept)
	require.ErrorIs(t, install(lost, meta, b), halt.ErrDiverged)
}

// An earlier release extends the timeline without checksums. Those of its terms are unknown, and prove nothing.
func TestTermsOfAnEarlierReleaseHaveNoChecksum(t *testing.T) {
	t.Parallel()
	whole := timeline{{term: 2, first: 1, last: 50, checksum: 7}, {term: 4, first: 52, last: 90, checksum: 8}}
	v := txtest.New()
	v.Put(kv.LocalKey(localChecksums), appendChecksums(nil, whole[:1]))
	v.Put(kv.LocalKey(localTerms), appendTimeline(nil, whole))
	got, _, err := loadTimeline(v, position{90, 4})
	require.NoError(t, err)
	require.Equal(t, timeline{whole[0], {term: 4, first: 52, last: 90}}, got)
	_, found := got.forkFrom(whole)
	require.False(t, found)
}

package cluster

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cluster/alarm"
	"github.com/dapple-catalogue/dapple/cluster/voters"
)

// ownDigest is the digest of a state that is like no other, at index 1 once that is reached.
type ownDigest struct {
	digest  string
	reached *atomic.Bool
}

func (d ownDigest) LatestDigest() (index uint64, digest string) {
	if !d.reached.Load() {
		return 0, ""
	}
	return 1, d.digest
}

func (d ownDigest) DigestAt(index uint64) (digest string, found bool) {
	return d.digest, index == 1
}

func (ownDigest) Disown(error) {}

// Only the leader compares, so its alarms move with the leadership: to another node and back.
func TestStateAlarmMovesWithLeadership(t *testing.T) {
	t.Parallel()
	simulate(t, func(t *testing.T) {
		f := newFleet(t, "a", "b")
		f.wide = &wideNetwork{roundTrip: time.Millisecond}
		var reached atomic.Bool
		f.tweak = func(c *Config) { c.Digests = ownDigest{c.NodeID, &reached} }
		f.startAll()
		f.voters(2)
		reached.Store(true) // not before: the first voter alone is a majority, and would stop the other
		for range 3 {
			old := f.nodes[f.leader()]
			eventually(t, func() bool { return old.core.Alarms.Count(alarm.State) == 2 }, "no alarm at %s", old.core.Config.NodeID)
			if err := old.MoveLeadership(deadline(t), voters.Server{}); err != nil {
				require.NoError(t, err)
			}
			eventually(t, func() bool { return old.core.Alarms.Count(alarm.State) == 0 }, "the alarm stays at %s", old.core.Config.NodeID)
		}
	})
}

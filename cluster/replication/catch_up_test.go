package replication

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"
)

func TestLogIsNeededUntilAMemberHasCaughtUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := NewProgress()
		install := func(index uint64) {
			p.beginSnapshot("b", Mark{Term: 3, Index: index})
			end := p.Installing("b")
			time.Sleep(time.Hour)
			require.Equal(t, index, p.NeededFrom(3), "however long the snapshot takes")
			p.endSnapshot("b", true)
			end()
		}
		take := func(after uint64) {
			p.Appended("b", &raft.AppendEntriesRequest{Term: 3, PrevLogEntry: after, Entries: []*raft.Log{{Index: after + 1}}, LeaderCommitIndex: 500}, true)
		}
		install(100)
		require.Zero(t, p.NeededFrom(4), "in another term")
		take(100)
		require.EqualValues(t, 101, p.NeededFrom(3))
		time.Sleep(catchUpSilence)
		require.Zero(t, p.NeededFrom(3), "the member has gone away")

		install(400)
		require.Equal(t, 2, p.Get("b").Snapshots)
		take(499)
		require.Zero(t, p.NeededFrom(3))
		require.Zero(t, p.Get("b").Snapshots)
	})
}

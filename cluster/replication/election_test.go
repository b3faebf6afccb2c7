package replication

import (
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"
)

// A deposed leader must not send a request that it has read partly before and partly after its log
// was replaced.
func TestDeposedLeaderMixesTwoLogs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		names := []string{"a", "b", "c", "d", "e"}
		w := startWires(t, nil, func(c *raft.Config) { c.LeaderLeaseTimeout = c.HeartbeatTimeout }, names...)
		old := w.leader(names...)
		behind, three := w.nodes[without(names, old.name)[0]], without(names, old.name)[1:]
		require.NoError(t, old.raft.Apply([]byte("first"), 0).Error())
		time.Sleep(300 * time.Millisecond)

		w.set(false, []string{behind.name}, names...)
		time.Sleep(700 * time.Millisecond)
		w.set(false, []string{old.name}, three...)
		second, resume := old.raft.LastIndex()+2, make(chan struct{})
		release := sync.OnceFunc(func() { close(resume) })
		defer release() // or a failed test could not stop the old leader
		old.log.reading.Store(new(func(index uint64) {
			if index == second && strings.Contains(string(debug.Stack()), "setNewLogs") {
				<-resume
			}
		}))
		for _, data := range []string{"never committed 1", "never committed 2", "pushes the second out of the cache"} {
			old.raft.Apply([]byte(data), 0)
		}
		time.Sleep(20 * time.Millisecond)
		w.set(true, []string{old.name}, behind.name) // the sender reads the first entry, and is late with the second

		next := w.leader(three...)
		require.NoError(t, next.raft.Apply([]byte("second"), 0).Error())
		require.NoError(t, next.raft.Apply([]byte("third"), 0).Error())
		w.set(true, []string{old.name}, next.name)
		w.await("the old leader follows", func() bool { return slices.Contains(old.has(), "third") })
		release()
		time.Sleep(300 * time.Millisecond)

		other := without(three, next.name)[0]
		require.NoError(t, next.raft.LeadershipTransferToServer(raft.ServerID(other), raft.ServerAddress(other)).Error())
		last := w.leader(without(three, next.name)...)
		time.Sleep(time.Second)
		w.set(true, names, names...)
		require.NoError(t, last.raft.Apply([]byte("fourth"), 0).Error())
		w.await("the follower catches up", func() bool { return slices.Contains(behind.has(), "fourth") })
		require.Equal(t, []string{"first", "second", "third", "fourth"}, behind.has())
	})
}

// A leadership transfer to a candidate, followed by a late heartbeat, must not leave a candidate
// that refuses all votes for the sake of that leader.
func TestElectionAfterFailedTransfer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		names := []string{"a", "b", "c"}
		w := startWires(t, nil, nil, names...)
		old := w.leader(names...)
		others := without(names, old.name)
		candidate := w.nodes[others[0]]
		require.NoError(t, old.raft.Barrier(0).Error())
		w.set(false, []string{candidate.name}, names...)
		w.await("a candidate", func() bool { return candidate.raft.State() == raft.Candidate })
		synctest.Wait()
		candidate.ask(&raft.TimeoutNowRequest{RPCHeader: header(old.name)})
		synctest.Wait()
		// Whatever the transfer has started, the heartbeat is of the candidate's term.
		candidate.ask(&raft.AppendEntriesRequest{RPCHeader: header(old.name), Term: candidate.raft.CurrentTerm()})
		require.NoError(t, old.raft.Apply([]byte("the candidate lacks this"), 0).Error())

		w.set(false, []string{old.name}, names...)
		w.set(true, others, others...)
		require.Equal(t, others[1], w.leader(others...).name)
	})
}

// A late leadership transfer must not make a learner stand for election.
func TestLearnerRefusesTransfer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		names := []string{"a", "b", "c"}
		w := startWires(t, nil, nil, names...)
		leader := w.leader(names...)
		learner := w.nodes[without(names, leader.name)[0]]
		require.NoError(t, leader.raft.DemoteVoter(raft.ServerID(learner.name), 0, 0).Error())
		time.Sleep(time.Second)
		term := leader.raft.CurrentTerm()
		require.Error(t, learner.ask(&raft.TimeoutNowRequest{RPCHeader: header(leader.name)}).Error)
		time.Sleep(10 * time.Second)
		require.Equal(t, term, learner.raft.CurrentTerm())
	})
}

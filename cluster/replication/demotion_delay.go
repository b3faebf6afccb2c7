package replication

import (
	"errors"
	"slices"
	"time"

	"github.com/hashicorp/raft"
)

// A voter must not be the only server that has the entry which demotes or removes it. If the leader died then,
// no server could be elected: that voter would not stand, and would refuse its vote to the other servers,
// which have shorter logs but still need that vote. So the leader sends it the entry only after the entry is
// committed. The commit does not need that voter.

const (
	// commitWait is the maximum time that a request waits for the commit of a membership change that takes its
	// peer's vote away. commitPoll is the polling interval.
	commitWait = time.Second
	commitPoll = 5 * time.Millisecond
)

var errNotCommitted = errors.New("a change of the members that leaves this one without a vote is not committed yet")

// awaitLostVote delays an AppendEntries request whose entries demote or remove its recipient, until that membership
// change is committed. If only the recipient had the change and the leader died, no server could be elected. It
// returns errNotCommitted after commitWait, or if this server is no longer the leader.
func (t *Transport) awaitLostVote(peer raft.ServerID, q *raft.AppendEntriesRequest) error {
	r, index := t.requests.owner.Load(), lostVoteAt(peer, q)
	if index == 0 || r == nil {
		return nil
	}
	for began := time.Now(); r.CommitIndex() < index; time.Sleep(commitPoll) {
		if r.State() != raft.Leader || time.Since(began) > commitWait {
			return errNotCommitted
		}
	}
	return nil
}

// lostVoteAt returns the index of an uncommitted membership entry in a request that leaves the peer without a
// vote, or 0 if there is none. Entries of earlier terms do not count: the leader may not know yet that they are
// committed, and may need the peer to commit them.
func lostVoteAt(peer raft.ServerID, q *raft.AppendEntriesRequest) uint64 {
	votes := func(s raft.Server) bool { return s.ID == peer && s.Suffrage == raft.Voter }
	for _, e := range slices.Backward(q.Entries) {
		open := e.Type == raft.LogConfiguration && e.Term == q.Term && e.Index > q.LeaderCommitIndex
		if open && !slices.ContainsFunc(raft.DecodeConfiguration(e.Data).Servers, votes) {
			return e.Index
		}
	}
	return 0
}

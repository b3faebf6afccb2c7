package replication

import (
	"errors"
	"slices"
	"time"

	"github.com/hashicorp/raft"
)

// injectAppend passes a locally created AppendEntries request to this server's Raft as if a peer had sent it. It
// returns the response, or nil if the transport has closed.
func (q *requests) injectAppend(request *raft.AppendEntriesRequest) (response *raft.AppendEntriesResponse) {
	responses := make(chan raft.RPCResponse, 1)
	q.passToRaft(raft.RPC{RespChan: responses, Command: request})
	select {
	case r := <-responses:
		response, _ = r.Response.(*raft.AppendEntriesResponse)
	case <-q.done:
	}
	return response
}

// standDown turns a candidate into a follower without a leader, by injecting an empty AppendEntries request that
// names no leader.
func (q *requests) standDown(r *raft.Raft) {
	q.injectAppend(&raft.AppendEntriesRequest{ProtocolVersion: raft.ProtocolVersionMax, Term: r.CurrentTerm()})
}

// forgetLeader clears the leader of a candidate. After a leadership transfer, Raft v1.7.3 lets a
// candidate record a leader and stay a candidate. Only followers ever forget a leader, so this
// server would refuse all votes permanently, even after that leader has died.
func (q *requests) forgetLeader() {
	r := q.owner.Load()
	if r == nil {
		return
	}
	if leader, _ := r.LeaderWithID(); leader != "" && r.State() == raft.Candidate {
		q.standDown(r)
	}
}

// busyVoting is a threshold for a candidate that receives a rival's pre-vote request. If Raft's main loop stays
// busy for this long, the candidate assumes that it was writing its own vote to disk, and refuses the request.
const busyVoting = 50 * time.Millisecond

// refuseOvertakenPreVote refuses a rival's pre-vote request, and returns true, if this server is a candidate that
// was still writing its own vote for that term to disk when the request arrived. Raft would grant the request, and
// the two candidates would split the votes. On slow disks, that write takes seconds.
func (q *requests) refuseOvertakenPreVote(rpc raft.RPC, asked *raft.RequestPreVoteRequest) bool {
	r := q.owner.Load()
	if r == nil || r.State() != raft.Candidate || r.CurrentTerm() == 0 {
		return false
	}
	began := time.Now()
	// Measure how long Raft's main loop stays busy, by sending it a dummy append request and timing the response.
	// The request has term 0, so Raft rejects it without any effect as soon as the loop is free.
	own := q.injectAppend(&raft.AppendEntriesRequest{RPCHeader: asked.RPCHeader})
	if own == nil || time.Since(began) < busyVoting || own.Term != asked.Term || r.State() != raft.Candidate {
		return false
	}
	rpc.Respond(&raft.RequestPreVoteResponse{RPCHeader: own.RPCHeader, Term: own.Term}, nil)
	return true
}

var errNoVote = errors.New("this server has no vote, so it cannot become the leader")

// prepareTransfer screens a leader's request that this server take over the leadership (TimeoutNow), and reports
// whether to pass it on to Raft. It works around two faults of Raft v1.7.3. A learner would stand for election, so
// the request is refused there. A candidate would start no election, so it first becomes a follower.
func (q *requests) prepareTransfer(rpc raft.RPC) bool {
	r := q.owner.Load()
	if r == nil {
		return true
	}
	votes := func(s raft.Server) bool { return s.ID == q.id && s.Suffrage == raft.Voter }
	if q.id != "" && !slices.ContainsFunc(r.GetConfiguration().Configuration().Servers, votes) {
		rpc.Respond(&raft.TimeoutNowResponse{}, errNoVote)
		return false
	}
	if r.State() == raft.Candidate {
		q.standDown(r)
	}
	q.offered.Store(r.CurrentTerm() + 1)
	return true
}

// WasOffered reports whether a leadership transfer to this server started the election of a term.
func (t *Transport) WasOffered(term uint64) bool { return t.requests.offered.Load() == term }

// staleConnections is the maximum number of retries of a vote request. It equals the number of pooled connections
// that Raft's transport keeps to a peer, all of which are stale after that peer restarts.
const staleConnections = 3

// retryVote sends a vote request, and retries it if it fails within a second. A pooled connection from before the
// peer's restart fails at once, and without a retry the candidate would miss that vote for a whole election round.
func retryVote(send func() error) error {
	began := time.Now()
	err := send()
	for tries := 0; err != nil && tries < staleConnections && time.Since(began) < time.Second; tries++ {
		err = send()
	}
	return err
}

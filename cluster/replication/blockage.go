package replication

import (
	"cmp"
	"errors"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/raft"
)

// Blockage describes a leader whose heartbeats reach a majority of the voters, while its log entries do not.
type Blockage struct {
	// Unreached lists the voters that respond only to heartbeats.
	Unreached []raft.ServerID
	// Failing is set if so many of them lose requests that no majority remains. Otherwise the entries may only be slow.
	Failing bool
}

// BlockageSince returns the blockage that has lasted since a time, or nil. Call it on a leader that has had
// uncommitted entries since then.
func (t *Transport) BlockageSince(since time.Time) *Blockage {
	responding, majority := t.respondingVoters()
	var unreached []raft.ServerID
	failing := 0
	for _, v := range responding {
		p := t.progress.Get(v.ID)
		if p.reached.After(since) || p.Sending > 0 {
			continue
		}
		unreached = append(unreached, v.ID)
		if p.losesRequests() {
			failing++
		}
	}
	spare := len(responding) + 1 - majority
	if spare < 0 || len(unreached) <= spare {
		return nil
	}
	return &Blockage{Unreached: unreached, Failing: failing > spare}
}

// losesRequests reports whether the last request has timed out, or more requests have failed than one reset of all
// connections explains.
func (known *Peer) losesRequests() bool {
	return isTimeout(known.Failure) || known.failures > 2*staleConnections
}

// respondingVoters returns the other voters whose last heartbeat has not failed, and the size of a majority.
func (t *Transport) respondingVoters() (responding []raft.Server, majority int) {
	voters, term := t.voters(), t.requests.owner.Load().CurrentTerm()
	for _, v := range voters {
		if absentIn, _ := t.absent.Load(v.ID); absentIn != term && v.ID != t.hooks.ID {
			responding = append(responding, v)
		}
	}
	return responding, len(voters)/2 + 1
}

// AbdicateTo tells a voter to start an election without waiting for it to catch up, and returns its id. choose selects
// it among those that can win without this leader's vote, which is at least one. The shortest log comes first, because
// a voter with a longer one may share this leader's faulty link.
func (t *Transport) AbdicateTo(choose func(able []raft.Server) (raft.Server, error)) (raft.ServerID, error) {
	responding, majority := t.respondingVoters()
	if len(responding) < majority {
		return "", errors.New("the other voters that respond do not form a majority")
	}
	lastLog := map[raft.ServerID]uint64{}
	for _, v := range responding {
		lastLog[v.ID] = t.progress.Get(v.ID).lastLog
	}
	slices.SortFunc(responding, func(a, b raft.Server) int { return cmp.Compare(lastLog[a.ID], lastLog[b.ID]) })
	needed := lastLog[responding[majority-1].ID]
	next, err := choose(slices.DeleteFunc(responding, func(v raft.Server) bool { return lastLog[v.ID] < needed }))
	if err != nil {
		return "", err
	}
	return next.ID, t.TimeoutNow(next.ID, next.Address, &raft.TimeoutNowRequest{RPCHeader: t.header()}, &raft.TimeoutNowResponse{})
}

// recordLastLog notes the end of a peer's log. On a slow disk, the log grows although requests time out.
func (p *Progress) recordLastLog(id raft.ServerID, index uint64) {
	p.changePeer(id, func(known *Peer) {
		if index != known.lastLog {
			known.lastLog, known.reached = index, time.Now()
		}
	})
}

// reportingPipeline records the requests that could not be written, for which Raft's pipeline delivers no response.
type reportingPipeline struct {
	raft.AppendPipeline
	progress *Progress
	peer     raft.ServerID
}

func (p reportingPipeline) AppendEntries(q *raft.AppendEntriesRequest, r *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	f, err := p.AppendPipeline.AppendEntries(q, r)
	if err != nil && isTimeout(err.Error()) {
		p.progress.recordFailure(p.peer, err)
	}
	return f, err
}

// isTimeout reports whether a request has failed at its deadline. It compares text, because Raft's codec does not
// wrap errors.
func isTimeout(failure string) bool { return strings.Contains(failure, os.ErrDeadlineExceeded.Error()) }

package replication

import "github.com/hashicorp/raft"

// offerCommit tells the replication pipelines of all followers that the commit index may have advanced. It does not
// wait for any peer.
func (e *earlyAppends) offerCommit() {
	e.mu.Lock()
	defer e.mu.Unlock()
	if len(e.pipelines) == 0 || e.stuck() {
		return
	}
	for p := range e.pipelines {
		p.offerCommit()
	}
}

// offerCommit makes the pipeline's own goroutine call sendCommit.
func (p *earlyPipeline) offerCommit() {
	select {
	case p.committed <- struct{}{}:
	default:
	}
}

// sendCommit tells the follower that all entries sent to it are committed, unless it knows that. Raft would do so
// only after its CommitTimeout, and fresh reads at the follower would wait as long.
//
// While the last entry is not committed, sendCommit sends nothing: the follower is still writing that entry, and its
// commit will follow. So a busy leader sends few such requests.
func (p *earlyPipeline) sendCommit() {
	p.sending <- struct{}{}
	defer func() { <-p.sending }()
	r := p.raft.Load()
	if r == nil || p.last == nil {
		return
	}
	if sent := lastIndex(p.last); p.last.LeaderCommitIndex < sent && sent <= r.CommitIndex() {
		p.sendAfterLast(raft.AppendEntriesRequest{Term: p.last.Term})
	}
}

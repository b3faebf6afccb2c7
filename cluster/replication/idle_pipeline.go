package replication

import (
	"time"

	"github.com/hashicorp/raft"
)

// keepAlive is the interval at which an idle replication pipeline sends a request with no new content. The leader's
// lease does not depend on it, because Raft's heartbeats have their own connection. After a failed heartbeat, the
// pipeline sends its next request at once, since a peer that has restarted may lack entries.
const keepAlive = 3 * time.Second

// idlePipeline drops AppendEntries requests that have neither entries nor a new commit index for a peer. Raft sends
// one after every CommitTimeout, which is short so that followers learn of commits soon. On an idle cluster, these
// requests would take more processor time than everything else.
//
// Raft ignores the future that AppendEntries returns and takes responses from Consumer only, so a dropped request
// counts neither as a response nor as contact.
//
// To keep Raft from building more such requests, AppendEntries blocks until there may be something to send, or the
// next keepAlive is due. Raft stops replicating to a peer only between two requests, so stopping waits as long.
type idlePipeline struct {
	raft.AppendPipeline
	peer raft.ServerID
	news *notifier
	// seen is the value that the wake-up counter had when Raft last called AppendEntries. That counter grows
	// whenever there may be new entries or a new commit index to send to the peer.
	seen     uint64
	failures uint64 // how often the peer had failed to respond when the last request was sent
	sent     time.Time
	commit   uint64
}

// AppendEntries implements raft.AppendPipeline. It may drop a request that has neither entries nor a new commit
// index, and then returns a nil future.
func (p *idlePipeline) AppendEntries(q *raft.AppendEntriesRequest, r *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	seen := p.seen
	told, failures := p.news.readCounts(p.peer)
	p.seen = told
	rest := keepAlive - time.Since(p.sent)
	// Raft reads its commit index after it has chosen the entries, and the peer commits no further than they reach.
	commit := min(q.LeaderCommitIndex, lastIndex(q))
	if len(q.Entries) == 0 && commit == p.commit && failures == p.failures && rest > 0 {
		if p.seen == seen {
			p.news.awaitNotification(seen, q.PrevLogEntry, rest)
		}
		return nil, nil //nolint:nilnil // the only caller ignores the future
	}
	f, err := p.AppendPipeline.AppendEntries(q, r)
	// f is nil if the wrapped pipeline skipped the request because it had sent these entries ahead of time, with an
	// older commit index. The peer then still lacks the current commit index, so do not record it as sent.
	if f != nil {
		p.sent, p.commit, p.failures = time.Now(), commit, failures
	}
	return f, err
}

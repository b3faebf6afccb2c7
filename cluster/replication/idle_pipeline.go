package replication

import (
	"time"

	"github.com/hashicorp/raft"
)

// keepAlive is the interval at which an idle pipeline sends a request with no new content. Leases do
// not depend on it: Raft's heartbeats have their own connection. Once one of them has failed, the next
// request is sent at once, since a peer that has restarted may lack entries.
const keepAlive = 3 * time.Second

// idlePipeline leaves out requests that tell a peer nothing new. Raft sends one after every
// CommitTimeout, which is short so that followers learn of commits soon. On an idle cluster, these
// requests took more processor time than everything else.
//
// Raft ignores the future that AppendEntries returns and takes responses from Consumer only, so that a
// request left out counts neither as a response nor as contact.
//
// It also keeps Raft from building such requests: it returns only after a notification, or when the next
// keepAlive is due. Raft ends its work with a peer between two requests, so that waits too.
type idlePipeline struct {
	raft.AppendPipeline
	peer     raft.ServerID
	news     *notifier
	seen     uint64 // count of notifications at the last request
	failures uint64 // count of failures when the last request was sent
	sent     time.Time
	commit   uint64
}

// AppendEntries implements raft.AppendPipeline. It returns no future for a request that it leaves
// out.
func (p *idlePipeline) AppendEntries(q *raft.AppendEntriesRequest, r *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	seen := p.seen
	told, failures := p.news.readCounts(p.peer)
	p.seen = told
	rest := keepAlive - time.Since(p.sent)
	if len(q.Entries) == 0 && q.LeaderCommitIndex == p.commit && failures == p.failures && rest > 0 {
		if p.seen == seen {
			p.news.awaitNotification(seen, q.PrevLogEntry, rest)
		}
		return nil, nil //nolint:nilnil // the only caller ignores the future
	}
	f, err := p.AppendPipeline.AppendEntries(q, r)
	// f is nil if the entries were already sent early, with an older commit index. The peer then still lacks
	// the current one.
	if f != nil {
		p.sent, p.commit, p.failures = time.Now(), q.LeaderCommitIndex, failures
	}
	return f, err
}

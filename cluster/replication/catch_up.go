package replication

import (
	"time"

	"github.com/hashicorp/raft"
)

// catchUpSilence is the maximum time that the log is kept for a member that has its snapshot but accepts
// no entries. A higher value rides out longer outages of that member, and lets the log grow meanwhile.
const catchUpSilence = 2 * time.Minute

// catchUp tracks a member from the start of a snapshot until it has all committed entries.
type catchUp struct {
	term  uint64
	from  uint64    // the first entry that the member needs; 0 if it is not catching up
	moved time.Time // when a snapshot last began or ended, or the member last accepted more entries
}

// beginSnapshot records that a peer is receiving a snapshot taken at the log position m, and will need the log
// entries after it.
func (p *Progress) beginSnapshot(id raft.ServerID, m Mark) {
	p.changePeer(id, func(known *Peer) {
		if known.catchUp.term != m.Term {
			known.Snapshots = 0
		}
		known.catchUp = catchUp{term: m.Term, from: m.Index, moved: time.Now()}
	})
}

// endSnapshot records whether a peer has installed the snapshot that was sent to it. If it has not, the log
// entries after that snapshot are no longer kept for it.
func (p *Progress) endSnapshot(id raft.ServerID, installed bool) {
	p.changePeer(id, func(known *Peer) {
		if !installed {
			known.catchUp.from = 0
			return
		}
		known.Snapshots++
		known.catchUp.moved = time.Now()
	})
}

// recordAccepted updates a peer's progress in catching up from a snapshot, after it has accepted the log entries
// in q. The caller holds the lock.
func (known *Peer) recordAccepted(q *raft.AppendEntriesRequest) {
	switch last := lastIndex(q); {
	case last >= q.LeaderCommitIndex:
		known.catchUp.from, known.Snapshots = 0, 0
	case known.catchUp.from > 0 && last > known.catchUp.from:
		known.catchUp.from, known.catchUp.moved = last, time.Now()
	}
}

// NeededFrom returns the lowest log index that any member still needs to catch up after a snapshot sent in the
// given Raft term, or 0 if there is none. If the log drops that entry, the member needs another snapshot.
func (p *Progress) NeededFrom(term uint64) (index uint64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, known := range p.peers {
		c := known.catchUp
		active := c.from > 0 && c.term == term && (known.Sending > 0 || time.Since(c.moved) < catchUpSilence)
		if active && (index == 0 || c.from < index) {
			index = c.from
		}
	}
	return index
}

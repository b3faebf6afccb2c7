package core

import (
	"slices"
	"time"

	"github.com/hashicorp/raft"
)

const (
	// backlogBytes is the size of the stored entries that may wait for apply. Raft keeps up to 128 batches of them in
	// memory, whatever their size. A leader has less than this in flight.
	backlogBytes = 16 << 20
	backlogPoll  = 5 * time.Millisecond
)

// backlogLimit makes a follower that applies slowly store further entries as slowly, as if its disk were slow. Only
// Raft's main goroutine stores entries.
type backlogLimit struct {
	raft.LogStore
	core    *Core
	waiting []storedBatch
	bytes   int
}

type storedBatch struct {
	last  uint64
	bytes int
}

// StoreLogs implements raft.LogStore. It waits only while apply runs, because the backlog may be uncommitted.
func (b *backlogLimit) StoreLogs(entries []*raft.Log) error {
	for b.isFull() && b.core.applying.Load() != nil {
		if !b.core.Sleep(backlogPoll, nil) {
			break
		}
	}
	var batch storedBatch
	for _, e := range entries {
		batch.last, batch.bytes = e.Index, batch.bytes+len(e.Data)
	}
	b.waiting, b.bytes = append(b.waiting, batch), b.bytes+batch.bytes
	return b.LogStore.StoreLogs(entries)
}

func (b *backlogLimit) isFull() bool {
	applied, done := b.core.Config.Machine.AppliedIndex(), 0
	for ; done < len(b.waiting) && b.waiting[done].last <= applied; done++ {
		b.bytes -= b.waiting[done].bytes
	}
	b.waiting = slices.Delete(b.waiting, 0, done)
	return b.bytes > backlogBytes
}

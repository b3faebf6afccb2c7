package fsm

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// Every read checks each sorted run (sublevel) of Pebble's level 0, and Pebble compacts that level only at 32 runs.
// To keep reads fast, the state machine compacts it earlier. DESIGN.md says when, and where these figures come
// from.
const (
	compactionInterval = 2 * time.Second
	runReadCost        = 1500 * time.Nanosecond // time that each sorted run of Pebble's level 0 adds to one read
	compactionByteCost = 12 * time.Nanosecond
	// A pause in writes is an occasion to compact level 0. Writes count as paused after pauseTime in which no
	// memtable was flushed, and fewer than pauseEntries log entries were applied per compactionInterval.
	pauseTime, pauseEntries = 10 * time.Second, 50
	pauseRuns               = 3
	// leastCompactedBytes is the size below which Pebble's level 0 is not compacted early. A smaller level stays in
	// the caches, so its sorted runs add little to reads.
	leastCompactedBytes = 8 << 20
)

// storeLoad holds the sizes and usage counters of the store at one moment.
type storeLoad struct {
	runs           int
	runBytes       int64 // size in bytes of level 0 of Pebble's LSM tree
	bytes          int64 // bytes that a compaction of Pebble's level 0 would rewrite
	reads, applied uint64
}

func (l storeLoad) compactionCost() time.Duration { return time.Duration(l.bytes) * compactionByteCost }

// compactionPlan decides when compacting level 0 of the Pebble store saves reads enough time to be worth its cost.
type compactionPlan struct {
	last         storeLoad
	readOverhead time.Duration // estimated total time that the sorted runs of level 0 have added to reads
	paused       time.Duration
}

// isDue updates the plan with the current load, and reports whether to compact. Call it once per
// compactionInterval.
func (p *compactionPlan) isDue(now storeLoad) bool {
	if now.runs < p.last.runs {
		p.readOverhead = 0
	}
	p.readOverhead += time.Duration(now.reads-p.last.reads) * time.Duration(now.runs) * runReadCost
	if p.paused += compactionInterval; now.runs != p.last.runs || now.applied-p.last.applied >= pauseEntries {
		p.paused = 0
	}
	p.last = now
	return now.runBytes >= leastCompactedBytes && (p.readOverhead >= now.compactionCost() || p.paused >= pauseTime && now.runs >= pauseRuns)
}

// compactEarly periodically checks the load of the Pebble store, and compacts level 0 before Pebble would if that
// is worth its cost. It runs until the context ends.
func (m *Machine) compactEarly(ctx context.Context) {
	var plan compactionPlan
	var waited time.Duration
	ticker := time.NewTicker(compactionInterval) //nolint:forbidigo // nothing of the state comes from it
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		s, err := m.stores.acquire()
		if err != nil {
			return
		}
		load := m.storeLoad(s)
		switch {
		case !plan.isDue(load) || m.Err() != nil:
			waited = 0
		case waited < m.compactionDelay(load):
			waited += compactionInterval
		default:
			if err := m.compactRuns(ctx, s, load); err != nil && ctx.Err() == nil {
				m.cfg.Logger.Warn("level 0 of the store was not compacted", "error", err)
			}
			plan, waited = compactionPlan{last: m.storeLoad(s)}, 0
		}
		s.release()
	}
}

func (m *Machine) storeLoad(s *store) storeLoad {
	levels := s.db.Metrics().Levels
	l := storeLoad{runs: int(levels[0].Sublevels), runBytes: levels[0].TablesSize, reads: m.stats.reads.Load(), applied: m.AppliedIndex()}
	for _, below := range levels[1:] {
		if l.bytes = below.TablesSize; l.bytes > 0 {
			break
		}
	}
	l.bytes += l.runBytes
	return l
}

// compactionDelay returns how long this node waits before it compacts, so that the members compact one at a
// time, in the order of their names. It allows twice the estimated duration for each earlier member, because
// compactions are throttled.
func (m *Machine) compactionDelay(load storeLoad) (delay time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, server := range m.state.members.servers {
		if name, _, _ := strings.Cut(string(server.ID), "@"); name < m.cfg.Node {
			delay += 2 * load.compactionCost()
		}
	}
	return delay
}

// compactRuns merges level 0 of the Pebble store into the level below it, unless the disk is nearly full.
func (m *Machine) compactRuns(ctx context.Context, s *store, load storeLoad) error {
	if usage, err := m.disk.GetDiskUsage(m.cfg.Dir); err == nil && usage.AvailBytes < 4*uint64(load.bytes) {
		return nil
	}
	// Every batch writes this key, the applied log position, so every sorted run of level 0 contains it. Compacting
	// only this key therefore selects all of level 0, but only one table of each deeper level.
	key := kv.LocalKey(localApplied)
	// Pebble may panic if the context is cancelled while it picks the compaction, so Compact does not get ctx.
	// Its context is cancelled only if the machine fails, because Compact would then wait forever for a flush.
	failed, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	done := make(chan error, 1)
	go func() { done <- s.db.Compact(failed, key, append(slices.Clip(key), 0), false) }()
	defer s.throttle.Abandon(false)
	for closed, failure := ctx.Done(), m.failure.reached; ; {
		select {
		case err := <-done:
			return err
		case <-closed:
			closed = nil
			s.throttle.Abandon(true)
		case <-failure:
			failure = nil
			cancel()
		}
	}
}

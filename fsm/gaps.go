package fsm

import (
	"bytes"
	"cmp"
	"slices"
	"sort"
)

// This file caches the ranges of a sorted store that hold only deleted keys. Until a compaction, an
// iterator steps over each deleted key, so a scan for the head of a queue would pass every entry that
// the queue has ever had.

const (
	// MinSteps is the number of deleted keys at which seeking past a range becomes cheaper than stepping through it.
	minGapSteps = 64
	// maxGaps bounds the memory of a Set, and the cost of a search in it.
	maxGaps = 64
)

// gap is a range [low, high) without keys.
type gap struct {
	low, high []byte
	steps     int // estimated number of deleted keys in the range
	// first and last are the lowest and the highest key that the store's current commit writes into this range,
	// which then is no longer empty. They are nil if it writes none.
	first, last []byte
}

// gapSet is a cache of gaps: key ranges that hold only deleted keys, and that scans can skip. It is correct only if it
// learns of each new key of the store, through Put and Commit. The zero value is empty. A Set is not safe for
// concurrent use.
type gapSet struct {
	gaps []gap // in order, and without overlap
}

// indexAfter returns the index of the first gap that ends after a key.
func (s *gapSet) indexAfter(key []byte) int {
	return sort.Search(len(s.gaps), func(i int) bool { return bytes.Compare(s.gaps[i].high, key) > 0 })
}

// Next returns the first part [from, to) of [low, high) that is in no gap, or false if there is none. A nil high is no bound.
// The caller must not change the result.
func (s *gapSet) Next(low, high []byte) (from, to []byte, found bool) {
	from, to = low, high
	i := s.indexAfter(low)
	for ; i < len(s.gaps) && bytes.Compare(s.gaps[i].low, from) <= 0; i++ {
		from = s.gaps[i].high
	}
	if i < len(s.gaps) && (high == nil || bytes.Compare(s.gaps[i].low, high) < 0) {
		to = s.gaps[i].low
	}
	return from, to, to == nil || bytes.Compare(from, to) < 0
}

// Add records that the key range [low, high) has no live keys, so that later scans can skip it. steps is the number
// of deleted keys that a scan passed there, outside the ranges that the Set already has.
func (s *gapSet) Add(low, high []byte, steps int) {
	if bytes.Compare(low, high) >= 0 {
		return
	}
	i := sort.Search(len(s.gaps), func(i int) bool { return bytes.Compare(s.gaps[i].high, low) >= 0 })
	j := i
	for ; j < len(s.gaps) && bytes.Compare(s.gaps[j].low, high) <= 0; j++ {
		steps += s.gaps[j].steps
	}
	if steps < minGapSteps {
		return
	}
	if j > i && bytes.Compare(s.gaps[i].low, low) < 0 {
		low = s.gaps[i].low
	}
	if j > i && bytes.Compare(s.gaps[j-1].high, high) > 0 {
		high = s.gaps[j-1].high
	}
	s.gaps = slices.Replace(s.gaps, i, j, gap{low: bytes.Clone(low), high: bytes.Clone(high), steps: steps})
	s.evictGaps()
}

// evictGaps drops the cached ranges with the fewest deleted keys, until at most maxGaps remain.
func (s *gapSet) evictGaps() {
	for len(s.gaps) > maxGaps {
		least := slices.MinFunc(s.gaps, func(a, b gap) int { return cmp.Compare(a.steps, b.steps) })
		i := s.indexAfter(least.low)
		s.gaps = slices.Delete(s.gaps, i, i+1)
	}
}

// Put records a key that is being written to the store, so that Commit can remove it from the ranges cached as
// empty. After a Put, call no method other than Put until Commit.
func (s *gapSet) Put(key []byte) {
	i := s.indexAfter(key)
	if i == len(s.gaps) || bytes.Compare(key, s.gaps[i].low) < 0 {
		return
	}
	g := &s.gaps[i]
	if g.first == nil || bytes.Compare(key, g.first) < 0 {
		g.first = append([]byte{}, key...)
	}
	if bytes.Compare(key, g.last) > 0 {
		g.last = append(g.last[:0], key...)
	}
}

// Commit cuts the keys that were passed to Put out of the ranges cached as empty. The parts before and after the
// keys stay cached. Each part gets half of the range's estimated number of deleted keys, so that parts without any
// are eventually evicted.
func (s *gapSet) Commit() {
	for i := len(s.gaps) - 1; i >= 0; i-- {
		g := s.gaps[i]
		if g.first == nil {
			continue
		}
		parts := []gap{{low: g.low, high: g.first, steps: g.steps / 2}, {low: append(g.last, 0), high: g.high, steps: g.steps / 2}}
		parts = slices.DeleteFunc(parts, func(part gap) bool { return part.steps < minGapSteps || bytes.Compare(part.low, part.high) >= 0 })
		s.gaps = slices.Replace(s.gaps, i, i+1, parts...)
	}
	s.evictGaps()
}

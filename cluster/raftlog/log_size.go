package raftlog

import (
	"sort"

	"github.com/hashicorp/raft"
)

// sizeStep is the minimum number of bytes between two size marks. A lower value truncates more exactly, and needs
// more memory.
const sizeStep = 32 << 10

// storedBytes returns the size of an entry in the store, which adds about 64 bytes.
func storedBytes(l *raft.Log) int { return len(l.Data) + 64 }

// sizeMark is the index of an entry, and the bytes of all counted entries before it.
type sizeMark struct{ index, bytes uint64 }

// logSizes records how the log has grown. A mean size is not enough to bound the log, because it follows a burst of
// large entries late, and forgets them while they are still in the log.
type logSizes struct {
	end   sizeMark   // the mark of the next entry
	marks []sizeMark // oldest first
}

// add counts an entry, which replaces all entries from its index on.
func (l *logSizes) add(index uint64, bytes int) {
	if index > l.end.index { // a snapshot has replaced the earlier entries
		*l = logSizes{}
	}
	for n := len(l.marks); n > 0 && l.marks[n-1].index >= index; n-- {
		l.end, l.marks = l.marks[n-1], l.marks[:n-1]
	}
	if len(l.marks) == 0 || l.end.bytes-l.marks[len(l.marks)-1].bytes >= sizeStep {
		l.marks = append(l.marks, sizeMark{index, l.end.bytes})
	}
	l.end = sizeMark{index + 1, l.end.bytes + uint64(bytes)}
}

// markFor returns the position of the newest mark that at least so many bytes follow, or -1.
func (l *logSizes) markFor(bytes uint64) int {
	return sort.Search(len(l.marks), func(i int) bool { return l.end.bytes-l.marks[i].bytes < bytes }) - 1
}

// firstOfNewest returns the index from which the entries fill so many bytes, or 0 if all of them have less.
func (l *logSizes) firstOfNewest(bytes uint64) uint64 {
	if i := l.markFor(bytes); i >= 0 {
		return l.marks[i].index
	}
	return 0
}

// EntriesToKeep returns how many of the newest entries fill half of limit, the log's size limit in bytes. Until the
// log has had that much, it returns the estimate of EntriesFor. It forgets older entries, so limit must not change.
func (s *Store) EntriesToKeep(limit int) uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	l, half := &s.sizes, uint64(limit/2)
	// Keep spare marks, because a new leader may remove the end of the log.
	if i := l.markFor(2 * max(half, heldBytes)); i > 0 {
		l.marks = l.marks[i:]
	}
	first := l.firstOfNewest(half)
	if first == 0 {
		return EntriesFor(limit, s.mean)
	}
	return min(max(l.end.index-first, leastEntries), mostEntries)
}

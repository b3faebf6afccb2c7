package raftlog

// sizeStep is the minimum number of bytes between two size marks. A lower value truncates more exactly, and needs
// more memory.
const sizeStep = 32 << 10

// sizeMark counts the entries that were appended since the store was opened, and their bytes.
type sizeMark struct{ entries, bytes uint64 }

// logSizes records how the log has grown. A mean size is not enough to bound the log, because it follows a burst of
// large entries late, and forgets them while they are still in the log.
type logSizes struct {
	total sizeMark
	marks []sizeMark // earlier totals, oldest first
}

func (l *logSizes) add(bytes int) {
	if len(l.marks) == 0 || l.total.bytes-l.marks[len(l.marks)-1].bytes >= sizeStep {
		l.marks = append(l.marks, l.total)
	}
	l.total.entries++
	l.total.bytes += uint64(bytes)
}

// EntriesToKeep returns how many of the newest entries fill half of limit, the log's size limit in bytes. Until that
// much was appended, it returns the estimate of EntriesFor. It forgets older entries, so limit must not change.
func (s *Store) EntriesToKeep(limit int) uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	l, half := &s.sizes, uint64(limit/2)
	if l.total.bytes <= half {
		return EntriesFor(limit, s.mean)
	}
	for len(l.marks) > 1 && l.total.bytes-l.marks[1].bytes >= half {
		l.marks = l.marks[1:]
	}
	return min(max(l.total.entries-l.marks[0].entries, leastEntries), mostEntries)
}

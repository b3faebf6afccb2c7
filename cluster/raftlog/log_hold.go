package raftlog

// heldBytes is the maximum size of the entries that are kept from truncation because the log archive or a
// lagging member still needs them. A higher value rides out longer outages of the archive, but the log's file grows
// with it and never shrinks.
const heldBytes = 512 << 20

// Hold protects the entries at index from and later when Raft truncates the beginning of the log, as far as they
// are among the newest heldBytes. If from is 0, no entries are protected.
func (s *Store) Hold(from uint64) { s.held.Store(from) }

// lastRemovable returns the index, at most high, up to which Raft may truncate the beginning of the log. It spares
// the entries that the log archive or a lagging member still needs, up to heldBytes, if the disk has space for them.
func (s *Store) lastRemovable(high uint64) uint64 {
	holds := []uint64{s.held.Load()}
	if s.Needed != nil {
		holds = append(holds, s.Needed())
	}
	s.mu.Lock()
	oldest := s.sizes.firstOfNewest(heldBytes)
	s.mu.Unlock()
	removable := high
	for _, from := range holds {
		if from > 0 {
			removable = min(removable, max(from, oldest)-1)
		}
	}
	if removable < high && s.MayHold != nil && !s.MayHold() {
		return high
	}
	return removable
}

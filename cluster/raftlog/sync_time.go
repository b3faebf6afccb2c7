package raftlog

import "time"

// write runs one write transaction, which syncs the file twice, and measures it.
func (s *Store) write(transaction func() error) error {
	began := time.Now()
	if s.BeforeSync != nil {
		s.BeforeSync()
	}
	err := s.guard(transaction)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.writes = [2]time.Duration{time.Since(began), s.writes[0]}
	return err
}

// WriteTime returns how long a durable write takes. It is the faster of the last two writes, so
// that one large write or one stall does not count.
func (s *Store) WriteTime() time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.writes[1] == 0 {
		return s.writes[0]
	}
	return min(s.writes[0], s.writes[1])
}

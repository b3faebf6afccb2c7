package edge

import (
	"sync"
)

// Shares limits how much of a shared resource each client may hold. It is safe for concurrent use.
type Shares struct {
	Most int64 // the maximum number of units per client

	mu   sync.Mutex
	held map[string]int64
}

// NewShares returns Shares in which each client may hold up to the given number of units.
func NewShares(most int64) *Shares { return &Shares{Most: most, held: map[string]int64{}} }

// Take reserves n units for a client. It reserves nothing and returns false if the client would
// exceed its share.
func (s *Shares) Take(client string, n int64) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.held[client]+n > s.Most {
		return false
	}
	s.held[client] += n
	return true
}

// Release returns n units that Take has reserved.
func (s *Shares) Release(client string, n int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.held[client] -= n; s.held[client] <= 0 {
		delete(s.held, client)
	}
}

package custody

import (
	cryptorand "crypto/rand"
	"encoding/binary"
	"math/rand/v2"
	"sync"
	"testing"
)

// idSource makes ids depend on the seed, because the id of a rule decides which RSEs it chooses. Unlike with
// cryptotest.SetGlobalRandom, a new seed is no data race with the movers that are running.
type idSource struct {
	mu     sync.Mutex
	stream rand.ChaCha8
}

// install replaces the random bytes of the process until the test ends. No node or mover may be running.
func (s *idSource) install(t *testing.T) {
	t.Helper()
	s.seed(0)
	system := cryptorand.Reader
	cryptorand.Reader = s
	t.Cleanup(func() { cryptorand.Reader = system })
}

func (s *idSource) seed(n uint64) {
	var seed [32]byte
	binary.LittleEndian.PutUint64(seed[:], n)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.stream.Seed(seed)
}

func (s *idSource) Read(b []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.stream.Read(b)
}

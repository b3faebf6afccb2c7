package write

import (
	"crypto/rand"
	"sync"

	"github.com/dapple-catalogue/dapple/command"
)

// maxOpen limits how far the sequence number of a new command may be ahead of that of this node's oldest pending
// command. The state machine keeps the results of fewer commands than this to answer retries (maxKept in package
// fsm). If a command is retried after its result was dropped, the client learns that the outcome is unknown.
const maxOpen = 1 << 16

// Sequence numbers the commands of this node and knows which are pending. It is safe for
// concurrent use.
type Sequence struct {
	// id identifies this node's sequence of commands, so that the state machine can recognize a retried command.
	// It never changes.
	id command.SequenceID

	mu     sync.Mutex
	next   uint64          // the number of the next command
	lowest uint64          // lowest sequence number of a pending command; equals next if none is pending
	ended  map[uint64]bool // sequence numbers of commands that have finished while an older one is pending
}

// newSequence returns a sequence, which numbers this node's commands, with a random id. The sequence is not yet
// registered with the state machine.
func newSequence() (*Sequence, error) {
	s := &Sequence{next: 1, lowest: 1, ended: map[uint64]bool{}}
	_, err := rand.Read(s.id[:])
	return s, err
}

// openNumber returns the sequence number for a new command. The number is pending until closeNumber.
func (s *Sequence) openNumber() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	seq := s.next
	s.next++
	return seq
}

// closeNumber marks the command with the sequence number seq as finished or abandoned. The state machine, which
// keeps results to recognize retries, may then forget that command's result, and refuses the command if it arrives
// again.
func (s *Sequence) closeNumber(seq uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if seq < s.lowest || seq >= s.next {
		return
	}
	s.ended[seq] = true
	for s.ended[s.lowest] {
		delete(s.ended, s.lowest)
		s.lowest++
	}
}

func (s *Sequence) lowestOpen() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.lowest
}

// isFull reports whether new commands must wait until the oldest pending one has finished, because sequence
// numbers may run only a limited distance (maxOpen) ahead of it.
func (s *Sequence) isFull() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.next-s.lowest >= maxOpen
}

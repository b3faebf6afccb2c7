package write

import "slices"

// lanes holds the queued proposals by node, and serves the nodes round-robin.
type lanes struct {
	all []*lane // this node's own lane, then a lane for each other node that has queued proposals
	// cursor is the index of the lane (one node's queue of proposals) from which the next proposal is taken.
	cursor int
}

func newLanes() lanes { return lanes{all: []*lane{{}}} }

// ownLane returns the queue of the commands that were proposed at this node, not forwarded by another.
func (s *lanes) ownLane() *lane { return s.all[0] }

// laneOf returns the queue for the node at which p was proposed. It creates that queue if necessary.
func (s *lanes) laneOf(p *Proposal) *lane {
	if !p.forwarded {
		return s.ownLane()
	}
	for _, l := range s.all[1:] {
		if l.from == p.cmd.Sequence {
			return l
		}
	}
	l := &lane{from: p.cmd.Sequence}
	s.all = append(s.all, l)
	return l
}

// takeGroup removes and returns the next proposals, taking one from each node in turn: at most count, and at
// most size bytes unless the first alone is larger. It skips this node's proposals unless own is set.
func (s *lanes) takeGroup(count, size int, own bool) (taken []*Proposal) {
	bytes := 0
	for len(taken) < count {
		l := s.nextLane(own)
		if l == nil {
			break
		}
		p := l.peekNext()
		if len(taken) > 0 && bytes+p.size > size {
			break
		}
		l.removeNext()
		bytes += p.size
		taken = append(taken, p)
		s.cursor++
	}
	s.all = append(s.all[:1], slices.DeleteFunc(s.all[1:], func(l *lane) bool { return l.count == 0 })...)
	return taken
}

// nextLane returns the next non-empty lane (one node's queue of proposals) in round-robin order, or nil. It skips
// this node's lane unless own is set.
func (s *lanes) nextLane(own bool) *lane {
	for range s.all {
		s.cursor %= len(s.all)
		if l := s.all[s.cursor]; l.count > 0 && (own || s.cursor > 0) {
			return l
		}
		s.cursor++
	}
	return nil
}

// takeForwarded removes and returns all queued proposals that other nodes have forwarded to this one.
func (s *lanes) takeForwarded() (taken []*Proposal) {
	for _, l := range s.all[1:] {
		taken = append(taken, l.removeIf(func(*Proposal) bool { return true })...)
	}
	s.all = s.all[:1]
	return taken
}

package addressbook

import (
	"cmp"
	"slices"
	"time"
)

// LongestRoundTrip is the longest round trip between nodes that the default settings support.
const LongestRoundTrip = 400 * time.Millisecond

// window is the number of measurements from which a round-trip time is derived. A larger window
// ignores longer stalls, but follows a change of the network later.
const window = 5

// samples are the latest measurements of the round-trip time to one peer.
type samples struct {
	latest [window]time.Duration
	count  int
	at     time.Time
}

// shortestSample returns the shortest of the recent round-trip times to a peer, or 0 if there are none. The minimum
// is the best estimate because stalls only add time, and an overestimate would lengthen timeouts and so delay the
// detection of a dead member.
func (s *samples) shortestSample() time.Duration {
	if s == nil {
		return 0
	}
	return slices.Min(s.latest[:min(s.count, window)])
}

// Measured records a round trip to a member or, if id is empty, to whichever node is at an address.
func (b *Book) Measured(id, address string, roundTrip time.Duration) {
	b.mu.Lock()
	defer b.mu.Unlock()
	key := cmp.Or(id, address)
	s := b.trips[key]
	if s == nil {
		s = &samples{}
		b.trips[key] = s
	}
	s.latest[s.count%window], s.at = roundTrip, time.Now()
	s.count++
}

// RoundTrip returns the shortest of the latest round trips to a member, or 0 if there was none.
func (b *Book) RoundTrip(id string) time.Duration {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.trips[id].shortestSample()
}

// Distance returns the round-trip time that timeouts must allow for a member. It is LongestRoundTrip if the
// member was never tried, and 0 if it was tried but has never responded. The latter is safe, because a dial
// continues after its call has timed out, and measures the round trip once the member is back.
func (b *Book) Distance(id string) time.Duration {
	b.mu.Lock()
	defer b.mu.Unlock()
	if m := b.members[id]; b.trips[id] == nil && (m == nil || m.state != failing) {
		return LongestRoundTrip
	}
	return b.trips[id].shortestSample()
}

// Farthest returns the longest round trip that was measured to any of some addresses.
func (b *Book) Farthest(addresses []string) (roundTrip time.Duration) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, address := range addresses {
		roundTrip = max(roundTrip, b.trips[address].shortestSample())
	}
	return roundTrip
}

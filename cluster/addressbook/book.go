// Package addressbook records where the other members of a cluster are, and how far away.
//
// The membership lists one address for each member, but only a leader can correct it. So the book
// keeps another address for a member that does not respond at the listed one. It makes no calls itself.
package addressbook

import (
	"maps"
	"slices"
	"sync"
	"time"
)

const (
	// maxHints is the maximum number of reported addresses that are kept per member.
	maxHints = 4
	// hintLifetime is the time for which a member's unverified address is still tried after a peer last reported it.
	hintLifetime = time.Minute
)

// Book records the address at which each member responds, and its round-trip time. The methods take a member's
// server id, and the address that the membership lists for it. Book is safe for concurrent use.
type Book struct {
	news chan struct{}

	mu           sync.Mutex
	members      map[string]*member
	trips        map[string]*samples // round-trip times by server id, or by address for calls that name no server
	otherCluster sighting
}

// member holds what is known about how to reach one cluster member. listed is its address in the Raft membership.
type member struct {
	listed string
	found  string // verified address to dial instead of the one in the Raft membership; empty for none
	state  state  // outcome of the last contact at the address in use
	hints  []hint // unverified addresses that peers have reported, oldest first
}

type state int

const (
	untried state = iota
	working
	failing
)

// hint is an address that a peer has reported and that nothing has verified.
type hint struct {
	address string
	at      time.Time
}

// New returns an empty book.
func New() *Book {
	return &Book{news: make(chan struct{}, 1), members: map[string]*member{}, trips: map[string]*samples{}}
}

func (m *member) address() string {
	if m.found != "" {
		return m.found
	}
	return m.listed
}

// entryLocked returns the entry of a member, which it creates if necessary. listed is the member's address in the
// Raft membership. If the leader has changed that address, entryLocked forgets any alternative address that this
// node has discovered, because the leader's is more reliable. The caller holds b.mu.
func (b *Book) entryLocked(id, listed string) *member {
	listed = Plain(listed)
	m := b.members[id]
	if m == nil {
		m = &member{listed: listed}
		b.members[id] = m
	}
	if m.listed != listed {
		m.listed, m.found, m.state = listed, "", untried
	}
	return m
}

// Find returns the address at which to dial a member.
func (b *Book) Find(id, listed string) string {
	listed = Plain(listed)
	b.mu.Lock()
	defer b.mu.Unlock()
	if m := b.members[id]; m != nil && m.listed == listed {
		return m.address()
	}
	return listed
}

// Works reports whether the last contact with a member succeeded.
func (b *Book) Works(id, listed string) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.entryLocked(id, listed).state == working
}

// Worked records that a member has responded at an address. If that is its address in the Raft membership (listed),
// later calls use it again instead of any alternative. Any other address is ignored unless it is already in use,
// because only Found, which requires proof of the member's identity, switches to a new one.
func (b *Book) Worked(id, listed, address string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	m := b.entryLocked(id, listed)
	if address == m.listed {
		m.found = ""
	}
	if address == m.address() {
		m.state = working
	}
}

// Failed records that a member did not respond at an address. After a failed dial, the address in the Raft
// membership (listed) is used again. A failed call keeps the address, because the member may only be slow.
func (b *Book) Failed(id, listed, address string, dial bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	m := b.entryLocked(id, listed)
	if address != m.address() {
		return
	}
	if m.state != failing {
		m.state = failing
		b.signalNews()
	}
	if dial {
		m.found = ""
	}
}

// Found records that a member has proved its identity at an address, and reports whether calls to the member now go
// to that address instead of another. An address that works is never replaced, so a process started from a copy of
// the member's data folder cannot divert the calls to itself.
func (b *Book) Found(id, listed, address string) (changed bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	m := b.entryLocked(id, listed)
	if m.state == working || address == m.listed {
		return false
	}
	changed = address != m.found
	m.found, m.state = address, working
	return changed
}

// Told records that a peer reports a member at an address. The address is only a hint until Found confirms
// it.
func (b *Book) Told(id, listed, address string) {
	if listed == "" || address == "" {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	m := b.entryLocked(id, listed)
	before := len(m.hints)
	m.hints = slices.DeleteFunc(m.hints, func(h hint) bool { return h.address == address })
	if isNew := len(m.hints) == before; isNew && (address != m.address() || m.state != working) {
		b.signalNews()
	}
	m.hints = append(m.hints[max(0, len(m.hints)+1-maxHints):], hint{address, time.Now()})
}

// Hints returns the addresses at which peers have recently reported a member.
func (b *Book) Hints(id, listed string) (addresses []string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	m := b.entryLocked(id, listed)
	m.hints = slices.DeleteFunc(m.hints, func(h hint) bool { return time.Since(h.at) > hintLifetime })
	for _, h := range m.hints {
		addresses = append(addresses, h.address)
	}
	return addresses
}

// News returns a channel that signals when it is worth searching for members that have moved to another address: a
// member has stopped responding, a peer has reported a new address, or another cluster has appeared.
func (b *Book) News() <-chan struct{} { return b.news }

func (b *Book) signalNews() {
	select {
	case b.news <- struct{}{}:
	default:
	}
}

// Keep forgets all servers whose ids are not in ids.
func (b *Book) Keep(ids []string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	maps.DeleteFunc(b.members, func(id string, _ *member) bool { return !slices.Contains(ids, id) })
	maps.DeleteFunc(b.trips, func(key string, s *samples) bool {
		return !slices.Contains(ids, key) && time.Since(s.at) > hintLifetime
	})
}

// sighting is the last contact with a node of another cluster.
type sighting struct {
	where string
	at    time.Time
}

// SawOtherCluster records a contact with a node of another cluster.
func (b *Book) SawOtherCluster(where string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.otherCluster.where == "" {
		b.signalNews()
	}
	b.otherCluster = sighting{where, time.Now()}
}

// OtherCluster returns where a node of another cluster was last seen, or "" if none was seen within a time.
func (b *Book) OtherCluster(within time.Duration) (where string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if time.Since(b.otherCluster.at) > within {
		b.otherCluster = sighting{}
	}
	return b.otherCluster.where
}

package join

import (
	"slices"
	"sync"
)

// movedMembers holds the members that were found at an address other than the one in the Raft membership. Nodes do not use
// this type: they look up the current address of such a member with Core.Locate. The zero value is ready. It is
// safe for concurrent use.
type movedMembers struct {
	mu sync.Mutex
	by map[string]move // old and new address of each moved member, by server id
}

type move struct{ from, to string }

// Found records the addresses at which members have responded, by server id. listed returns the address that
// the membership has. A member that responds there has not moved, even if it has other addresses too.
func (m *movedMembers) Found(answered map[string][]string, listed func(serverID string) string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for id, addresses := range answered {
		at := listed(id)
		delete(m.by, id)
		if at == "" || slices.Contains(addresses, at) {
			continue
		}
		if m.by == nil {
			m.by = map[string]move{}
		}
		m.by[id] = move{from: at, to: addresses[0]}
	}
}

// Back forgets the new address of a member, because it is again at the address that the Raft membership lists.
func (m *movedMembers) Back(serverID string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.by, serverID)
}

// Find returns the current address of a member, given the address that the membership lists. A
// discovered address is valid only until the membership changes.
func (m *movedMembers) Find(serverID, listed string) string {
	m.mu.Lock()
	defer m.mu.Unlock()
	if found, ok := m.by[serverID]; ok && found.from == listed {
		return found.to
	}
	return listed
}

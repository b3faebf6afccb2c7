package members

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/hashicorp/raft"

	"github.com/dapple-catalogue/dapple/cluster/addressbook"
	"github.com/dapple-catalogue/dapple/cluster/join"
	"github.com/dapple-catalogue/dapple/command"
)

// checkedMove holds the results of the checks that a leader makes before it changes a member's address: whether
// another process runs as that member, and whether another member runs at the new address. The checks take several
// network round trips, so they run without the membership lock, and several members can move at once.
type checkedMove struct {
	// from is the member's previously listed address. holders are the members that were listed at its new address.
	from      string
	holders   []raft.ServerID
	duplicate *join.Answer
	taken     *command.Error
}

// checkMove checks over the network that a member may move to a new address: no other process may run as that
// member, and no other member at that address. It returns nil without checking if the request changes no address,
// is not authorized, or needs a join token.
func (m *Members) checkMove(ctx context.Context, q join.Request) *checkedMove {
	listed := m.AddressOf(q.ServerID)
	if listed == "" || listed == q.Address {
		return nil
	}
	// If the address change needs a join token, skip the checks for now. They run later under the membership lock,
	// because a token may be consumed only under that lock.
	if token, err := m.securityMode().Move(q.Asker()); token || err != nil {
		return nil
	}
	return m.callForMove(ctx, q, listed)
}

// callForMove checks over the network that a member may change its address. It asks whether another process runs as
// that member, and whether another member runs at its new address.
func (m *Members) callForMove(ctx context.Context, q join.Request, listed string) *checkedMove {
	move := &checkedMove{from: addressbook.Plain(listed), holders: m.holdersOf(q.Address)}
	var calling sync.WaitGroup
	calling.Go(func() { move.duplicate = m.refuseDuplicate(ctx, q) })
	move.taken = m.checkAddress(ctx, q)
	calling.Wait()
	return move
}

// holdersOf returns the members that Raft's configuration lists at an address, also if its port is written with
// leading zeros (host:07080). Raft allows no duplicate addresses, so when one member takes over another's address,
// the previous holder stays listed with such zeros.
func (m *Members) holdersOf(address string) (ids []raft.ServerID) {
	for _, s := range m.Servers() {
		if addressbook.Plain(string(s.Address)) == address {
			ids = append(ids, s.ID)
		}
	}
	return ids
}

// isCurrent reports whether the checks made earlier for a member's change of address still apply: the member's
// listed address is unchanged, and no other member has taken the new one.
func (c *checkedMove) isCurrent(listed string, holders []raft.ServerID) bool {
	isNew := func(id raft.ServerID) bool { return !slices.Contains(c.holders, id) }
	return c != nil && c.from == addressbook.Plain(listed) && !slices.ContainsFunc(holders, isNew)
}

// changeAddress gives a member another address. The caller holds the lock on the membership.
func (m *Members) changeAddress(ctx context.Context, q join.Request, s raft.Server, move *checkedMove) (join.Answer, error) {
	if err := m.authorizeMove(q); err != nil {
		return join.Answer{}, err
	}
	if !move.isCurrent(string(s.Address), m.holdersOf(q.Address)) {
		move = m.callForMove(ctx, q, string(s.Address))
	}
	switch {
	case move.duplicate != nil:
		return *move.duplicate, nil
	case move.taken != nil:
		return join.Answer{}, move.taken
	}
	if err := m.freeAddress(q); err != nil {
		return join.Answer{}, err
	}
	m.Log.Info("a member has another address", "member", q.ServerID, "address", q.Address, "before", s.Address)
	if err := m.awaitJoinChange(m.Raft().AddServer(s.ID, raft.ServerAddress(q.Address), s.Suffrage)); err != nil {
		return join.Answer{}, err
	}
	return m.acceptMember(q), nil
}

// refuseDuplicate returns the leader's refusal if another process already runs as the requesting member, and
// otherwise nil.
func (m *Members) refuseDuplicate(ctx context.Context, q join.Request) *join.Answer {
	where := m.join.Elsewhere(ctx, q.ServerID, q.Run)
	if where == "" {
		return nil
	}
	m.Log.Error("a second process with the data folder of a member was refused", "member", q.ServerID, "running_at", where, "refused", q.Address)
	return &join.Answer{Refused: fmt.Sprintf("%s is running at %s", q.ServerID, where), Duplicate: true}
}

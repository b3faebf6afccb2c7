package overload

import "sync"

// accounts counts the pending commands of this node's own clients by account. It has its own lock, because a
// command may finish while its caller holds locks that are acquired under Admission.mu.
type accounts struct {
	mu      sync.Mutex
	pending map[string]Load
}

func (a *accounts) add(account string, commands, bytes int) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.pending == nil {
		a.pending = map[string]Load{}
	}
	now := a.pending[account].Plus(Load{commands, bytes})
	a.pending[account] = now
	if now.Commands == 0 {
		delete(a.pending, account)
	}
}

// underShare reports whether an account's pending load, plus adds, is below an equal share of the limit among
// the active accounts. It returns false for the only active account, to which the whole limit applies.
func (a *accounts) underShare(account string, adds, limit Load) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	own, found := a.pending[account]
	active := len(a.pending)
	if !found {
		active++
	}
	own = own.Plus(adds)
	return active > 1 && own.Commands*active < limit.Commands && own.Bytes*active < limit.Bytes
}

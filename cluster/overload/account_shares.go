package overload

import "sync"

// accounts counts, by account, the pending commands that clients have sent to this node. It has its own mutex
// instead of using Admission.mu, to avoid a deadlock: a command may finish while its caller holds locks that other
// code acquires after Admission.mu.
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

// underShare reports whether an account's pending commands and bytes, plus the new load adds, stay below its fair
// share: limit divided by the number of accounts with pending commands. If no other account has any, there is
// nothing to share, so it returns false and only the overall limit applies.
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

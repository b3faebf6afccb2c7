package edge

import (
	"context"
	"sync"
	"sync/atomic"
)

// KeepingUp holds whether this node can catch up with the cluster. While it cannot, the node lets its clients go, so
// that they reconnect to another node. The zero value keeps up. KeepingUp is safe for concurrent use.
type KeepingUp struct {
	failing atomic.Bool // changed under mu
	mu      sync.Mutex
	// period ends when the node fails to catch up. It is nil until a caller needs it.
	period context.Context
	end    context.CancelFunc
}

// Failing reports whether the node's last attempt to catch up has failed.
func (k *KeepingUp) Failing() bool { return k.failing.Load() }

// SetFailing records the result of an attempt to catch up.
func (k *KeepingUp) SetFailing(failing bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.failing.Store(failing)
	if failing && k.period != nil {
		k.end()
		k.period = nil
	}
}

// Context returns a context that ends when the node fails to catch up. If the node is failing now, it has ended.
func (k *KeepingUp) Context() context.Context {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.period != nil {
		return k.period
	}
	period, end := context.WithCancel(context.Background())
	if k.Failing() {
		end()
		return period
	}
	k.period, k.end = period, end
	return period
}

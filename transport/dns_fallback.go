package transport

import (
	"context"
	"net"
	"sync"
	"sync/atomic"
	"time"
)

// lookupPatience is the time for which a dial waits for DNS alone. It must be well below the election timeout.
const lookupPatience = 200 * time.Millisecond

// knownAddresses remembers the IP address at which each member with a host name last completed a handshake, so that
// an election needs no DNS. It is safe for concurrent use.
type knownAddresses struct {
	byName sync.Map // IP:port by host:port
}

// dialOutcome is a connection whose handshake is complete, or an error.
type dialOutcome struct {
	conn      net.Conn
	roundTrip time.Duration
	err       error
}

// dialFunc connects to target and completes the handshake. It calls resolved once it no longer waits for DNS.
type dialFunc func(ctx context.Context, target string, resolved func()) dialOutcome

// dialWithFallback dials a server at address. If the lookup fails or is slow, it also dials the IP address that last
// worked. Without a server id it does not, because the handshake could not tell who has that IP address now.
func (k *knownAddresses) dialWithFallback(ctx context.Context, serverID, address string, dial dialFunc) (d dialOutcome) {
	if last, known := k.byName.Load(address); known && serverID != "" {
		d = dialBoth(ctx, address, last.(string), dial)
	} else {
		d = dial(ctx, address, func() {})
	}
	if d.err == nil && isName(address) {
		k.byName.Store(address, d.conn.RemoteAddr().String())
	}
	return d
}

// dialBoth dials name, and also last unless DNS responds in time. The first complete handshake wins, so a slow
// lookup still finds a member that has moved. If both dials fail, the error is that of name.
func dialBoth(ctx context.Context, name, last string, dial dialFunc) dialOutcome {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var resolved atomic.Bool
	var byName dialOutcome
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		byName = dial(ctx, name, func() { resolved.Store(true) })
		if byName.err == nil {
			cancel()
		}
	}()
	select {
	case <-ended:
	case <-time.After(lookupPatience):
	}
	if !resolved.Load() {
		if byAddress := dial(ctx, last, func() {}); byAddress.err == nil {
			cancel()
			<-ended
			if byName.err != nil {
				return byAddress
			}
			_ = byAddress.conn.Close()
		}
	}
	<-ended
	return byName
}

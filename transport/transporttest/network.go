// Package transporttest disturbs the network between the nodes of a test: it cuts, delays and drops
// what they send.
package transporttest

import (
	"context"
	"errors"
	"net"
	"sync"
	"time"
)

// Network is a transport.Hook that the nodes of one test share. A fault applies to the traffic from one node to
// another, whichever of the two dialled the connection.
type Network struct {
	mu    sync.Mutex
	names map[string]string // address to name
	links map[[2]string]*link
}

// Fault describes the disruption of one direction of the traffic between a pair of nodes.
type Fault struct {
	// Cut refuses connections and closes those that exist.
	Cut bool
	// Drop silently discards the sent bytes. When the fault is removed, connections that have lost bytes are
	// closed, because their streams have a gap.
	Drop bool
	// Delay holds back every write.
	Delay time.Duration
}

type link struct {
	fault Fault
	conns map[*conn]struct{}
}

// New returns a network without faults.
func New() *Network {
	return &Network{names: map[string]string{}, links: map[[2]string]*link{}}
}

// Name records which node is reached at an address.
func (n *Network) Name(address, name string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.names[address] = name
}

// Set injects a fault into the traffic from one node to another, on connections dialled by either of them.
func (n *Network) Set(from, to string, f Fault) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, pair := range [][2]string{{from, to}, {to, from}} {
		l := n.linkOf(pair)
		for c := range l.conns {
			if f.Cut || (!f.Drop && c.holed) {
				_ = c.Conn.Close()
			}
		}
	}
	n.linkOf([2]string{from, to}).fault = f
}

// Cut disconnects two nodes in both directions.
func (n *Network) Cut(a, b string) {
	n.Set(a, b, Fault{Cut: true})
	n.Set(b, a, Fault{Cut: true})
}

// Heal removes the faults between two nodes, in both directions.
func (n *Network) Heal(a, b string) {
	n.Set(a, b, Fault{})
	n.Set(b, a, Fault{})
}

// Isolate cuts a node from all the others that have a name.
func (n *Network) Isolate(name string) { n.forEachOther(name, n.Cut) }

// Rejoin removes the faults between a node and all other named nodes, which undoes Isolate.
func (n *Network) Rejoin(name string) { n.forEachOther(name, n.Heal) }

func (n *Network) forEachOther(name string, do func(a, b string)) {
	n.mu.Lock()
	others := map[string]bool{}
	for _, other := range n.names {
		others[other] = other != name
	}
	n.mu.Unlock()
	for other, yes := range others {
		if yes {
			do(name, other)
		}
	}
}

// linkOf returns the fault and the connections of the traffic from pair[0] to pair[1]. The caller holds n.mu.
func (n *Network) linkOf(pair [2]string) *link {
	if n.links[pair] == nil {
		n.links[pair] = &link{conns: map[*conn]struct{}{}}
	}
	return n.links[pair]
}

func (n *Network) faultOf(from, to string) Fault {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.linkOf([2]string{from, to}).fault
}

func (n *Network) nameOf(address string) string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.names[address]
}

var errCut = errors.New("link is cut")

// Dial implements transport.Hook.
func (n *Network) Dial(ctx context.Context, from, to string) error {
	peer := n.nameOf(to)
	if n.faultOf(from, peer).Cut || n.faultOf(peer, from).Cut {
		return errCut
	}
	return nil
}

// Wrap implements transport.Hook.
func (n *Network) Wrap(from, to string, raw net.Conn) net.Conn {
	peer := n.nameOf(to)
	c := &conn{Conn: raw, n: n, from: from, to: peer}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.linkOf([2]string{from, peer}).conns[c] = struct{}{}
	// A test may have cut the link after Dial allowed this connection.
	if n.linkOf([2]string{from, peer}).fault.Cut || n.linkOf([2]string{peer, from}).fault.Cut {
		_ = raw.Close()
	}
	return c
}

// conn is a connection between two named nodes, to which the Network applies its faults.
type conn struct {
	net.Conn
	n        *Network
	from, to string
	holed    bool // set once a fault has discarded bytes of this connection; guarded by n.mu
}

func (c *conn) dropIfFaulty(f Fault) bool {
	if f.Delay > 0 {
		time.Sleep(f.Delay)
	}
	if !f.Drop {
		return false
	}
	c.n.mu.Lock()
	defer c.n.mu.Unlock()
	c.holed = true
	return true
}

func (c *conn) Write(b []byte) (int, error) {
	if c.dropIfFaulty(c.n.faultOf(c.from, c.to)) {
		return len(b), nil
	}
	return c.Conn.Write(b)
}

// Read discards data that arrives while its direction is dropped, and keeps waiting.
func (c *conn) Read(b []byte) (int, error) {
	for {
		k, err := c.Conn.Read(b)
		if err != nil || !c.dropIfFaulty(c.n.faultOf(c.to, c.from)) {
			return k, err
		}
	}
}

func (c *conn) Close() error {
	c.n.mu.Lock()
	delete(c.n.linkOf([2]string{c.from, c.to}).conns, c)
	c.n.mu.Unlock()
	return c.Conn.Close()
}

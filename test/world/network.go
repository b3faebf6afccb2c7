package world

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/dapple-catalogue/dapple/transport"
)

// network connects hosts in memory. It loses nothing that the sender's system would send again: a link
// that is cut holds back bytes until it heals, as TCP does.
type network struct {
	mu    sync.Mutex
	rand  *rand.Rand
	at    map[netip.Addr]*host  // who has an address
	names map[string]netip.Addr // DNS
	// dnsTimeout, if set, is the time after which every lookup fails.
	dnsTimeout atomic.Pointer[time.Duration]
	links      map[link][]*fault
	// distance is the time that bytes take in one direction between sites. It is no fault, so it never heals.
	distance map[link]time.Duration
	conns    map[*conn]struct{}
	// healed is closed and replaced when a fault ends, or a host comes up.
	healed chan struct{}
}

// link is the direction from one host to another, by their names.
type link struct{ from, to string }

// fault is what happens to one direction of a link.
type fault struct {
	cut   bool
	delay time.Duration // added to the latency
	lossy bool          // one write in ten takes a retransmission more
	rate  int           // bytes per second of each connection; 0 is no limit
	// firewall holds back both directions of the connections that the link's sender has dialled. Those of its peer pass.
	firewall bool
	refuses  bool // new connections are refused, and those that exist still work
}

// latency is that of a link without faults, at the least; it is up to three times as long.
const latency = 200 * time.Microsecond

// retransmission is how much later bytes arrive that were lost once.
const retransmission = 200 * time.Millisecond

func newNetwork(r *rand.Rand) *network {
	return &network{
		rand: r, at: map[netip.Addr]*host{}, names: map[string]netip.Addr{}, links: map[link][]*fault{}, distance: map[link]time.Duration{},
		conns: map[*conn]struct{}{}, healed: make(chan struct{}),
	}
}

// host is one start of a machine, from its start to its end. It is the transport.Hook of a node.
type host struct {
	network *network
	name    string
	address netip.Addr

	// under the network's lock
	state     hostState
	listeners map[uint16]*listener
	port      uint16 // the last one given to a connection
}

type hostState int

const (
	running   hostState = iota
	killed              // the system is there, and refuses
	unplugged           // there is no answer
)

var (
	_ transport.Hook      = (*host)(nil)
	_ transport.Connector = (*host)(nil)
)

// start starts a machine that dials from an address, and listens on further ones too. Machines that had them before end.
func (n *network) start(name string, address netip.Addr, further ...netip.Addr) *host {
	h := &host{network: n, name: name, address: address, listeners: map[uint16]*listener{}, port: 20000}
	n.mu.Lock()
	for _, a := range append(further, address) {
		if old := n.at[a]; old != nil && old != h {
			old.state = killed
		}
		n.at[a] = h
	}
	n.mu.Unlock()
	n.changed()
	return h
}

// stop ends all connections of a host. Its peers learn of it at once, or, if it was unplugged, when it is
// started again.
func (h *host) stop(how hostState) {
	n := h.network
	n.mu.Lock()
	if h.state == running {
		h.state = how
	}
	listeners := h.listeners
	h.listeners = map[uint16]*listener{}
	n.mu.Unlock()
	for _, l := range listeners {
		_ = l.Close()
	}
	n.changed()
}

// disturb puts a fault on links, in addition to those that they have.
func (n *network) disturb(f fault, links ...link) (end func()) {
	change := func(to func([]*fault) []*fault) {
		n.mu.Lock()
		for _, l := range links {
			n.links[l] = to(n.links[l])
		}
		n.mu.Unlock()
		n.changed()
	}
	change(func(all []*fault) []*fault { return append(all, &f) })
	return func() {
		change(func(all []*fault) []*fault {
			return slices.DeleteFunc(all, func(other *fault) bool { return other == &f })
		})
	}
}

// faultLocked returns the sum of the faults between two hosts.
func (n *network) faultLocked(from, to *host) (sum fault) {
	for _, f := range n.links[link{from.name, to.name}] {
		sum = fault{sum.cut || f.cut, sum.delay + f.delay, sum.lossy || f.lossy, max(sum.rate, f.rate), sum.firewall || f.firewall, sum.refuses || f.refuses}
	}
	return sum
}

// reset breaks the connections between a host and the other nodes. What is on its way is lost.
func (n *network) reset(name string) {
	n.mu.Lock()
	conns := slices.Collect(maps.Keys(n.conns))
	n.mu.Unlock()
	for _, c := range conns {
		if (c.in.from.name == name || c.in.to.name == name) && (c.local.Port == clusterPort || c.remote.Port == clusterPort) {
			c.in.alter(func(f *flow) { f.broken = true })
			c.out.alter(func(f *flow) { f.broken = true })
		}
	}
}

// heal ends the faults of all links.
func (n *network) heal() {
	n.mu.Lock()
	clear(n.links)
	n.mu.Unlock()
	n.changed()
}

// changed wakes all that wait for a link.
func (n *network) changed() {
	n.mu.Lock()
	close(n.healed)
	n.healed = make(chan struct{})
	conns := make([]*conn, 0, len(n.conns))
	for c := range n.conns {
		conns = append(conns, c)
	}
	n.mu.Unlock()
	for _, c := range conns {
		c.in.wake()
		c.out.wake()
	}
}

// fate is what becomes of bytes between two hosts.
type fate int

const (
	arrives fate = iota
	waits
	reset
)

// fate returns what becomes of bytes that are on their way; the caller holds no lock of a flow's peer.
// dialled is set if their sender has dialled the connection.
func (n *network) fate(from, to *host, dialled bool) fate {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.fateLocked(from, to, dialled)
}

func (n *network) fateLocked(from, to *host, dialled bool) fate {
	switch {
	case from.state == killed || to.state == killed:
		return reset
	case from.state == unplugged || to.state == unplugged || n.faultLocked(from, to).cut:
		return waits
	case dialled && n.faultLocked(from, to).firewall, !dialled && n.faultLocked(to, from).firewall:
		return waits
	}
	return arrives
}

// travel returns how long bytes take that are sent now, and the link's limit in bytes per second.
func (n *network) travel(from, to *host) (took time.Duration, rate int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	f := n.faultLocked(from, to)
	took = latency + time.Duration(n.rand.Int64N(int64(2*latency))) + f.delay + n.distance[link{from.name, to.name}]
	if f.lossy && n.rand.IntN(10) == 0 {
		took += retransmission
	}
	return took, f.rate
}

// Dial implements transport.Hook.
func (h *host) Dial(context.Context, string, string) error { return nil }

// Wrap implements transport.Hook.
func (h *host) Wrap(_, _ string, c net.Conn) net.Conn { return c }

// Connect implements transport.Connector.
func (h *host) Connect(ctx context.Context, _, to string) (net.Conn, error) { return h.dial(ctx, to) }

// errNotConnected is in the chain of every error of dial: nothing was sent.
var errNotConnected = errors.New("not connected")

// dial connects to a host:port. It waits as long as ctx lets it for one that does not answer.
func (h *host) dial(ctx context.Context, to string) (net.Conn, error) {
	address, err := h.network.resolve(ctx, to)
	if err == nil {
		err = sleep(ctx, h.handshake(address.Addr()))
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errNotConnected, err)
	}
	for {
		c, healed, err := h.connect(address)
		if err != nil {
			return nil, fmt.Errorf("%w to %s: %w", errNotConnected, to, err)
		}
		if c != nil {
			return c, nil
		}
		select {
		case <-healed:
		case <-ctx.Done():
			return nil, fmt.Errorf("%w to %s: %w", errNotConnected, to, ctx.Err())
		}
	}
}

// handshake returns the round trip that TCP needs before a connection to an address carries bytes.
func (h *host) handshake(to netip.Addr) time.Duration {
	n := h.network
	n.mu.Lock()
	peer := n.at[to]
	n.mu.Unlock()
	if peer == nil {
		return latency
	}
	there, _ := n.travel(h, peer)
	back, _ := n.travel(peer, h)
	return there + back
}

// connect connects to an address. It returns no connection if there is no answer now.
func (h *host) connect(to netip.AddrPort) (*conn, <-chan struct{}, error) {
	n := h.network
	n.mu.Lock()
	defer n.mu.Unlock()
	peer := n.at[to.Addr()]
	if peer == nil || h.state != running {
		return nil, nil, syscall.EHOSTUNREACH
	}
	switch there, back := n.fateLocked(h, peer, true), n.fateLocked(peer, h, false); {
	case there == reset || back == reset:
		return nil, nil, syscall.ECONNREFUSED
	case there == waits || back == waits:
		return nil, n.healed, nil
	}
	l := peer.listeners[to.Port()]
	if l == nil || n.faultLocked(h, peer).refuses {
		return nil, nil, syscall.ECONNREFUSED
	}
	h.port++
	near, far := n.join(h, peer, netip.AddrPortFrom(h.address, h.port), to)
	select {
	case l.queue <- far:
		return near, nil, nil
	default:
		return nil, nil, syscall.ECONNREFUSED
	}
}

// join returns the two ends of a new connection; the caller holds the lock.
func (n *network) join(from, to *host, local, remote netip.AddrPort) (near, far *conn) {
	there, back := newFlow(n, from, to), newFlow(n, to, from)
	there.dialled = true
	near = &conn{in: back, out: there, local: net.TCPAddrFromAddrPort(local), remote: net.TCPAddrFromAddrPort(remote)}
	far = &conn{in: there, out: back, local: near.remote, remote: near.local}
	n.conns[near], n.conns[far] = struct{}{}, struct{}{}
	return near, far
}

func (n *network) forget(c *conn) {
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.conns, c)
}

// listener accepts the connections to one port of a host.
type listener struct {
	address *net.TCPAddr
	queue   chan net.Conn
	done    chan struct{}
	once    sync.Once
}

// listen opens a port of a host.
func (h *host) listen(port uint16) *listener {
	l := &listener{
		address: net.TCPAddrFromAddrPort(netip.AddrPortFrom(h.address, port)), queue: make(chan net.Conn, 128), done: make(chan struct{}),
	}
	h.network.mu.Lock()
	defer h.network.mu.Unlock()
	h.listeners[port] = l
	return l
}

func (l *listener) Accept() (net.Conn, error) {
	select {
	case c := <-l.queue:
		return c, nil
	case <-l.done:
		return nil, net.ErrClosed
	}
}

func (l *listener) Close() error {
	l.once.Do(func() { close(l.done) })
	return nil
}

func (l *listener) Addr() net.Addr { return l.address }

// sleep waits for d, or returns the error of ctx.
func sleep(ctx context.Context, d time.Duration) error {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

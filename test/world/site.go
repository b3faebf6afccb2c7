package world

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strconv"
	"time"
)

// siteCount is the number of sites in a field run. No site has a majority of the nodes that form the cluster.
const siteCount = 3

// place gives the machines their addresses. In a field run, it also spreads them over the sites and makes the cluster key.
func (w *world) place() {
	for _, m := range w.machines {
		m.peerAddress = w.newAddress()
		w.network.publish(m.hostName(), m.peerAddress)
	}
	p := w.plan.field
	if p == nil {
		return
	}
	// Each site has its own line to one hub. The two longest lines make the longest round trip.
	lines := [siteCount]time.Duration{p.roundTrip / 4, p.roundTrip / 4, upTo(w.rand, p.roundTrip/4+1)}
	first := w.rand.IntN(siteCount)
	for i, a := range w.machines {
		for j, b := range w.machines {
			if from, to := (first+i)%siteCount, (first+j)%siteCount; from != to {
				w.network.distance[link{a.name, b.name}] = lines[from] + lines[to]
			}
		}
	}
	if p.key {
		w.keyFile = filepath.Join(w.dir, "cluster.key")
		w.must(os.WriteFile(w.keyFile, []byte("the-key-of-a-simulated-cluster-0123456789\n"), 0o600))
	}
}

// newAddress returns an address for a cluster port that no machine has had.
func (w *world) newAddress() netip.Addr {
	w.addresses++
	return netip.AddrFrom4([4]byte{127, 0, 2, w.addresses})
}

func (m *member) hostName() string { return m.name + ".dapple.test" }

// clusterAddress returns the address that a node advertises: its name, or its present IP address.
func (m *member) clusterAddress() string {
	if p := m.world.plan.field; p != nil && p.names {
		return net.JoinHostPort(m.hostName(), strconv.Itoa(clusterPort))
	}
	return netip.AddrPortFrom(m.peerAddress, clusterPort).String()
}

func clusterAddresses(members []*member) (addresses []string) {
	for _, m := range members {
		addresses = append(addresses, m.clusterAddress())
	}
	return addresses
}

// publish sets the address of a name in DNS.
func (n *network) publish(name string, address netip.Addr) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.names[name] = address
}

// resolve returns the IP address and port of a host:port.
func (n *network) resolve(ctx context.Context, to string) (netip.AddrPort, error) {
	name, port, err := net.SplitHostPort(to)
	if err != nil {
		return netip.AddrPort{}, err
	}
	if timeout := n.dnsTimeout.Load(); timeout != nil && net.ParseIP(name) == nil {
		_ = sleep(ctx, *timeout)
		return netip.AddrPort{}, &net.DNSError{Name: name, Err: "no name server responds", IsTimeout: true}
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if address, known := n.names[name]; known {
		to = fmt.Sprint(address, ":", port)
	}
	return netip.ParseAddrPort(to)
}

// canDial reports whether a host can open a connection to another one, and bytes pass in both directions.
func (n *network) canDial(from, to *host) bool {
	return n.fate(from, to, true) == arrives && n.fate(to, from, false) == arrives
}

// flows returns the directions of the open connections that carry bytes from one machine to another.
func (n *network) flows(from, to string) (flows []*flow) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for c := range n.conns {
		if c.out.from.name == from && c.out.to.name == to {
			flows = append(flows, c.out)
		}
	}
	return flows
}

// stall holds back the bytes of one direction of one connection for some time.
func (f *flow) stall(d time.Duration) {
	f.alter(func(f *flow) { f.stalled = time.Now().Add(d) })
}

package join

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"time"
)

// This file knows where a node may find the others of its cluster: at the addresses of its
// settings, at those that DNS has for a name, and at those that other nodes have reported.

const (
	// lookupTime is the time limit for resolving all configured DNS names. It equals the timeout for connecting to
	// a node, which includes a DNS lookup too.
	lookupTime = 3 * time.Second
	// maxHeard is the maximum number of addresses that are kept from other nodes' reports.
	maxHeard = 64
)

// seedAddresses holds the addresses at which a node looks for others. It is safe for concurrent use.
type seedAddresses struct {
	own      string
	settings []string // the configured addresses, including this node's own; distinct and sorted
	names    []name
	resolver *net.Resolver

	mu    sync.Mutex
	heard []string // addresses that other nodes have reported
	found int      // number of addresses that the last DNS lookup returned
	err   error    // error of the last DNS lookup
}

// newSeedAddresses returns the address book of a node that others reach at own. Each entry of join is a
// host:port, dns+HOST:PORT for all addresses of a host, or dnssrv+NAME for the targets of an SRV
// record. A nil resolver is the system's.
func newSeedAddresses(own string, join []string, resolver *net.Resolver) (*seedAddresses, error) {
	b := &seedAddresses{own: own, resolver: cmp.Or(resolver, net.DefaultResolver)}
	for _, entry := range append(slices.Clone(join), own) {
		n, isName, err := parseName(entry)
		switch {
		case err != nil:
			return nil, fmt.Errorf("cluster address %q: %w", entry, err)
		case isName:
			b.names = append(b.names, n)
		default:
			b.settings = append(b.settings, entry)
		}
	}
	slices.Sort(b.settings)
	b.settings = slices.Compact(b.settings)
	return b, nil
}

// Settings returns the distinct host:port addresses in the configuration, including this node's own. It omits
// those from DNS lookups.
func (b *seedAddresses) Settings() []string { return slices.Clone(b.settings) }

// UsesDNS reports whether the configured join addresses include a DNS name that is resolved to find several nodes
// (dns+HOST:PORT or dnssrv+NAME).
func (b *seedAddresses) UsesDNS() bool { return len(b.names) > 0 }

// Known returns the addresses of other nodes, without those from DNS, which may soon belong to other hosts.
func (b *seedAddresses) Known() []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.withoutOwn(slices.Concat(b.settings, b.heard))
}

// All resolves the DNS names again, and returns every address at which another node may be.
func (b *seedAddresses) All(ctx context.Context) []string {
	return b.withoutOwn(append(b.LookUp(ctx), b.Known()...))
}

// LookUp resolves all DNS names, and returns the configured addresses of the other nodes. This node may be
// among them under another address. If a lookup fails, its nodes are missing, and Doubt returns the error.
func (b *seedAddresses) LookUp(ctx context.Context) []string {
	ctx, cancel := context.WithTimeout(ctx, lookupTime)
	defer cancel()
	var found []string
	var failed []error
	for _, n := range b.names {
		addresses, err := n.lookUp(ctx, b.resolver)
		if err != nil {
			failed = append(failed, fmt.Errorf("%s: %w", n, err))
		}
		found = append(found, addresses...)
	}
	slices.Sort(found)
	found = slices.Compact(found)
	b.mu.Lock()
	defer b.mu.Unlock()
	b.found, b.err = len(found), errors.Join(failed...)
	return b.withoutOwn(slices.Concat(b.settings, found))
}

func (b *seedAddresses) withoutOwn(all []string) []string {
	slices.Sort(all)
	return slices.DeleteFunc(slices.Compact(all), func(a string) bool { return a == b.own })
}

// Hear adds addresses that another node has reported.
func (b *seedAddresses) Hear(addresses ...string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, address := range addresses {
		_, _, err := net.SplitHostPort(address)
		if err == nil && len(b.heard) < maxHeard && !slices.Contains(b.heard, address) {
			b.heard = append(b.heard, address)
		}
	}
}

// Expected returns the number of nodes that must take part in forming a cluster: expect or, for 0, the number
// of configured addresses. It returns an error if two groups of that size could each form a cluster.
func (b *seedAddresses) Expected(expect int) (int, error) {
	n := len(b.settings)
	if expect == 0 && b.UsesDNS() {
		return 0, fmt.Errorf("bootstrap-expect is needed with %s: DNS may not have all nodes yet when the first ones start", b.names[0])
	}
	expect = cmp.Or(expect, n)
	// Require more than half of the n configured addresses, so that two separate groups cannot each form a cluster.
	// A value above n is valid, because this node also learns the addresses of the nodes that contact it.
	if 2*expect <= n {
		return 0, fmt.Errorf("bootstrap-expect %d: with %d addresses, this node's included, it must be at least %d", expect, n, n/2+1)
	}
	return expect, nil
}

// Doubt returns an error if it is unsafe to form a new cluster from expect nodes now. It is unsafe if the last DNS
// lookup failed, or found at least twice that many nodes, which could form two separate clusters. If expect is 0,
// Doubt reports only a failed lookup.
func (b *seedAddresses) Doubt(expect int) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.err == nil && expect > 0 && 2*expect <= b.found {
		return fmt.Errorf("bootstrap-expect is %d and DNS has %d addresses: it must be at least %d", expect, b.found, b.found/2+1)
	}
	return b.err
}

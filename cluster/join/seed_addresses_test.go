package join

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testdns"
)

const own = "a.test:7080"

func book(t *testing.T, dns *testdns.Server, join ...string) *seedAddresses {
	t.Helper()
	b, err := newSeedAddresses(own, join, dns.Resolver())
	require.NoError(t, err)
	return b
}

// Each lookup has the records of that moment.
func TestNamesAreLookedUpEachTime(t *testing.T) {
	t.Parallel()
	dns := testdns.Start(t)
	b := book(t, dns, "dns+nodes.test:7080", "dnssrv+_dapple._tcp.test", "z.test:1")
	dns.SetHost("nodes.test", "10.0.0.1")
	dns.SetService(t, "_dapple._tcp.test", "a.test:7080", "b.test:7081")
	require.Equal(t, []string{"10.0.0.1:7080", "b.test:7081", "z.test:1"}, b.LookUp(t.Context()), "without its own address")
	require.NoError(t, b.Doubt(2))

	dns.SetHost("nodes.test", "10.0.0.2", "10.0.0.3")
	dns.SetService(t, "_dapple._tcp.test", "a.test:7080")
	require.Equal(t, []string{"10.0.0.2:7080", "10.0.0.3:7080", "z.test:1"}, b.LookUp(t.Context()))
}

// A node with IPv4 and IPv6 counts once.
func TestHostWithBothFamilies(t *testing.T) {
	t.Parallel()
	dns := testdns.Start(t)
	b := book(t, dns, "dns+nodes.test:7080")
	dns.SetHost("nodes.test", "10.0.0.1", "fd00::1", "10.0.0.2", "fd00::2")
	require.Equal(t, []string{"10.0.0.1:7080", "10.0.0.2:7080"}, b.LookUp(t.Context()))
	dns.SetHost("nodes.test", "fd00::1", "fd00::2")
	require.Equal(t, []string{"[fd00::1]:7080", "[fd00::2]:7080"}, b.LookUp(t.Context()))
}

// If one name cannot be resolved, the others still help to join, but no node forms a cluster.
func TestFailedLookup(t *testing.T) {
	t.Parallel()
	dns := testdns.Start(t)
	b := book(t, dns, "dns+nodes.test:7080", "dns+later.test:7080")
	dns.SetHost("nodes.test", "10.0.0.1")
	require.Equal(t, []string{"10.0.0.1:7080"}, b.LookUp(t.Context()))
	require.EqualError(t, b.Doubt(3), "dns+later.test:7080: no such host")
	dns.Break(true)
	require.Empty(t, b.LookUp(t.Context()))
	require.ErrorContains(t, b.Doubt(0), "dns+nodes.test:7080: server misbehaving")
	dns.Break(false)
	dns.SetHost("later.test", "10.0.0.2")
	b.LookUp(t.Context())
	require.NoError(t, b.Doubt(3))
}

// Two groups of nodes must not be able to form one cluster each.
func TestExpectedNodesAreMostOfAll(t *testing.T) {
	t.Parallel()
	dns := testdns.Start(t)
	b := book(t, dns, "dns+nodes.test:7080")
	_, err := b.Expected(0)
	require.ErrorContains(t, err, "bootstrap-expect is needed with dns+nodes.test:7080")
	n, err := b.Expected(3)
	require.NoError(t, err)
	require.Equal(t, 3, n)

	dns.SetHost("nodes.test", "10.0.0.1", "10.0.0.2", "10.0.0.3", "10.0.0.4", "10.0.0.5", "10.0.0.6")
	b.LookUp(t.Context())
	require.EqualError(t, b.Doubt(3), "bootstrap-expect is 3 and DNS has 6 addresses: it must be at least 4")
	require.NoError(t, b.Doubt(4))
	require.NoError(t, b.Doubt(0), "a node that forms no cluster")

	b = book(t, dns, own, "b.test:7080", "c.test:7080")
	n, err = b.Expected(0)
	require.NoError(t, err)
	require.Equal(t, 3, n)
	_, err = b.Expected(1)
	require.ErrorContains(t, err, "must be at least 2")
}

// Addresses heard from other nodes are contacted and passed on. Addresses from DNS are not passed on.
func TestHeardAddresses(t *testing.T) {
	t.Parallel()
	dns := testdns.Start(t)
	dns.SetHost("nodes.test", "10.0.0.1")
	b := book(t, dns, "dns+nodes.test:7080", "b.test:7080")
	b.Hear("c.test:7080", own, "b.test:7080", "nonsense", "c.test:7080")
	require.Equal(t, []string{"b.test:7080", "c.test:7080"}, b.Known())
	require.Equal(t, []string{"10.0.0.1:7080", "b.test:7080", "c.test:7080"}, b.All(t.Context()))
	require.Equal(t, []string{own, "b.test:7080"}, b.Settings())
	for i := range 2 * maxHeard {
		b.Hear("d.test:" + strconv.Itoa(i))
	}
	require.LessOrEqual(t, len(b.Known()), maxHeard+1)
}

func TestEntriesOfJoin(t *testing.T) {
	t.Parallel()
	for entry, want := range map[string]string{
		"b": "missing port", "dns+b": "missing port", "dns+:7080": "needs a host",
		"dnssrv+": "needs the name", "dnssrv+b.test:7080": "which has the ports", "srv+b:7080": "only dns+HOST:PORT and dnssrv+NAME",
	} {
		_, err := newSeedAddresses(own, []string{entry}, nil)
		require.ErrorContains(t, err, want, entry)
		require.ErrorContains(t, err, strconv.Quote(entry))
	}
}

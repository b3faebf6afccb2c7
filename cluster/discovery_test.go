package cluster

import (
	"net"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testdns"
)

const service = "_dapple._tcp.test"

// newFleetInDNS is a fleet whose nodes know each other only by a service in DNS. The service has no
// targets yet.
func newFleetInDNS(t *testing.T, names ...string) (*fleet, *testdns.Server) {
	t.Helper()
	f, dns := newFleet(t, names...), testdns.Start(t)
	for _, name := range names {
		dns.SetHost(name+".test", "127.0.0.1")
		f.net.Name(f.target(name), name)
	}
	f.tweak = func(c *Config) {
		c.ClusterAdvertise, c.Join, c.BootstrapExpect, c.Resolver = f.target(c.NodeID), []string{"dnssrv+" + service}, 3, dns.Resolver()
	}
	return f, dns
}

// target returns where DNS has a node.
func (f *fleet) target(name string) string {
	_, port, err := net.SplitHostPort(f.addrs[name])
	require.NoError(f.t, err)
	return net.JoinHostPort(name+".test", port)
}

// Nodes find each other although DNS has them only after they were started, and form no cluster
// before they may. A later node finds the cluster in the same way.
func TestFormingByDNS(t *testing.T) {
	t.Parallel()
	f, dns := newFleetInDNS(t, "a", "b", "c", "d")
	for _, name := range []string{"a", "b", "c"} {
		f.start(name)
	}
	waits := func(name, why string) {
		t.Helper()
		eventually(t, func() bool { return f.nodes[name].core.Phase() == why }, "%s: want %q", name, why)
	}
	waits("a", "looking for nodes: dnssrv+"+service+": no such host")
	dns.SetService(t, service, f.target("a"), f.target("b"), f.target("c"), "x.test:1", "y.test:1", "z.test:1")
	waits("a", "looking for nodes: bootstrap-expect is 3 and DNS has 6 addresses: it must be at least 4")
	dns.SetService(t, service, f.target("a"), f.target("b"), f.target("c"))
	for _, name := range []string{"a", "b", "c"} {
		f.ready(name)
	}
	f.voters(3)

	dns.SetService(t, service, f.target("b"), f.target("d"))
	f.start("d")
	f.ready("d")
	f.add("a", "x")
	f.counted("d", "x", 1)
	id := f.nodes["a"].Status(t.Context()).ClusterID
	for _, name := range f.names {
		require.Equal(t, id, f.nodes[name].Status(t.Context()).ClusterID, name)
	}
}

// A member whose name gets another IP address is reached there: the membership has the name.
func TestMemberMovesToAnotherIP(t *testing.T) {
	t.Parallel()
	f, dns := newFleetInDNS(t, "a", "b", "c")
	dns.SetService(t, service, f.target("a"), f.target("b"), f.target("c"))
	f.startAll()
	f.voters(3)
	name := f.followers()[0]
	_, port, err := net.SplitHostPort(f.addrs[name])
	require.NoError(t, err)
	elsewhere, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.2:"+port)
	if err != nil {
		t.Skip("this system has one loopback address: ", err)
	}

	f.stop(name)
	dns.SetHost(name+".test", "127.0.0.2")
	tweak := f.tweak
	f.tweak = func(c *Config) {
		tweak(c)
		c.Listener = elsewhere
	}
	before := f.nodes[f.leader()].core.MembershipVersion()
	f.start(name)
	f.ready(name)
	f.add(f.leader(), "x")
	f.counted(name, "x", 1)
	require.Equal(t, before, f.nodes[f.leader()].core.MembershipVersion(), "nothing had to change")
}

// DNS tells a node where the others are, not that it can trust them.
func TestDNSNeedsNamesOfCertificates(t *testing.T) {
	t.Parallel()
	f := newCertified(t, "a")
	cfg := f.config("a")
	cfg.Join, cfg.BootstrapExpect, cfg.TLS.Names = []string{"dnssrv+" + service}, 3, nil
	_, err := startMember(t.Context(), cfg)
	require.ErrorContains(t, err, "set cluster-tls-names")
}

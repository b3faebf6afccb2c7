package cluster

import (
	"fmt"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cluster/join"
	"github.com/dapple-catalogue/dapple/cluster/members"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/certfiles"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
	"github.com/dapple-catalogue/dapple/transport"
)

// moving is a fleet whose nodes have hosts of their own, and move to others.
type moving struct {
	*fleet
	certs string // folder of the authority, empty without certificates
	hosts int    // that were given out
}

// newMoving returns a fleet that is secured by nothing, "key" or "certificates" as 'dapple tls node' makes them.
func newMoving(t *testing.T, security string, names ...string) *moving {
	t.Helper()
	m := &moving{fleet: newFleet(t, names...)}
	switch security {
	case "key":
		m.fleet = newKeyed(t, names...).fleet
	case "certificates":
		m.certs = t.TempDir()
		require.NoError(t, certfiles.CreateAuthority(m.certs, time.Hour))
		m.tweak = func(c *Config) { c.TLS = m.files(c.NodeID) }
	}
	for _, name := range names {
		m.move(name)
	}
	return m
}

func (m *moving) files(name string) *transport.TLSFiles {
	return &transport.TLSFiles{
		Cert: filepath.Join(m.certs, name+".pem"), Key: filepath.Join(m.certs, name+"-key.pem"), CA: filepath.Join(m.certs, certfiles.AuthorityCertFile),
	}
}

// move gives a node another host, with a certificate for it.
func (m *moving) move(name string) {
	m.t.Helper()
	m.place(name)
	_, port, err := net.SplitHostPort(m.addrs[name])
	require.NoError(m.t, err)
	m.hosts++
	host := fmt.Sprintf("127.0.7.%d", m.hosts)
	m.addrs[name] = net.JoinHostPort(host, port)
	m.net.Name(m.addrs[name], name)
	if m.certs != "" {
		_, _, err = certfiles.IssueCertificate(m.certs, name, []string{host}, time.Hour)
		require.NoError(m.t, err)
	}
}

// joinAt has nodes look for others where those were.
func (m *moving) joinAt(addresses []string) {
	secure := m.tweak
	m.tweak = func(c *Config) {
		if secure != nil {
			secure(c)
		}
		c.Join = addresses
	}
}

// everySecurity runs a test with each kind of proof between nodes.
func everySecurity(t *testing.T, test func(t *testing.T, security string)) {
	for _, security := range []string{"nothing", "key", "certificates"} {
		t.Run(security, func(t *testing.T) {
			t.Parallel()
			test(t, security)
		})
	}
}

// A member that comes back on another host, with a certificate for that, is reached there, whether or not
// the settings of the others have its new address.
func TestMovedMember(t *testing.T) {
	changesAddresses(t)
	testrun.Slow(t)
	t.Parallel()
	everySecurity(t, func(t *testing.T, security string) {
		m := newMoving(t, security, "a", "b", "c")
		m.startAll()
		m.voters(3)
		m.joinAt(slices.Collect(maps.Values(m.addrs)))
		for _, name := range []string{m.followers()[0], m.leader()} {
			m.stop(name)
			m.move(name)
			m.start(name)
			m.ready(name)
			m.addressKnown(name, m.addrs[name])
			m.add(name, "x")
		}
		m.voters(3)
	})
}

// All members may move at once and start in any order.
func TestAllMembersMove(t *testing.T) {
	changesAddresses(t)
	testrun.Slow(t)
	t.Parallel()
	everySecurity(t, func(t *testing.T, security string) {
		m := newMoving(t, security, "a", "b", "c")
		m.startAll()
		m.voters(3)
		for first := range m.names {
			m.add("a", "x")
			for _, name := range m.names {
				m.stop(name)
			}
			for _, name := range m.names {
				m.move(name)
			}
			order := append(slices.Clone(m.names[first:]), m.names[:first]...)
			m.start(order[0])
			m.start(order[1])
			m.ready(order[0]) // two of three lead
			m.ready(order[1])
			m.start(order[2])
			for _, name := range order {
				m.ready(name)
				m.addressKnown(name, m.addrs[name])
			}
			m.add(order[2], "y")
		}
		m.voters(3)
	})
}

// One new address is enough: the others hear of each other there.
func TestAllMembersMoveToOneKnownAddress(t *testing.T) {
	changesAddresses(t)
	testrun.Slow(t)
	t.Parallel()
	m := newMoving(t, "certificates", "a", "b", "c")
	m.startAll()
	m.voters(3)
	for _, name := range m.names {
		m.stop(name)
	}
	for _, name := range m.names {
		m.move(name)
	}
	m.joinAt([]string{m.addrs["b"]})
	m.startAll()
	for _, name := range m.names {
		m.addressKnown(name, m.addrs[name])
	}
}

// A moved member whose certificate does not have its name is refused with a hint. It rejoins with a
// join token or with a certificate that has its name.
func TestMovedMemberWithoutItsName(t *testing.T) {
	changesAddresses(t)
	testrun.Slow(t)
	t.Parallel()
	for _, way := range []string{"token", "certificate"} {
		t.Run(way, func(t *testing.T) {
			t.Parallel()
			m := newMoving(t, "certificates", "a", "b", "c")
			tokens := &keyed{fleet: m.fleet, tokens: map[string]string{}, given: map[string]string{}, asked: map[string]int{}}
			m.tweak = func(c *Config) {
				c.TLS = m.files(c.NodeID)
				tokens.takeTokens(c)
			}
			m.startAll()
			m.voters(3)
			gone := m.followers()[0]
			m.stop(gone)
			m.move(gone)
			host, _, err := net.SplitHostPort(m.addrs[gone])
			require.NoError(t, err)
			right, err := os.ReadFile(m.files(gone).Cert)
			require.NoError(t, err)
			key, err := os.ReadFile(m.files(gone).Key)
			require.NoError(t, err)
			_, _, err = certfiles.IssueCertificate(m.certs, "web", []string{host}, time.Hour)
			require.NoError(t, err)
			require.NoError(t, os.Rename(m.files("web").Cert, m.files(gone).Cert))
			require.NoError(t, os.Rename(m.files("web").Key, m.files(gone).Key))
			m.start(gone)
			m.waiting(gone, "'dapple tls node "+gone+"', or a join token from 'dapple join-token'")
			require.ErrorContains(t, m.nodes[gone].Ready(t.Context()), "not accepted at "+m.addrs[gone])
			if way == "token" {
				tokens.give(gone, "one")
			} else {
				require.NoError(t, os.WriteFile(m.files(gone).Key, key, 0o600))
				require.NoError(t, os.WriteFile(m.files(gone).Cert, right, 0o600))
			}
			m.ready(gone)
			m.addressKnown(gone, m.addrs[gone])
			m.add(gone, "x")
		})
	}
}

// The certificate of a host that a member has left, and that of another member, open nothing in its name,
// even with its server id.
func TestCertificateOfAnotherHost(t *testing.T) {
	changesAddresses(t)
	testrun.Slow(t)
	t.Parallel()
	simulate(t, checkCertificateOfAnotherHost)
}

func checkCertificateOfAnotherHost(t *testing.T) {
	m := newMoving(t, "certificates", "a", "b", "c")
	m.wide = &wideNetwork{roundTrip: time.Millisecond}
	m.startAll()
	m.voters(3)
	moved, other := m.followers()[0], m.followers()[1]
	left := m.addrs[moved]
	old := &transport.TLSFiles{Cert: filepath.Join(m.certs, "old.pem"), Key: filepath.Join(m.certs, "old-key.pem"), CA: m.files(moved).CA}
	m.stop(moved)
	require.NoError(t, os.Rename(m.files(moved).Cert, old.Cert))
	require.NoError(t, os.Rename(m.files(moved).Key, old.Key))
	m.move(moved)
	m.start(moved)
	m.ready(moved)
	m.addressKnown(moved, m.addrs[moved])

	as, id := m.nodes[moved].core.ServerID(), m.nodes[moved].core.Identity().ClusterID()
	for holder, files := range map[string]*transport.TLSFiles{"the host that it left": old, "another member": m.files(other)} {
		tr := m.attach(transport.Config{Name: as, TLS: files}, id)
		m.keepsOut(tr, as)
		for _, at := range m.names {
			code, body := m.joinAs(tr, at, join.Request{Name: moved, ServerID: as, Address: m.addrs[other], HasState: true, Run: "another"})
			require.Equal(t, command.CodeAccessDenied, code, "%s at %s: %s", holder, at, body)
			m.saysNothing(body)
		}
	}
	// The old host may say that the member is back there, which is not so as long as it runs.
	tr := m.attach(transport.Config{Name: as, TLS: old}, id)
	_, body := m.joinAs(tr, other, join.Request{Name: moved, ServerID: as, Address: left, HasState: true, Run: "another"})
	require.Contains(t, body, `"duplicate":true`)
	m.addressKnown(moved, m.addrs[moved])
	// Nor does that host act as the member while the member leads.
	m.mustChange(other, members.Lead, moved)
	require.Equal(t, moved, m.leader())
	m.keepsOut(tr, as)
}

// A member that moves with an older copy of its folder is found out before it takes part.
func TestOlderCopyThatMoves(t *testing.T) {
	changesAddresses(t)
	testrun.Slow(t)
	t.Parallel()
	everySecurity(t, func(t *testing.T, security string) {
		m := newMoving(t, security, "a", "b", "c")
		secure := m.tweak
		m.tweak = func(c *Config) {
			if secure != nil {
				secure(c)
			}
			c.RecallTime = patience // a node that gets no response in time starts without the check
		}
		m.startAll()
		m.voters(3)
		name := m.followers()[0]
		m.stop(name)
		older := m.backup(name)
		m.start(name)
		m.ready(name)
		m.known(name, m.add(name, "x").Index)
		before := m.nodes[name].core.ServerID()
		m.stop(name)
		m.move(name)
		m.dirs[name] = older
		m.start(name)
		eventually(t, func() bool { return m.nodes[name].core.ServerID() != before }, "the old copy still runs as the same server")
		if security != "nothing" {
			m.waiting(name, "join token")
		}
	})
}

// A member that moves with the certificate of its old host says so, instead of blaming the others.
func TestMoveWithTheOldCertificate(t *testing.T) {
	changesAddresses(t)
	t.Parallel()
	m := newMoving(t, "certificates", "a", "b", "c")
	m.startAll()
	m.voters(3)
	name := m.followers()[0]
	m.stop(name)
	m.place(name)
	n := m.start(name)
	eventually(t, func() bool {
		return strings.Contains(fmt.Sprint(n.Ready(t.Context())), "certificate is not valid for the host")
	}, "it names another cause")
}

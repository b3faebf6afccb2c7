package system

import (
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
)

// lan is a cluster whose nodes run on separate hosts: network namespaces, joined by a bridge in
// another namespace. The test's host is connected as well, so clients still reach every node after
// the nodes are cut off from each other.
type lan struct {
	*cluster
	root *client
}

// lans counts those of this process.
var lans atomic.Int32

// newLAN starts n nodes on hosts of their own. It needs root, iproute2 and nftables.
func newLAN(t *testing.T, n int, extra ...string) *lan {
	t.Helper()
	l := newHosts(t, n, append([]string{"--cluster-insecure"}, extra...)...)
	l.begin()
	return l
}

// newHosts is newLAN, but starts no node.
func newHosts(t *testing.T, n int, extra ...string) *lan {
	t.Helper()
	onlyLong(t)
	number := int(lans.Add(1))
	id := fmt.Sprintf("dapple-%d-%d", os.Getpid(), number)
	c := newCluster(t, n, extra...)
	hub := id + "-hub"
	addHost(t, hub)
	command(t, "ip", "-n", hub, "link", "add", "lan", "type", "bridge")
	command(t, "ip", "-n", hub, "link", "set", "lan", "up")
	plug := func(port, link string, at ...string) {
		t.Helper()
		command(t, "ip", append(at, "link", "add", link, "type", "veth", "peer", "name", port, "netns", hub)...)
		command(t, "ip", "-n", hub, "link", "set", port, "master", "lan", "up")
	}
	own := fmt.Sprintf("dt%d-%d", os.Getpid()%1_000_000, number)
	plug("test", own)
	command(t, "ip", "link", "set", own, "up")
	prefix := claimSubnet(t, own, number)
	command(t, "ip", "address", "add", prefix+"254/24", "dev", own, "noprefixroute")
	var join []string
	for i, p := range c.nodes {
		p.host = fmt.Sprintf("%s-%s", id, p.name)
		addHost(t, p.host)
		plug(p.name, "eth0", "-n", p.host)
		address := fmt.Sprintf("%s%d", prefix, i+1)
		command(t, "ip", "-n", p.host, "address", "add", address+"/24", "dev", "eth0")
		command(t, "ip", "-n", p.host, "link", "set", "eth0", "up")
		command(t, "ip", "-n", p.host, "link", "set", "lo", "up")
		p.http, p.cluster = address+":8080", address+":7080"
		join = append(join, p.cluster)
	}
	for _, p := range c.nodes {
		p.join = join
	}
	return &lan{cluster: c}
}

// claimSubnet routes a free subnet to a link of the test's host, and returns the prefix of its addresses. The kernel
// refuses a second route to a subnet, so no other run gets the packets, nor the links that a killed run has left.
func claimSubnet(t *testing.T, link string, number int) (prefix string) {
	t.Helper()
	for third := range 256 {
		prefix = fmt.Sprintf("10.%d.%d.", 200+number%50, third)
		out, err := exec.Command("ip", "route", "add", prefix+"0/24", "dev", link).CombinedOutput()
		if err == nil {
			return prefix
		}
		require.Contains(t, string(out), "File exists", "ip route add: %v", err)
	}
	require.FailNow(t, "no subnet is free: delete the namespaces dapple-* that 'ip netns' lists")
	return ""
}

// begin starts the nodes, and waits until all of them vote.
func (l *lan) begin() {
	l.t.Helper()
	l.start()
	l.root = login(l.t, l.nodes[0])
	l.waitVoters(l.root, len(l.nodes))
}

// addHost makes a network namespace until the test ends.
func addHost(t *testing.T, name string) {
	t.Helper()
	command(t, "ip", "netns", "add", name)
	t.Cleanup(func() { _ = exec.Command("ip", "netns", "delete", name).Run() })
}

func command(t *testing.T, name string, args ...string) {
	t.Helper()
	out, err := exec.Command(name, args...).CombinedOutput()
	require.NoError(t, err, "%s %s: %s", name, strings.Join(args, " "), out)
}

// rule drops packets on the way to a node: from one peer, or from all.
func (l *lan) rule(at *process, text string) {
	l.t.Helper()
	table := filepath.Join(l.t.TempDir(), "rules")
	rules := "add table inet cut\nadd chain inet cut arriving { type filter hook input priority 0; }\nadd rule inet cut arriving " + text + "\n"
	require.NoError(l.t, os.WriteFile(table, []byte(rules), 0o600))
	command(l.t, "ip", "netns", "exec", at.host, "nft", "-f", table)
}

// deafen keeps what one node sends from reaching another.
func (l *lan) deafen(at, from *process) {
	l.t.Helper()
	address, _, err := net.SplitHostPort(from.cluster)
	require.NoError(l.t, err)
	l.rule(at, "ip saddr "+address+" drop")
}

// heal removes all rules.
func (l *lan) heal() {
	l.t.Helper()
	for _, p := range l.nodes {
		_ = exec.Command("ip", "netns", "exec", p.host, "nft", "delete", "table", "inet", "cut").Run() // where there is one
	}
}

// delayedPort passes connections on to an address, each byte later by a time in each direction. It
// returns its own address.
func delayedPort(t *testing.T, to string, delay time.Duration) string {
	t.Helper()
	listener, err := net.Listen("tcp", testcluster.FreeAddress(t))
	require.NoError(t, err)
	t.Cleanup(func() { _ = listener.Close() })
	go func() {
		for {
			near, err := listener.Accept()
			if err != nil {
				return
			}
			far, err := net.Dial("tcp", to)
			if err != nil {
				_ = near.Close()
				continue
			}
			go passLater(near, far, delay)
			go passLater(far, near, delay)
		}
	}()
	return listener.Addr().String()
}

// passLater copies a stream until it ends, then closes both connections.
func passLater(from, to net.Conn, delay time.Duration) {
	type part struct {
		bytes []byte
		due   time.Time
	}
	parts := make(chan part, 1<<12)
	go func() {
		defer from.Close()
		defer to.Close()
		for p := range parts {
			<-time.After(time.Until(p.due))
			if _, err := to.Write(p.bytes); err != nil {
				_, _ = io.Copy(io.Discard, from) // which ends the reader
			}
		}
	}()
	defer close(parts)
	for {
		b := make([]byte, 32<<10)
		n, err := from.Read(b)
		if n > 0 {
			parts <- part{b[:n], time.Now().Add(delay)}
		}
		if err != nil {
			return
		}
	}
}

package hosts

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"runtime"
	"sync/atomic"
	"testing"

	"golang.org/x/sys/unix"
)

// network joins the hosts by a bridge, in a namespace from which the test's clients connect too. It has no link to the machine.
type network struct {
	t   *testing.T
	hub string
}

// networks counts those of this process.
var networks atomic.Int32

func newNetwork(t *testing.T) network {
	t.Helper()
	n := network{t: t, hub: fmt.Sprintf("dapple-hosts-%d-%d", os.Getpid(), networks.Add(1))}
	n.addNamespace(n.hub)
	command(t, "ip", "-n", n.hub, "link", "add", "lan", "up", "type", "bridge")
	command(t, "ip", "-n", n.hub, "address", "add", "192.0.2.254/24", "dev", "lan")
	return n
}

func (n network) addNamespace(name string) {
	command(n.t, "ip", "netns", "add", name)
	n.t.Cleanup(func() { command(n.t, "ip", "netns", "delete", name) })
	command(n.t, "ip", "-n", name, "link", "set", "lo", "up")
}

// plug connects a new namespace with an address, and returns the namespace's name.
func (n network) plug(host, address string) string {
	namespace := n.hub + "-" + host
	n.addNamespace(namespace)
	command(n.t, "ip", "-n", namespace, "link", "add", "eth0", "type", "veth", "peer", "name", host, "netns", n.hub)
	command(n.t, "ip", "-n", n.hub, "link", "set", host, "master", "lan", "up")
	command(n.t, "ip", "-n", namespace, "address", "add", address+"/24", "dev", "eth0")
	command(n.t, "ip", "-n", namespace, "link", "set", "eth0", "up")
	return namespace
}

// dial connects from the hub to an IP address and port.
func (n network) dial(ctx context.Context, protocol, address string) (conn net.Conn, err error) {
	runtime.LockOSThread()
	own, err := os.Open("/proc/thread-self/ns/net")
	if err != nil {
		return nil, err
	}
	defer own.Close()
	hub, err := os.Open("/run/netns/" + n.hub)
	if err != nil {
		return nil, err
	}
	defer hub.Close()

	if err = unix.Setns(int(hub.Fd()), unix.CLONE_NEWNET); err != nil {
		return nil, err
	}
	conn, dialErr := new(net.Dialer).DialContext(ctx, protocol, address)

	// A thread that stays locked ends with its goroutine, so no other code runs in the wrong namespace.
	if err = unix.Setns(int(own.Fd()), unix.CLONE_NEWNET); err != nil {
		return nil, errors.Join(dialErr, err)
	}
	runtime.UnlockOSThread()
	return conn, dialErr
}

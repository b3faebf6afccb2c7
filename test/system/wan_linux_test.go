package system

import (
	"fmt"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

// wan is a cluster over several sites, with a cluster key and default timeouts. Clients reach the
// nodes over a lan. The nodes reach each other through tunnels whose IP packets the test delays, so
// handshakes and TCP's congestion control feel the distance too.
type wan struct {
	*lan
	siteOf     []int // by node
	roundTrips [][]time.Duration
	lost       atomic.Int32 // the site that is cut off from the others, or -1
}

// newWAN starts a node for each element of siteOf. roundTrips are by site and site.
func newWAN(t *testing.T, siteOf []int, roundTrips [][]time.Duration, extra ...string) *wan {
	t.Helper()
	onlyLong(t)
	if _, err := os.Stat("/dev/net/tun"); err != nil {
		t.Skipf("SKIP: this system has no tunnels: %v", err)
	}
	key := filepath.Join(t.TempDir(), "cluster-key")
	w := &wan{lan: newHosts(t, len(siteOf), append(extra, "--cluster-key-file", key)...), siteOf: siteOf, roundTrips: roundTrips}
	require.NoError(t, os.WriteFile(key, dapple(t, "cluster-key"), 0o600))
	w.lost.Store(-1)
	var tunnels []*os.File
	var join []string
	for i, p := range w.nodes {
		address := fmt.Sprintf("10.199.0.%d", i+1)
		tunnels = append(tunnels, openTunnel(t, p.host, address+"/24"))
		p.cluster = address + ":7080"
		join = append(join, p.cluster)
	}
	for i, p := range w.nodes {
		p.join = join
		go w.route(i, tunnels)
	}
	w.begin()
	return w
}

// openTunnel gives a host a network device, and returns the file from which its packets are read.
func openTunnel(t *testing.T, host, address string) *os.File {
	t.Helper()
	fd, err := unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_CLOEXEC|unix.O_NONBLOCK, 0)
	require.NoError(t, err)
	device, err := unix.NewIfreq(fmt.Sprintf("dw%d-%d", os.Getpid()%1_000_000, fd))
	require.NoError(t, err)
	device.SetUint16(unix.IFF_TUN | unix.IFF_NO_PI)
	require.NoError(t, unix.IoctlIfreq(fd, unix.TUNSETIFF, device))
	tunnel := os.NewFile(uintptr(fd), device.Name())
	t.Cleanup(func() { _ = tunnel.Close() })
	command(t, "ip", "link", "set", device.Name(), "netns", host)
	command(t, "ip", "-n", host, "address", "add", address, "dev", device.Name())
	command(t, "ip", "-n", host, "link", "set", device.Name(), "mtu", "9000", "txqueuelen", "10000", "up")
	return tunnel
}

// route delivers the packets of one node until its tunnel is closed.
func (w *wan) route(from int, tunnels []*os.File) {
	type packet struct {
		bytes []byte
		due   time.Time
	}
	links := make([]chan packet, len(tunnels))
	for to := range links {
		links[to] = make(chan packet, 1<<14)
		defer close(links[to])
		go func() {
			for p := range links[to] {
				<-time.After(time.Until(p.due))
				_, _ = tunnels[to].Write(p.bytes)
			}
		}()
	}
	const version4, lastByteOfDestination = 4, 19
	for buffer := make([]byte, 1<<16); ; {
		n, err := tunnels[from].Read(buffer)
		if err != nil {
			return
		}
		to := int(buffer[lastByteOfDestination]) - 1
		if buffer[0]>>4 != version4 || to < 0 || to >= len(links) {
			continue
		}
		a, b, lost := w.siteOf[from], w.siteOf[to], int(w.lost.Load())
		if a == b || a != lost && b != lost {
			links[to] <- packet{append([]byte(nil), buffer[:n]...), time.Now().Add(w.roundTrips[a][b] / 2)}
		}
	}
}

// outside returns the nodes of all other sites.
func (w *wan) outside(site int) (nodes []*process) {
	for i, p := range w.nodes {
		if w.siteOf[i] != site {
			nodes = append(nodes, p)
		}
	}
	return nodes
}

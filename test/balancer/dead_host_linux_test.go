package balancer

import (
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/dapple-catalogue/dapple/test/kit/testbalancer"
	"github.com/dapple-catalogue/dapple/test/kit/testcert"
)

// mortalHost is a listener whose sockets can drop all arriving packets, as if their host had died.
type mortalHost struct {
	*net.TCPListener
	accepted sync.Map // has the connections as keys
}

func listenMortal(t *testing.T) *mortalHost {
	t.Helper()
	var config net.ListenConfig
	config.SetMultipathTCP(false) // such a socket takes no filter
	listener, err := config.Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	return &mortalHost{TCPListener: listener.(*net.TCPListener)}
}

func (h *mortalHost) Accept() (net.Conn, error) {
	conn, err := h.TCPListener.Accept()
	if err == nil {
		h.accepted.Store(conn, true)
	}
	return conn, err
}

func (h *mortalHost) die(t *testing.T) {
	dropPackets(t, h.TCPListener)
	for conn := range h.accepted.Range {
		dropPackets(t, conn.(*net.TCPConn))
	}
}

// dropPackets gives a socket a filter that accepts nothing. Unlike a firewall, that needs no privileges.
func dropPackets(t *testing.T, socket syscall.Conn) {
	raw, err := socket.SyscallConn()
	assert.NoError(t, err)

	nothing := unix.SockFprog{Len: 1, Filter: &unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K}}
	_ = raw.Control(func(fd uintptr) { // fails if the connection is closed
		assert.NoError(t, unix.SetsockoptSockFprog(int(fd), unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &nothing))
	})
}

// startMortal starts HAProxy before three stubs, which call serve for each write. HAProxy's timeout for responses
// is raised beyond the client's, so a write succeeds only if HAProxy notices the death of its host in another way.
func startMortal(t *testing.T, serve func(*mortalHost, *http.Request)) caller {
	t.Helper()
	var nodes testbalancer.Nodes
	for _, files := range threeCertificates(t) {
		host := listenMortal(t)
		server := newStub(t, files, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			if r.Method == http.MethodPost {
				serve(host, r)
			}
		}))
		require.NoError(t, server.Listener.Close())
		server.Listener = host
		server.StartTLS()

		// HAProxy treats tcp-ut differently for names, which the manual has, and for IP addresses.
		named := strings.Replace(host.Addr().String(), "127.0.0.1", "localhost", 1)
		nodes.Addresses, nodes.CA = append(nodes.Addresses, named), files.CA
	}

	files := testcert.Loopback(t)
	url := testbalancer.Start(t, "haproxy", nodes, files, func(text string) string {
		require.Contains(t, text, "timeout server 40s")
		return strings.Replace(text, "timeout server 40s", "timeout server 1h", 1)
	})
	return caller{url, "", trusting(t, files)}
}

// The host has acknowledged the write's packets, so only TCP's keepalive notices its death.
func TestHostDiesWithAWrite(t *testing.T) {
	testbalancer.Need(t)
	t.Parallel()
	var hasDied atomic.Bool
	keys := make(chan string, 10)
	c := startMortal(t, func(host *mortalHost, r *http.Request) {
		keys <- r.Header.Get("Idempotency-Key")
		if hasDied.CompareAndSwap(false, true) {
			host.die(t)
			<-t.Context().Done()
		}
	})

	c.want(t, 200, "POST /rses/DISK", "{}")

	require.Len(t, keys, 2)
	first := <-keys
	require.NotEmpty(t, first)
	require.Equal(t, first, <-keys, "the key lets the cluster apply the write only once")
}

// HAProxy sends a write on a kept-alive connection, and nobody acknowledges its packets.
func TestHostDiesBetweenWrites(t *testing.T) {
	testbalancer.Need(t)
	t.Parallel()
	var latest atomic.Pointer[mortalHost]
	c := startMortal(t, func(host *mortalHost, _ *http.Request) { latest.Store(host) })
	writeAtEachNode := func() {
		for range 3 {
			c.want(t, 200, "POST /rses/DISK", "{}")
		}
	}

	writeAtEachNode()
	latest.Load().die(t)
	writeAtEachNode()
}

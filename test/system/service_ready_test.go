package system

import (
	"io/fs"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// setEnvironment makes a node start with variables, each as NAME=value.
func (p *process) setEnvironment(variables ...string) {
	p.t.Helper()
	binary, err := buildBinary()
	require.NoError(p.t, err)
	p.program = filepath.Join(p.t.TempDir(), "dapple")
	script := "#!/bin/sh\nexec env DAPPLE_STOP_DELAY=0 " + strings.Join(variables, " ") + " " + binary + ` "$@"` + "\n"
	require.NoError(p.t, os.WriteFile(p.program, []byte(script), 0o700))
}

// systemd learns why a node waits, and that it is ready only when it is. The node runs with the
// default watermark, so the test also measures the folder of an empty node.
func TestServiceReportsReadiness(t *testing.T) {
	t.Parallel()
	unit, err := os.ReadFile("../../deploy/systemd/dapple.service")
	require.NoError(t, err)
	require.Contains(t, string(unit), "\nType=notify\nTimeoutStartSec=infinity\n")
	c := newCluster(t, 2)
	socket := filepath.Join(t.TempDir(), "s")
	systemd, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: socket})
	require.NoError(t, err)
	defer systemd.Close()
	require.NoError(t, systemd.SetDeadline(time.Now().Add(patience)))
	next := func() string {
		message := make([]byte, 4096)
		n, err := systemd.Read(message)
		require.NoError(t, err)
		return string(message[:n])
	}
	p := c.nodes[0]
	p.setEnvironment("NOTIFY_SOCKET="+socket, "DAPPLE_MIN_FREE_DISK=auto")
	p.start()
	for state := ""; !strings.HasPrefix(state, "STATUS=forming: 1 of 2"); state = next() {
		require.NotContains(t, state, "READY")
	}
	c.nodes[1].start()
	for state := ""; !strings.HasPrefix(state, "READY=1\n"); {
		state = next()
	}
	c.waitReady(p)

	p.terminate()
	var size int64
	require.NoError(t, filepath.Walk(p.dir, func(_ string, info fs.FileInfo, err error) error {
		if err == nil {
			size += info.Size()
		}
		return err
	}))
	t.Logf("an empty node takes %d bytes", size)
	require.LessOrEqual(t, size, int64(200e6))
}

// As on Kubernetes, all nodes get DAPPLE_JOIN_TOKEN from one secret when they start.
func TestJoinTokenInASharedSecret(t *testing.T) {
	t.Parallel()
	key := filepath.Join(t.TempDir(), "key")
	c := newCluster(t, 3, "--cluster-key-file", key)
	require.NoError(t, os.WriteFile(key, dapple(t, "cluster-key"), 0o600))
	lost, other := c.nodes[0], c.nodes[1]
	lost.setEnvironment("DAPPLE_JOIN_TOKEN=")
	c.start()
	root := login(t, other)
	root.prepare(t, "kept", "KEPT")
	waitWriting(t, root, 3)
	root.must(t, http.MethodPost, "/replicas", registration("KEPT", "kept", "before"), http.StatusCreated)
	secret := "DAPPLE_JOIN_TOKEN=" + strings.TrimSpace(string(dapple(t, "join-token", "--url", other.url(), "--user", rootUser)))

	lost.terminate()
	lost.wipe()
	lost.setEnvironment(secret)
	lost.start()
	c.waitReady(lost)
	require.Len(t, root.at(lost).existing(t, "kept", []string{"before"}), 1)

	other.terminate() // the used token does not keep a member out
	other.setEnvironment(secret)
	other.start()
	c.waitReady(c.nodes...)
}

package volumes

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testcert"
	"github.com/dapple-catalogue/dapple/test/kit/testdisk"
	"github.com/dapple-catalogue/dapple/test/kit/testnode"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// duringHang ends well before Linux lifts a lease.
func duringHang(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), 35*time.Second)
	t.Cleanup(cancel)
	return ctx
}

func TestClusterWorksWhileTheLeadersCertificateHangs(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	c, authority := newCluster(t, 3, "--heartbeat-timeout", "2s"), testcert.NewAuthority(t) // a busy machine must not cause an election
	var certificates []testcert.Files
	for _, m := range c.Members {
		files := authority.Issue(t, authority, "127.0.0.1")
		certificates = append(certificates, files)
		m.Flags = append(m.Flags, "--cluster-tls-cert", files.Cert, "--cluster-tls-key", files.Key, "--cluster-tls-ca", files.CA)
	}
	require.NoError(t, c.Start(patient(t)))
	token := logIn(t, c.Members[0])
	leader, err := testnode.AwaitLeader(patient(t), token, c.URLs())
	require.NoError(t, err)

	testdisk.BlockOpens(t, certificates[leader].Cert).AwaitBlocked(t)
	ctx := duringHang(t)

	for i, m := range c.Members {
		status, err := send(ctx, m, token, http.MethodGet, "/cluster/status", "")
		require.NoError(t, err)
		assert.NotContains(t, status, "no_leader")

		metrics, err := send(ctx, m, token, http.MethodGet, "/metrics", "")
		require.NoError(t, err)
		assert.Regexp(t, `dapple_certificate_expiry_timestamp_seconds\{use="cluster"\} [1-9]`, metrics)

		_, err = send(ctx, m, token, http.MethodPost, fmt.Sprint("/rses/AT", i), "{}")
		require.NoError(t, err)
	}

	// A follower that restarts needs new connections to the leader.
	follower := c.Members[(leader+1)%3]
	require.NoError(t, follower.Stop(syscall.SIGTERM))
	require.NoError(t, c.Start(ctx))
	_, err = send(ctx, follower, token, http.MethodPost, "/rses/RESTARTED", "{}")
	require.NoError(t, err)
}

func TestNodeReportsAndStopsWhileItsClusterKeyHangs(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	key := filepath.Join(t.TempDir(), "key")
	require.NoError(t, os.WriteFile(key, []byte(strings.Repeat("k", 32)), 0o600))
	c := newCluster(t, 1, "--cluster-key-file", key)
	require.NoError(t, c.Start(patient(t)))

	m := c.Members[0]
	token := logIn(t, m)
	testdisk.BlockOpens(t, key).AwaitBlocked(t)

	archive, err := send(duringHang(t), m, token, http.MethodGet, "/cluster/debug", "")
	require.NoError(t, err)
	list := exec.Command("tar", "-tz")
	list.Stdin = strings.NewReader(archive)
	names, err := list.Output()
	require.NoError(t, err)
	assert.Contains(t, string(names), "status.json")

	require.NoError(t, m.Running.Process.Signal(syscall.SIGTERM))

	code, said := awaitExit(t, m)
	require.Zero(t, code, said)
}

package node_test

import (
	"net"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cluster/nodefile"
	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/kit/testcert"
)

// A node that cannot run with its settings says which one is wrong, and that starting it again does not help.
func TestWrongSettings(t *testing.T) {
	files, missing := testcert.Loopback(t), filepath.Join(t.TempDir(), "missing")
	clients := filepath.Join(t.TempDir(), "idpsecrets.json")
	require.NoError(t, os.WriteFile(clients, []byte(`{"lab": {"issuer": "https://issuer.test", "client_id": "catalogue"}}`), 0o600))
	for want, change := range map[string]func(*node.Config){
		"--cluster-tls-key": func(c *node.Config) { c.TLSCert, c.TLSCA = files.Cert, files.CA },
		`"[" is not a pattern`: func(c *node.Config) {
			c.TLSCert, c.TLSKey, c.TLSCA, c.TLSNames = files.Cert, files.Key, files.CA, []string{"["}
		},
		"needs a URL and an audience": func(c *node.Config) { c.Auth.OIDC = map[string]string{"https://issuer.test": ""} },
		"redirect_uris":               func(c *node.Config) { c.Auth.OIDCClients = clients },
		"not both":                    func(c *node.Config) { c.TLSCert, c.ClusterKeyFile = files.Cert, missing },
		"archive needs backup":        func(c *node.Config) { c.Backups.Archive = true },
		"names no bucket":             func(c *node.Config) { c.Backups.To = "s3://" },
	} {
		t.Run(want, func(t *testing.T) {
			c := node.Config{NodeID: "n", DataDir: t.TempDir(), HTTPAddr: "127.0.0.1:0", ClusterAddr: "127.0.0.1:0", ClusterAdvertise: "127.0.0.1:1"}
			change(&c)
			_, err := node.Start(t.Context(), c)
			require.ErrorIs(t, err, node.ErrSettings)
			require.ErrorContains(t, err, want)
		})
	}
}

// A key or certificate may be about to be replaced, so it is worth to start the node again.
func TestFilesThatCannotBeUsedYet(t *testing.T) {
	files, other, missing := testcert.Loopback(t), testcert.Loopback(t), filepath.Join(t.TempDir(), "missing")
	for want, change := range map[string]func(*node.Config){
		missing + ": no such":        func(c *node.Config) { c.ClusterKeyFile = missing },
		missing + ".pem":             func(c *node.Config) { c.TLSCert, c.TLSKey, c.TLSCA = missing+".pem", files.Key, files.CA },
		"private key does not match": func(c *node.Config) { c.TLSCert, c.TLSKey, c.TLSCA = files.Cert, other.Key, files.CA },
	} {
		t.Run(want, func(t *testing.T) {
			c := node.Config{NodeID: "n", DataDir: t.TempDir(), HTTPAddr: "127.0.0.1:0", ClusterAddr: "127.0.0.1:0", ClusterAdvertise: "127.0.0.1:1"}
			change(&c)
			_, err := node.Start(t.Context(), c)
			require.ErrorContains(t, err, want)
			require.NotErrorIs(t, err, node.ErrSettings)
		})
	}
}

// A node that cannot form a cluster, because root has no identity, has a wrong setting too.
func TestNoFirstPassword(t *testing.T) {
	n, err := node.Start(t.Context(), node.Config{NodeID: "n", DataDir: t.TempDir(), HTTPAddr: "127.0.0.1:0", ClusterAddr: "127.0.0.1:0", ClusterAdvertise: "127.0.0.1:1"})
	require.NoError(t, err)
	<-n.Done()
	require.ErrorIs(t, n.Err(), node.ErrSettings)
	require.NoError(t, n.Close(t.Context()))
}

// A node that cannot start must not form or join a cluster first: it would stay behind as a member that never responds.
func TestFailedStartJoinsNoCluster(t *testing.T) {
	t.Parallel()
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer func() { require.NoError(t, taken.Close()) }()
	for name, change := range map[string]func(*node.Config){
		"http":  func(c *node.Config) { c.HTTPAddr = taken.Addr().String() },
		"admin": func(c *node.Config) { c.AdminAddr = taken.Addr().String() },
		"debug": func(c *node.Config) { c.DebugAddr = taken.Addr().String() },
	} {
		c := node.Config{NodeID: "n", DataDir: t.TempDir(), HTTPAddr: "127.0.0.1:0", ClusterAddr: "127.0.0.1:0", ClusterAdvertise: "127.0.0.1:1"}
		c.RootUser, c.RootPassword, c.RootPasswordHash = "root", "a long password", "unused"
		change(&c)
		_, err := node.Start(t.Context(), c)
		require.ErrorIs(t, err, syscall.EADDRINUSE, name)
		identity, err := nodefile.LoadIdentity(c.DataDir)
		require.NoError(t, err)
		require.Empty(t, identity.Cluster, name)
	}
}

package balancer

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/testkit/testnode"
	"github.com/dapple-catalogue/dapple/internal/testkit/testrun"
)

// patience bounds the wait for what must happen.
const patience = 2 * time.Minute

// startNodes starts a cluster that trusts proxies on this host, with further flags.
func startNodes(t *testing.T, size int, flags ...string) *testnode.Cluster {
	t.Helper()
	binary, err := testrun.Program(t.TempDir())
	require.NoError(t, err)
	c, err := testnode.NewCluster(binary, t.TempDir(), size, append(flags, "--trusted-proxy", "127.0.0.1")...)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, c.Close()) })
	require.NoError(t, c.Start(patient(t)))
	return c
}

// patient returns a context for a wait for what must happen.
func patient(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	t.Cleanup(cancel)
	return ctx
}

// addressesOf returns the nodes' addresses for clients, as host:port.
func addressesOf(c *testnode.Cluster) (addresses []string) {
	for _, m := range c.Members {
		addresses = append(addresses, m.HTTP)
	}
	return addresses
}

// rootOf returns root's client of the first node.
func rootOf(t *testing.T, c *testnode.Cluster) *client.Client {
	t.Helper()
	root, err := client.New(client.Config{URLs: c.URLs()[:1], User: testnode.User, Password: testnode.Password, Account: "root"})
	require.NoError(t, err)
	t.Cleanup(root.Close)
	return root
}

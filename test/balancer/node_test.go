package balancer

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testbalancer"
	"github.com/dapple-catalogue/dapple/test/kit/testcert"
	"github.com/dapple-catalogue/dapple/test/kit/testnode"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// patience bounds the wait for what must happen.
const patience = 2 * time.Minute

// cluster is a set of real nodes that serve HTTPS.
type cluster struct {
	*testnode.Cluster
	ca  string       // the file with their authority
	web *http.Client // trusts that authority
}

// startNodes starts a cluster that trusts proxies on this host, with a node for each certificate, and further flags.
func startNodes(t *testing.T, certificates []testcert.Files, flags ...string) cluster {
	t.Helper()
	binary, err := testrun.Program(t.TempDir())
	require.NoError(t, err)
	nodes, err := testnode.NewCluster(binary, t.TempDir(), len(certificates), append(flags, "--trusted-proxy", "127.0.0.1")...)
	require.NoError(t, err)
	nodes.CloseAfter(t)

	c := cluster{nodes, certificates[0].CA, trusting(t, certificates[0])}
	for i, m := range c.Members {
		m.ServeHTTPS(certificates[i].Cert, certificates[i].Key, c.web)
	}
	require.NoError(t, c.Start(patient(t)))
	return c
}

// threeCertificates returns those of the manual's nodes.
func threeCertificates(t *testing.T) []testcert.Files {
	t.Helper()
	return testbalancer.Certificates(t, "n1", "n2", "n3")
}

// trusting returns a client without cookies or retries that trusts the authority of a certificate.
func trusting(t *testing.T, files testcert.Files) *http.Client {
	t.Helper()
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: files.Pool(t)}}
	t.Cleanup(transport.CloseIdleConnections)
	return &http.Client{Transport: transport, Timeout: 3 * time.Minute}
}

// patient returns a context for a wait for what must happen.
func patient(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	t.Cleanup(cancel)
	return ctx
}

// backends returns what a balancer must know of the nodes.
func (c cluster) backends() testbalancer.Nodes {
	nodes := testbalancer.Nodes{CA: c.ca}
	for _, m := range c.Members {
		nodes.Addresses = append(nodes.Addresses, m.HTTP)
	}
	return nodes
}

// awaitLeader returns the index of the node that says that it leads. token must be an admin's.
func (c cluster) awaitLeader(t *testing.T, token string) (leader int) {
	t.Helper()
	leads := func(url string) bool {
		_, answer, _ := caller{url, token, c.web}.try(http.MethodGet, "/cluster/status", "")
		var status struct{ Role string }
		return json.Unmarshal([]byte(answer), &status) == nil && status.Role == "leader"
	}
	require.Eventually(t, func() bool {
		leader = slices.IndexFunc(c.URLs(), leads)
		return leader >= 0
	}, patience, 20*time.Millisecond)
	return leader
}

// rootOf returns root's client of the first node.
func rootOf(t *testing.T, c cluster) *client.Client {
	t.Helper()
	root, err := client.New(client.Config{
		URLs: c.URLs()[:1], User: testnode.User, Password: testnode.Password, Account: "root", Transport: c.web.Transport,
	})
	require.NoError(t, err)
	t.Cleanup(root.Close)
	return root
}

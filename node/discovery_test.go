package node_test

import (
	"encoding/json"
	"net"
	"net/http"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testdns"
)

// Three nodes with the same settings and the same port find each other through one name, as the pods
// behind a headless service of Kubernetes do.
func TestNodesBehindOneName(t *testing.T) {
	t.Parallel()
	dns := testdns.Start(t)
	ips, port := []string{"127.0.0.1", "127.0.0.2", "127.0.0.3"}, "0"
	listeners := map[string]net.Listener{}
	for i, ip := range ips {
		l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", net.JoinHostPort(ip, port))
		if err != nil && i > 0 {
			require.NoError(t, listeners["node1"].Close())
			t.Skip("this system has one loopback address: ", err)
		}
		require.NoError(t, err)
		_, port, err = net.SplitHostPort(l.Addr().String())
		require.NoError(t, err)
		name := "node" + strconv.Itoa(i+1)
		listeners[name] = l
		dns.SetHost(name+".test", ip)
	}
	dns.SetHost("nodes.test", ips...)

	cluster := testcluster.Start(t, len(ips), func(cfg *node.Config) {
		cfg.ClusterListener, cfg.ClusterAdvertise = listeners[cfg.NodeID], net.JoinHostPort(cfg.NodeID+".test", port)
		cfg.Join, cfg.Resolver = []string{net.JoinHostPort("dns+nodes.test", port)}, dns.Resolver()
	})
	c := &client{t: t, base: cluster.URLs()[2]}
	c.login()
	var status struct{ Members []struct{ Name string } }
	require.NoError(t, json.Unmarshal([]byte(c.must(http.MethodGet, "/cluster/status", nil)), &status))
	require.Len(t, status.Members, len(ips))
}

package monitoring

import (
	"context"
	"crypto/tls"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testcert"
	"github.com/dapple-catalogue/dapple/test/kit/testnode"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// startHTTPSNode starts a node with a certificate from the manual's commands, and returns its address and its authority.
func startHTTPSNode(t *testing.T) (address, ca string) {
	t.Helper()
	binary, err := testrun.Program(t.TempDir())
	require.NoError(t, err)
	dir := t.TempDir()
	for _, args := range []string{"tls init", "tls node n1 --host n1.example.org --host 127.0.0.1"} {
		out, err := exec.Command(binary, append(strings.Fields(args), "--dir", dir)...).CombinedOutput()
		require.NoError(t, err, "%s", out)
	}
	files := testcert.Files{Cert: filepath.Join(dir, "n1.pem"), Key: filepath.Join(dir, "n1-key.pem"), CA: filepath.Join(dir, "ca.pem")}

	nodes, err := testnode.NewCluster(binary, t.TempDir(), 1)
	require.NoError(t, err)
	nodes.CloseAfter(t)
	web := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: files.Pool(t)}}}
	nodes.Members[0].ServeHTTPS(files.Cert, files.Key, web)

	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	require.NoError(t, nodes.Start(ctx))
	return nodes.Members[0].HTTP, files.CA
}

func TestShippedConfigurationScrapesHTTPS(t *testing.T) {
	testrun.Slow(t)
	if _, err := exec.LookPath("prometheus"); err != nil {
		t.Skip("prometheus is not here (Debian: prometheus)")
	}
	t.Parallel()
	address, ca := startHTTPSNode(t)
	otherName := strings.Replace(address, "127.0.0.1", "localhost", 1) // which the certificate lacks

	shipped, err := os.ReadFile(filepath.Join(folder, "prometheus", "prometheus.yml"))
	require.NoError(t, err)
	rules, err := filepath.Abs(filepath.Join(folder, "prometheus", "alerts.yml"))
	require.NoError(t, err)
	config := strings.NewReplacer(
		"node1:8080", address, "node2:8080", otherName, `, "node3:8080"`, "",
		"/etc/prometheus/dapple-ca.pem", ca, "alerts.yml", rules, "15s", "1s",
	).Replace(string(shipped))
	p := prometheus{url: runPrometheus(t, config)}

	scraped := func() bool { return p.selects(t, "count(up) == 2") }
	require.Eventually(t, scraped, patience, 100*time.Millisecond)
	require.True(t, p.selects(t, fmt.Sprintf(`dapple_cluster_voters{job="dapple",instance=%q} == 1`, address)))
	require.True(t, p.selects(t, fmt.Sprintf(`up{instance=%q} == 0`, otherName)), "Prometheus verifies the name")
}

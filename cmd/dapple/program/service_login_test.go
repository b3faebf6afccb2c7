package program

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/test/kit/testcert"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testproxy"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// The password of a client comes from a file or the variable. On the command line it is warned
// about, since every user of the host sees it there; without any of them and without a terminal
// nothing is asked.
func TestPasswordOfClients(t *testing.T) {
	testrun.Slow(t)
	cluster := testcluster.Start(t, 1)
	right, wrong := filepath.Join(t.TempDir(), "right"), filepath.Join(t.TempDir(), "wrong")
	require.NoError(t, os.WriteFile(right, []byte(testcluster.Password+"\n"), 0o600))
	require.NoError(t, os.WriteFile(wrong, []byte("wrong\n"), 0o600))
	empty := filepath.Join(t.TempDir(), "empty")
	require.NoError(t, os.WriteFile(empty, nil, 0o600))
	bench := []string{
		"bench", "--target", cluster.URLs()[0], "--user", testcluster.User, "--workload", "lookup",
		"--requests", "1", "--duration", "0s", "--warmup", "0s", "--files", "1", "--clients", "1",
	}
	imports := []string{"import", "--target", cluster.URLs()[0], "--user", testcluster.User, empty}
	for what, command := range map[string][]string{"bench": bench, "import": imports} {
		for name, tt := range map[string]struct {
			args     []string
			variable string
			code     int
			says     string
		}{
			"a file":              {[]string{"--password-file", right}, "", 0, ""},
			"the variable":        {nil, testcluster.Password, 0, ""},
			"a file wins":         {[]string{"--password-file", right}, "wrong", 0, ""},
			"the flag":            {[]string{"--password", testcluster.Password}, "", 0, "--password-file or DAPPLE_PASSWORD"},
			"the flag wins":       {[]string{"--password", testcluster.Password}, "wrong", 0, "--password-file or DAPPLE_PASSWORD"},
			"nothing":             {nil, "", exitUsage, "no password"},
			"a file that is none": {[]string{"--password-file", "/no/such"}, "", exitUsage, "/no/such"},
			"a wrong one":         {[]string{"--password-file", wrong}, "", cli.ExitLogin, "Cannot authenticate"},
		} {
			t.Run(what+" with "+name, func(t *testing.T) {
				if tt.variable != "" {
					t.Setenv("DAPPLE_PASSWORD", tt.variable)
				}
				var out, errs bytes.Buffer
				require.Equal(t, tt.code, run(t.Context(), append(command[:len(command):len(command)], tt.args...), &out, &errs), errs.String())
				if tt.says == "" {
					require.Empty(t, errs.String())
				}
				require.Contains(t, errs.String(), tt.says)
				require.NotContains(t, errs.String(), testcluster.Password)
			})
		}
	}
}

// Commands that run for long use a saved login too, with the authority that it trusts.
func TestSavedLoginForLongRuns(t *testing.T) {
	cluster := testcluster.Start(t, 1)
	files := testcert.Loopback(t)
	pair, err := tls.LoadX509KeyPair(files.Cert, files.Key)
	require.NoError(t, err)
	node, err := url.Parse(cluster.URLs()[0])
	require.NoError(t, err)
	server := httptest.NewUnstartedServer(testproxy.To(node))
	server.TLS = &tls.Config{Certificates: []tls.Certificate{pair}}
	server.StartTLS()
	defer server.Close()

	const bench, mover = "bench --workload lookup --requests 1 --duration 0s --warmup 0s --files 1 --clients 1 --json", "mover --once"
	u := newUser(t)
	u.fails(cli.ExitLogin, "not logged in", bench+" --url "+server.URL)
	u.fails(cli.ExitLogin, "not logged in", mover)
	u.logIn([]string{server.URL}, "--account root --context secure --ca "+files.CA)
	require.Contains(t, u.prints(bench), `"workload":"lookup"`)
	require.Contains(t, u.prints(mover+" --context secure"), "0 copied, 0 deleted, 0 failed")
	u.fails(cli.ExitLogin, "your login is for", mover+" --target "+cluster.URLs()[0])
}

// The health check of a node with a certificate of a private authority.
func TestHealthWithCA(t *testing.T) {
	files := testcert.Loopback(t)
	pair, err := tls.LoadX509KeyPair(files.Cert, files.Key)
	require.NoError(t, err)
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte("ready\n")) }))
	server.TLS = &tls.Config{Certificates: []tls.Certificate{pair}}
	server.StartTLS()
	defer server.Close()
	health := func(args ...string) (int, string) {
		var out bytes.Buffer
		code := run(context.Background(), append([]string{"health", "--url", server.URL, "--timeout", "30s"}, args...), &out, &out)
		return code, out.String()
	}
	code, out := health("--ca", files.CA)
	require.Zero(t, code, out)
	code, out = health()
	require.Equal(t, exitFailure, code)
	require.Contains(t, out, "certificate")
	code, out = health("--ca", files.Key)
	require.Equal(t, exitUsage, code)
	require.Contains(t, out, "no certificate")
	code, _ = health("--ca", "/no/such")
	require.Equal(t, exitUsage, code)

	// With --ca, the node is asked without the proxy of the environment.
	usual := http.DefaultTransport.(*http.Transport)
	t.Cleanup(func() { http.DefaultTransport = usual })
	proxied := usual.Clone()
	proxied.Proxy = func(*http.Request) (*url.URL, error) { return nil, errors.New("asked for a proxy") }
	http.DefaultTransport = proxied
	code, out = health("--ca", files.CA)
	require.Zero(t, code, out)
	_, out = health()
	require.Contains(t, out, "asked for a proxy")
}

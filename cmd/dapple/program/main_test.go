package program

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

func TestMain(m *testing.M) {
	os.Setenv("XDG_CONFIG_HOME", "/nonexistent") // no test uses your own logins
	for _, name := range testVariables {         // commands run in this process, and would warn about them
		os.Unsetenv(name)
	}
	testrun.AtOnce(8)
	os.Exit(m.Run())
}

// parseServe parses the flags of serve without running it.
func parseServe(t *testing.T, args ...string) (*serveCmd, error) {
	t.Helper()
	var c commandLine
	args = append([]string{"serve"}, args...)
	parser, err := newParser(&c, buildOnlyNamedCommand(args))
	require.NoError(t, err)
	_, err = parser.Parse(args)
	return &c.Serve, err
}

func writeFile(t *testing.T, text string) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "dapple.yaml")
	require.NoError(t, os.WriteFile(name, []byte(text), 0o600))
	return name
}

// A flag wins over the environment, the environment over the file, the file over the default.
func TestSettingsPrecedence(t *testing.T) {
	file := writeFile(t, "node-id: file\ndata-dir: /file\nhttp-addr: :1\nwrite-timeout: 3s\njoin: [a:1, b:1]\nbootstrap-expect: 2\n")
	t.Setenv("DAPPLE_DATA_DIR", "/env")
	t.Setenv("DAPPLE_HTTP_ADDR", ":2")
	c, err := parseServe(t, "--config", file, "--http-addr", ":3")
	require.NoError(t, err)
	require.Equal(t, "file", c.NodeID)
	require.Equal(t, "/env", c.DataDir)
	require.Equal(t, ":3", c.HTTPAddr)
	require.Equal(t, 3*time.Second, c.Limits.Write)
	require.Equal(t, []string{"a:1", "b:1"}, c.Join)
	require.Equal(t, 2, c.BootstrapExpect)
	require.Equal(t, ":7080", c.ClusterAddr, "the default")
}

func TestSettingsFromTheEnvironmentAlone(t *testing.T) {
	for key, value := range map[string]string{
		"DAPPLE_NODE_ID": "n1", "DAPPLE_DATA_DIR": "/d", "DAPPLE_JOIN": "a:1,b:1", "DAPPLE_BOOTSTRAP_EXPECT": "2",
		"DAPPLE_CLUSTER_ADVERTISE": "n1:7080", "DAPPLE_HTTP_ADVERTISE": "http://n1", "DAPPLE_ROOT_USER": "admin",
		"DAPPLE_CONFIG": writeFile(t, "log-format: json\n"),
	} {
		t.Setenv(key, value)
	}
	c, err := parseServe(t)
	require.NoError(t, err)
	require.Equal(t, "n1", c.NodeID)
	require.Equal(t, []string{"a:1", "b:1"}, c.Join)
	require.Equal(t, "n1:7080", c.ClusterAdvertise)
	require.Equal(t, "admin", c.RootUser)
	require.Equal(t, "json", c.LogFormat)
}

func TestSettingsOfClients(t *testing.T) {
	base := []string{"--node-id", "a", "--data-dir", "/d"}
	origins := []string{"https://a.example.org", "https://*.b.example.org"}
	file := writeFile(t, "cors-origins: ["+strings.Join(origins, ", ")+"]\nhttp2: true\n")
	for _, args := range [][]string{
		{"--cors-origins", strings.Join(origins, ","), "--http2"},
		{"--config", file},
	} {
		c, err := parseServe(t, append(base, args...)...)
		require.NoError(t, err)
		require.Equal(t, origins, c.CORSOrigins)
		require.True(t, c.HTTP2)
	}
	c, err := parseServe(t, base...)
	require.NoError(t, err)
	require.Empty(t, c.CORSOrigins)
	require.False(t, c.HTTP2)
	t.Setenv("DAPPLE_CORS_ORIGINS", strings.Join(origins, ","))
	t.Setenv("DAPPLE_HTTP2", "true")
	c, err = parseServe(t, base...)
	require.NoError(t, err)
	require.Equal(t, origins, c.CORSOrigins)
	require.True(t, c.HTTP2)
}

func TestWrongSettingsAreRefused(t *testing.T) {
	base := []string{"--node-id", "a", "--data-dir", "/d"}
	for name, c := range map[string]struct {
		args []string
		want string
	}{
		"no node id":      {[]string{"--data-dir", "/d"}, "--node-id"},
		"misspelt key":    {append(base, "--config", writeFile(t, "nodeid: a\n")), `unknown setting "nodeid"`},
		"no such file":    {append(base, "--config", "/no/such/file"), "/no/such/file"},
		"no YAML":         {append(base, "--config", writeFile(t, "a: [")), "yaml"},
		"no duration":     {append(base, "--write-timeout", "soon"), "write-timeout"},
		"no such format":  {append(base, "--log-format", "xml"), "log-format"},
		"no such setting": {append(base, "--no-such"), "no-such"},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := parseServe(t, c.args...)
			require.ErrorContains(t, err, c.want)
		})
	}
}

func TestRun(t *testing.T) {
	for name, c := range map[string]struct {
		args []string
		code int
		want string
	}{
		"version":       {[]string{"version"}, 0, "dapple "},
		"--version":     {[]string{"--version"}, 0, "dapple "},
		"help as word":  {[]string{"help"}, 0, "The catalogue:"},
		"help of one":   {[]string{"help", "did", "list"}, 0, "Usage: dapple did list"},
		"help":          {[]string{"--help"}, 0, "Run one node of a cluster"},
		"no command":    {nil, exitUsage, "The catalogue:"},
		"only a group":  {[]string{"rule"}, exitUsage, "rule list"},
		"no password":   {[]string{"serve", "--node-id", "a", "--data-dir", "/d", "--root-password-file", "/no/such"}, exitUsage, "dapple: cannot read root's password (--root-password-file): open /no/such: "},
		"no such port":  {[]string{"dev", "--http-port", "60000"}, exitUsage, "--http-port"},
		"no server":     {[]string{"health", "--url", "http://127.0.0.1:1", "--timeout", "1s"}, exitFailure, "refused"},
		"no workload":   {[]string{"bench", "--target", "http://127.0.0.1:1", "--user", "u", "--password", "p", "--workload", "none"}, exitUsage, "no workload"},
		"workloads":     {[]string{"bench", "--help"}, 0, "register-bulk"},
		"no such place": {[]string{"serve", "--node-id", "a", "--data-dir", "/proc/none"}, exitFailure, "/proc/none"},
	} {
		t.Run(name, func(t *testing.T) {
			var out bytes.Buffer
			require.Equal(t, c.code, run(t.Context(), c.args, &out, &out), out.String())
			require.Contains(t, out.String(), c.want)
		})
	}
}

// A cluster without an identity for root is not formed: the process says what is missing and ends.
func TestFormingWithoutRootIsRefused(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	var out bytes.Buffer
	code := run(ctx, []string{
		"serve", "--node-id", "a", "--data-dir", t.TempDir(), "--http-addr", testcluster.FreeAddress(t), "--cluster-addr", testcluster.FreeAddress(t),
		"--log-level", "error",
	}, &out, &out)
	require.Equal(t, exitUsage, code)
	require.Contains(t, out.String(), "DAPPLE_ROOT_PASSWORD")
	require.NoError(t, ctx.Err(), "it ended by itself")
}

// dapple dev gets ready and stops when told to.
func TestDev(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	out := &readyWriter{cancel: cancel}
	require.Zero(t, run(ctx, []string{"dev", "--nodes", "1", "--http-port", "0", "--log-level", "error"}, out, out), out.text.String())
	require.Contains(t, out.text.String(), "ready\n")
	require.Regexp(t, `node 1: http://127\.0\.0\.1:[1-9]\d*\n`, out.text.String())
}

// A further node would wait for a join token for ever.
func TestDevAddsNoNodeToItsCluster(t *testing.T) {
	t.Parallel()
	args := []string{"dev", "--data-dir", t.TempDir(), "--http-port", "0", "--log-level", "error", "--nodes"}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	out := &readyWriter{cancel: cancel}
	require.Zero(t, run(ctx, append(args, "1"), out, out), out.text.String())

	code, _, messages := runQuietly(t, append(args, "2")...)
	require.Equal(t, exitUsage, code)
	require.Contains(t, messages, "has no node2")
}

// A port that is taken is the first thing that many see of this program.
func TestDevWithoutItsPort(t *testing.T) {
	port := 0
	for port == 0 || port > 50000 { // that of the cluster is 10000 higher
		taken, err := net.Listen("tcp", "127.0.0.1:0")
		require.NoError(t, err)
		defer taken.Close()
		port = taken.Addr().(*net.TCPAddr).Port
	}
	var out bytes.Buffer
	require.Equal(t, exitFailure, run(t.Context(), []string{"dev", "--nodes", "1", "--http-port", strconv.Itoa(port)}, &out, &out))
	require.Contains(t, out.String(), fmt.Sprintf("another process uses 127.0.0.1:%d or ", port))
}

// readyWriter stops a cluster once it says that it is ready.
type readyWriter struct {
	text   strings.Builder
	cancel context.CancelFunc
}

func (w *readyWriter) Write(b []byte) (int, error) {
	if strings.Contains(string(b), "ready\n") {
		defer w.cancel()
	}
	return w.text.Write(b)
}

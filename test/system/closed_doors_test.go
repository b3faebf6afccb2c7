package system

import (
	"context"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/environ"
	"github.com/dapple-catalogue/dapple/test/kit/testnode"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// defaultCluster returns nodes without a key or any opt-out. It starts none.
func defaultCluster(t *testing.T, size int) *testnode.Cluster {
	t.Helper()
	testrun.Slow(t)
	t.Parallel()
	binary, err := buildBinary()
	require.NoError(t, err)
	nodes, err := testnode.NewCluster(binary, t.TempDir(), size, "--stop-delay", "0", "--min-free-disk", "0")
	require.NoError(t, err)
	nodes.CloseAfter(t)
	return nodes
}

func patientContext(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	t.Cleanup(cancel)
	return ctx
}

func TestKeylessClusterAdmitsOnlyWithAToken(t *testing.T) {
	for size, refusal := range map[int]string{1: "no answer from", 2: "needs a join token"} {
		t.Run(refusal, func(t *testing.T) {
			nodes := defaultCluster(t, size)
			require.NoError(t, nodes.Start(patientContext(t)))
			added, err := nodes.Add()
			require.NoError(t, err)
			added.Flags = append(added.Flags, "--learner")
			require.NoError(t, added.Start())
			hasJoined := func() bool { return testnode.CheckReady(t.Context(), http.DefaultClient, added.URL()) == nil }
			isRefused := func() bool { return strings.Contains(fileText(added.Log())(), refusal) }
			require.Eventually(t, func() bool { return isRefused() || hasJoined() }, patience, 50*time.Millisecond)
			require.False(t, hasJoined(), "a node has joined without a token")

			require.NoError(t, added.Stop(syscall.SIGTERM))
			token := dapple(t, "join-token", "--url", nodes.URLs()[0], "--user", rootUser)
			added.Env = []string{"DAPPLE_JOIN_TOKEN=" + strings.TrimSpace(string(token))}
			require.NoError(t, nodes.Start(patientContext(t)))
		})
	}
}

// requireRefused requires that the check and the start of a node exit with 2, and name the same cause.
func requireRefused(t *testing.T, m *testnode.Member, cause string) {
	t.Helper()
	for _, mode := range [][]string{{"--check"}, nil} {
		serve := exec.CommandContext(patientContext(t), m.Program, m.Args(slices.Concat(m.Flags, mode)...)...)
		serve.Env = append(environ.Dapple("DAPPLE_ROOT_USER="+rootUser, "DAPPLE_ROOT_PASSWORD="+rootPassword), m.Env...)
		out, _ := serve.CombinedOutput()
		require.Equal(t, 2, serve.ProcessState.ExitCode(), "%v: %s", mode, out)
		require.Contains(t, string(out), cause)
	}
}

// withOnlyAPort makes a node's HTTP address name no host, as by default.
func withOnlyAPort(t *testing.T, m *testnode.Member) {
	t.Helper()
	_, port, err := net.SplitHostPort(m.HTTP)
	require.NoError(t, err)
	m.ListenHTTP = ":" + port
}

func TestPlainHTTPListensOnLoopback(t *testing.T) {
	m := defaultCluster(t, 1).Members[0]
	withOnlyAPort(t, m)
	require.NoError(t, m.Start())
	awaitText(t, fileText(m.Log()), "the node starts")
	require.Contains(t, fileText(m.Log())(), " http="+m.HTTP)
	require.NoError(t, m.AwaitReady(patientContext(t)))

	require.NoError(t, m.Stop(syscall.SIGTERM))
	require.NoError(t, m.Start())
	require.NoError(t, m.AwaitReady(patientContext(t)), "with the folder of this release")
}

func TestNodeDoesNotLeaveTheNetworkInSilence(t *testing.T) {
	image, err := os.ReadFile(testrun.InRepository("Dockerfile"))
	require.NoError(t, err)
	variable := regexp.MustCompile(`(?m)^ENV (\S+)`).FindSubmatch(image)
	require.NotNil(t, variable)

	for name, prepare := range map[string]func(*testing.T, *testnode.Member){
		"admin-addr": func(_ *testing.T, m *testnode.Member) { m.Flags = append(m.Flags, "--admin-addr", "0.0.0.0:0") },
		"image":      func(_ *testing.T, m *testnode.Member) { m.Env = []string{string(variable[1])} },
		"earlier folder": func(t *testing.T, m *testnode.Member) {
			require.NoError(t, os.Mkdir(m.Dir, 0o700))
			require.NoError(t, os.WriteFile(filepath.Join(m.Dir, "node.json"), []byte(`{"name": "n1", "incarnation": "01"}`), 0o600))
		},
	} {
		t.Run(name, func(t *testing.T) {
			m := defaultCluster(t, 1).Members[0]
			withOnlyAPort(t, m)
			prepare(t, m)
			requireRefused(t, m, environ.PlainHTTP)
		})
	}
}

func TestReadableSecretStopsOnlyTheStart(t *testing.T) {
	nodes := defaultCluster(t, 1)
	m, folder := nodes.Members[0], testrun.PublicFolder(t)
	keys, password := filepath.Join(folder, "keys"), filepath.Join(folder, "password")
	require.NoError(t, os.WriteFile(keys, []byte("{}"), 0o600))
	require.NoError(t, os.WriteFile(password, []byte(rootPassword), 0o600))
	m.Flags = append(m.Flags, "--store-keys", keys, "--root-password-file", password)
	require.NoError(t, nodes.Start(patientContext(t)))

	require.NoError(t, os.Chmod(keys, 0o644))
	require.NoError(t, os.Chmod(password, 0o644))
	require.NoError(t, m.Running.Process.Signal(syscall.SIGHUP))
	require.NoError(t, m.AwaitReady(patientContext(t)))
	require.NoError(t, m.Stop(syscall.SIGTERM))
	requireRefused(t, m, "chmod 600 "+keys)

	require.NoError(t, os.Chmod(keys, 0o640))
	requireRefused(t, m, "chmod 600 "+password)
	m.Flags = append(m.Flags, "--allow-readable-secrets")
	require.NoError(t, nodes.Start(patientContext(t)))
}

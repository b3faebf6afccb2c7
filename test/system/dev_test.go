package system

import (
	"bufio"
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/environ"
)

const (
	waitLimit = 30 * time.Second
	waitStep  = 50 * time.Millisecond
	// devStopLimit allows for a busy machine; on a quiet one dev ends in well under a second.
	devStopLimit = 10 * time.Second
)

// dapple dev prints that it is ready and three things to try, which work. Its first node
// introduces itself at /. It logs nothing above INFO from start to Ctrl-C, and then exits promptly.
func TestDev(t *testing.T) {
	if testing.Short() {
		t.Skip("real processes are left out with -short")
	}
	binary, err := buildBinary()
	require.NoError(t, err)
	cmd := exec.Command(binary, "dev", "--http-port", "0", "--log-level", "info", "--password", "it's secret",
		"--slow-request", "1m") // on a busy machine, a login can take over a second
	cmd.Env = environ.Dapple()
	var logged bytes.Buffer
	cmd.Stderr = &logged
	out, err := cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Process.Kill() })
	lines := bufio.NewScanner(out)
	base := ""
	for lines.Scan() && lines.Text() != "ready" {
		if url, found := strings.CutPrefix(lines.Text(), "node 1: "); found {
			base = url
		}
	}
	var next []string
	for len(next) < 3 && lines.Scan() {
		next = append(next, lines.Text())
	}
	require.NoError(t, lines.Err())
	require.Len(t, next, 3, "%s", logged.String())

	require.Equal(t, "console: "+base+"/ui/ (user ddmlab, password it's secret)", next[0])
	require.Equal(t, "API: "+base+"/docs", next[2])
	login, found := strings.CutPrefix(next[1], "command line: dapple ")
	require.True(t, found, next[1])
	if shell, err := exec.LookPath("bash"); err == nil {
		loggingIn := exec.CommandContext(t.Context(), shell, "-c", binary+" "+login)
		loggingIn.Env = environ.Dapple("DAPPLE_PASSWORD=it's secret", "XDG_CONFIG_HOME="+t.TempDir())
		answer, err := loggingIn.CombinedOutput()
		require.NoError(t, err, "%s", answer)
		require.Contains(t, string(answer), "as root")
	}
	requireLanding(t, base)

	began := time.Now()
	require.NoError(t, cmd.Process.Signal(syscall.SIGINT))
	rest, err := io.ReadAll(out)
	require.NoError(t, err)
	require.NoError(t, cmd.Wait())
	took := time.Since(began)
	t.Logf("it ended after %v", took)
	require.Less(t, took, devStopLimit)
	require.Empty(t, string(rest))
	require.Empty(t, loud.FindAllString(logged.String(), -1))
	require.Contains(t, logged.String(), "leadership was handed over")
}

// requireLanding requires that / names places that answer.
func requireLanding(t *testing.T, base string) {
	t.Helper()
	response, err := http.Get(base + "/")
	require.NoError(t, err)
	defer response.Body.Close()
	require.Equal(t, http.StatusOK, response.StatusCode)
	var landing struct {
		Name, Version string
		Links         map[string]string
	}
	require.NoError(t, json.NewDecoder(response.Body).Decode(&landing))
	require.Equal(t, "Dapple", landing.Name)
	for name, path := range landing.Links {
		status := http.StatusOK
		if name == "login" || name == "status" { // need a password or a token
			status = http.StatusUnauthorized
		}
		response, err := http.Get(base + path)
		require.NoError(t, err)
		require.NoError(t, response.Body.Close())
		require.Equal(t, status, response.StatusCode, path)
	}
}

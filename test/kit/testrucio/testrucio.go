// Package testrucio runs a real Rucio server for tests.
package testrucio

import (
	"bufio"
	"io"
	"net/http"
	"os"
	"os/exec"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// User and Password log in as root.
const (
	User     = "bench"
	Password = "bench"
)

const (
	// startTime bounds the wait for the server, which takes about 40 s on an idle machine.
	startTime = 15 * time.Minute
	// endTime is the maximum time that the server may take to exit before it is killed.
	endTime = 2 * time.Minute
)

// Server is a Rucio server that answers.
type Server struct {
	// URL is that of the API, Database that of the PostgreSQL, as whose superuser it logs in.
	URL, Database string
}

// Start starts Rucio's server and ends it with the test. The test runs in a folder two below the root of
// the repository. It is skipped without RUCIO_SOURCE.
func Start(t testing.TB, workers int) Server {
	t.Helper()
	if os.Getenv("RUCIO_SOURCE") == "" {
		t.Skip("RUCIO_SOURCE names no tree of Rucio's source")
	}
	cmd := exec.Command(testrun.InRepository("scripts/rucio-server"), "--open-deletion", "--workers", strconv.Itoa(workers), "--until-eof", "0")
	cmd.Stderr = t.Output()
	// The server ends when its input does: also if this process is killed and cannot say so.
	input, err := cmd.StdinPipe()
	require.NoError(t, err)
	output, err := cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	t.Cleanup(func() {
		_ = input.Close()
		killer := time.AfterFunc(endTime, func() { _ = cmd.Process.Signal(syscall.SIGKILL) })
		defer killer.Stop()
		_, _ = io.Copy(io.Discard, output)
		require.NoError(t, cmd.Wait(), "the end of Rucio's server")
	})
	lines := bufio.NewScanner(output)
	var urls [2]string
	for i := range urls {
		require.True(t, lines.Scan(), "Rucio's server names no URL")
		urls[i] = lines.Text()
	}
	require.NoError(t, lines.Err())

	// It listens before it can answer, so that the first request waits for that.
	client := &http.Client{Timeout: startTime}
	answer, err := client.Get(urls[0] + "/ping")
	require.NoError(t, err)
	defer answer.Body.Close()
	require.Equal(t, http.StatusOK, answer.StatusCode)
	return Server{URL: urls[0], Database: urls[1]}
}

package program

import (
	"context"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testlog"
)

// The command answers for Rucio until it is interrupted, and prints what differed.
func TestShadow(t *testing.T) {
	server := func(body string) string {
		s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, body) }))
		t.Cleanup(s.Close)
		return s.URL
	}
	address, report, file := testcluster.FreeAddress(t), testcluster.FreeAddress(t), filepath.Join(t.TempDir(), "differences")
	ctx, cancel := context.WithCancel(t.Context())
	var out, log testlog.Buffer
	ended := make(chan int, 1)
	go func() {
		ended <- run(ctx, []string{
			"shadow", "--upstream", server(`{"type":"FILE"}`), "--target", server(`{"type":"DATASET"}`),
			"--http-addr", address, "--report-addr", report, "--recheck-after", "0", "--differences", file,
		}, &out, &log)
	}()
	get := func(url string) string {
		response, err := http.Get(url)
		if err != nil {
			return ""
		}
		defer response.Body.Close()
		body, _ := io.ReadAll(response.Body)
		return string(body)
	}
	require.Eventually(t, func() bool { return get("http://"+address+"/dids/s/n") == `{"type":"FILE"}` }, time.Minute, 20*time.Millisecond)
	require.Contains(t, get("http://"+report), `"requests"`)
	cancel()
	require.Zero(t, <-ended, log.String())
	require.Regexp(t, `different +1\n`, out.String())
	require.Regexp(t, `1 +GET /dids/\{scope\}/\{name\} +\$\.type`, out.String())
	written, err := os.ReadFile(file)
	require.NoError(t, err)
	require.Contains(t, string(written), `"what":["$.type"]`)
}

func TestShadowUsage(t *testing.T) {
	for _, args := range [][]string{
		{"--upstream", "rucio", "--target", "http://127.0.0.1:1", "--http-addr", "127.0.0.1:0"},
		{"--upstream", "http://127.0.0.1:1", "--target", "http://127.0.0.1:1", "--http-tls-cert", "c"},
	} {
		var out testlog.Buffer
		require.Equal(t, exitUsage, run(t.Context(), append([]string{"shadow"}, args...), &out, &out), out.String())
	}
}

func TestShadowKeepsPasswordsOffTheNetwork(t *testing.T) {
	// The port is taken, so the proxy never really listens on other interfaces.
	taken := httptest.NewServer(http.NotFoundHandler())
	defer taken.Close()
	_, port, err := net.SplitHostPort(taken.Listener.Addr().String())
	require.NoError(t, err)

	for _, address := range []string{":" + port, "0.0.0.0:" + port} {
		args := []string{"shadow", "--upstream", taken.URL, "--target", taken.URL, "--http-addr", address}
		var refused, allowed testlog.Buffer

		require.Equal(t, exitUsage, run(t.Context(), args, &refused, &refused), refused.String())
		require.Contains(t, refused.String(), "--http-insecure")

		require.NotZero(t, run(t.Context(), append(args, "--http-insecure"), &allowed, &allowed))
		require.Contains(t, allowed.String(), "in use")
	}
}

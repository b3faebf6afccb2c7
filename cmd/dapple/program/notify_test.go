package program

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testlog"
)

// The command sends what happens until it is interrupted, and goes on there.
func TestNotify(t *testing.T) {
	t.Parallel()
	cluster := testcluster.Start(t, 1)
	c, err := client.New(client.Config{URLs: cluster.URLs(), User: testcluster.User, Password: testcluster.Password, Account: "root"})
	require.NoError(t, err)
	defer c.Close()
	require.NoError(t, c.AddScope(t.Context(), "root", "s"))
	got := make(chan string, 10)
	hook := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		text, _ := io.ReadAll(r.Body)
		got <- r.Header.Get("Authorization") + string(text)
	}))
	defer hook.Close()
	metrics := testcluster.FreeAddress(t)
	args := []string{
		"notify", "--url", cluster.URLs()[0], "--user", testcluster.User, "--password-file", writeFile(t, testcluster.Password), "--account", "root",
		"--state-file", filepath.Join(t.TempDir(), "state"), "--webhook", hook.URL, "--webhook-password-file", writeFile(t, "token\n"),
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var out testlog.Buffer
	ended := make(chan int, 1)
	go func() { ended <- run(ctx, append(args, "--metrics-addr", metrics), &out, &out) }()
	require.Eventually(t, func() bool {
		answer, err := http.Get("http://" + metrics + "/metrics")
		if err != nil {
			return false
		}
		defer answer.Body.Close()
		text, _ := io.ReadAll(answer.Body)
		return bytes.Contains(text, []byte("dapple_notify_heard_timestamp_seconds"))
	}, time.Minute, 20*time.Millisecond)
	require.NoError(t, c.AddDID(t.Context(), client.DIDName{Scope: "s", Name: "a"}, "DATASET"))
	require.Regexp(t, `^Bearer token\[\{"event_type":"create_dts","payload":\{.*"name":"a".*\},"created_at":"20`, <-got)
	cancel()
	require.Zero(t, <-ended, out.String())
	require.Contains(t, out.String(), "webhook: 1 sent, 0 refused\n")

	require.NoError(t, c.AddDID(t.Context(), client.DIDName{Scope: "s", Name: "b"}, "DATASET"))
	require.Zero(t, run(t.Context(), append(args, "--once"), &out, &out), out.String())
	require.Contains(t, <-got, `"name":"b"`)
}

func TestNotifyUsage(t *testing.T) {
	state := filepath.Join(t.TempDir(), "state")
	for want, args := range map[string][]string{
		"give --webhook, --stomp or --smtp":  {},
		"--webhook is not a URL":             {"--webhook", "http://secret host"},
		"--stomp: notify: the broker":        {"--stomp", "stomp://localhost"},
		"--smtp: notify: the sender":         {"--smtp", "smtp://localhost"},
		"--smtp-password-file: open /no/":    {"--smtp", "smtp://localhost", "--smtp-password-file", "/no/such"},
		"--webhook-ca: open /no/such":        {"--webhook", "https://localhost", "--webhook-ca", "/no/such"},
		"could read the password on its way": {"--webhook", "http://host.example", "--webhook-password-file", writeFile(t, "token")},
	} {
		var out bytes.Buffer
		require.Equal(t, exitUsage, run(t.Context(), append([]string{"notify", "--user", "joe", "--password", "x", "--state-file", state}, args...), &out, &out), out.String())
		require.Contains(t, out.String(), want)
		require.NotContains(t, out.String(), "secret host")
	}
}

func TestHelpExplainsNotifications(t *testing.T) {
	for command, texts := range map[string][]string{
		"notify":   {"password of --webhook-user", "password of --stomp-user", "password of --smtp-user"},
		"rule add": {"Y notifies", "C also", "P is", "N, the default"},
	} {
		help := strings.Join(strings.Fields(helpOf(t, command)), " ")
		for _, text := range texts {
			require.Contains(t, help, text)
		}
	}
}

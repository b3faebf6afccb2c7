package notify_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/tools/notify"
)

// A webhook's response decides whether a batch has arrived.
func TestWebhookAnswers(t *testing.T) {
	t.Parallel()
	hook := newWebhook(t)
	one := []notify.Message{{Type: "open", Payload: map[string]any{}}}
	for _, c := range []struct {
		status  int
		body    string
		taken   int
		refused bool
		want    string
	}{
		{200, "", 1, false, ""},
		{202, `{"ok": true}`, 1, false, ""},
		{200, "\n <!DOCTYPE HTML>\n<title>Please log in</title>", 0, false, "with a web page"},
		{200, "<html>", 0, false, "with a web page"},
		{302, "", 0, false, `redirects to "/login"`},
		{400, "no such field", 0, true, "refused: 400 Bad Request: no such field"},
		{401, "who are you?", 0, false, "401 Unauthorized: who are you?"},
		{404, "", 0, false, "404"},
		{429, "", 0, false, "429"},
		{500, "", 0, false, "500"},
	} {
		hook.answerWith(func(w http.ResponseWriter, _ []json.RawMessage) bool {
			w.Header().Set("Location", "/login")
			w.WriteHeader(c.status)
			_, _ = w.Write([]byte(c.body))
			return true
		})
		taken, err := hook.target().Send(t.Context(), one)
		require.Equal(t, c.taken, taken, c.body)
		var refusal *notify.Refusal
		require.Equal(t, c.refused, errors.As(err, &refusal))
		if c.want == "" {
			require.NoError(t, err)
		} else {
			require.ErrorContains(t, err, c.want)
		}
	}
}

// A webhook that fails gets everything later; of a batch that it refuses, only the message at fault is dropped.
func TestWebhookRefusesOneOfABatch(t *testing.T) {
	t.Parallel()
	s, hook := newSite(t), newWebhook(t)
	failures := 2
	hook.answerWith(func(w http.ResponseWriter, batch []json.RawMessage) bool {
		if failures > 0 {
			failures--
			w.WriteHeader(http.StatusBadGateway)
			return true
		}
		for _, m := range batch {
			if strings.Contains(string(m), "bad") {
				w.WriteHeader(http.StatusUnprocessableEntity)
				return true
			}
		}
		return false
	})
	s.addDatasets("a", "b", "bad1", "c", "bad2", "d", "e")
	n := s.notifier([]notify.Target{hook.target()}, everything, func(c *notify.Config) { c.Once = true })
	require.NoError(t, n.Run(t.Context()))
	require.Equal(t, []string{"a", "b", "c", "d", "e"}, hook.names())
	p := n.Progress()[0]
	require.Equal(t, [3]int64{5, 2, 2}, [3]int64{p.Sent, p.Refused, p.Failures})
	require.Equal(t, 2, strings.Count(s.log.String(), "which is dropped"))
}

// A single message that is refused does not hold up the next one.
func TestRefusedMessageLetsOthersPass(t *testing.T) {
	t.Parallel()
	s, hook := newSite(t), newWebhook(t)
	hook.answerWith(func(w http.ResponseWriter, batch []json.RawMessage) bool {
		for _, m := range batch {
			if strings.Contains(string(m), "bad") {
				w.WriteHeader(http.StatusBadRequest)
				return true
			}
		}
		return false
	})
	n, _ := s.start(hook.target())
	s.addDatasets("bad")
	require.Eventually(t, func() bool { return n.Progress()[0].Failures > 0 }, patience, 10*time.Millisecond)
	require.Zero(t, n.Progress()[0].Refused, "it may refuse everything")
	s.addDatasets("good")
	hook.wait("create_dts")
	require.Eventually(t, func() bool { return n.Progress()[0].Refused == 1 }, patience, 10*time.Millisecond)
	require.Eventually(t, func() bool { return n.Progress()[0].Waiting == 0 }, patience, 10*time.Millisecond)
}

// A webhook that does not know a type of message gets the others, however many it refuses in a row.
func TestWebhookThatDoesNotKnowAType(t *testing.T) {
	t.Parallel()
	hook := newWebhook(t)
	hook.answerWith(func(w http.ResponseWriter, batch []json.RawMessage) bool {
		for _, m := range batch {
			if strings.Contains(string(m), `"detach"`) {
				w.WriteHeader(http.StatusUnprocessableEntity)
				return true
			}
		}
		return false
	})
	c := feed(t, func(w http.ResponseWriter, _ *http.Request) {
		for i := range 1200 {
			fmt.Fprintf(w, `{"revision":%d,"kind":"attachment.removed","scope":"s","name":"set","type":"FILE","account":"root"}`, i+1)
		}
		fmt.Fprintln(w, `{"revision":2000,"kind":"did.changed","scope":"s","name":"a","old":"CLOSED","new":"OPEN"}`)
		fmt.Fprintln(w, `{"revision":2000,"kind":"heartbeat"}`)
	})
	n, err := notify.New(notify.Config{
		Client: c, Targets: []notify.Target{hook.target()}, State: filepath.Join(t.TempDir(), "state"), Since: new(uint64), Once: true,
		Logger: slog.New(slog.DiscardHandler),
	})
	require.NoError(t, err)
	require.NoError(t, n.Run(t.Context()))
	require.Equal(t, []string{"open"}, hook.types())
	require.EqualValues(t, 1200, n.Progress()[0].Refused)
}

// If the process dies after a batch was sent and before its cursor was kept, the batch comes again.
func TestKilledBetweenSendingAndKeeping(t *testing.T) {
	t.Parallel()
	s, hook := newSite(t), newWebhook(t)
	_, stop := s.start(hook.target())
	before, err := os.ReadFile(s.state)
	require.NoError(t, err)
	s.addDatasets("a", "b")
	hook.wait("create_dts")
	hook.wait("create_dts")
	stop()
	after, err := os.ReadFile(s.state)
	require.NoError(t, err)
	require.NotEqual(t, before, after)

	require.NoError(t, os.WriteFile(s.state, before, 0o600))
	s.addDatasets("c")
	require.NoError(t, s.catchUp(hook.target()))
	require.Equal(t, []string{"a", "b", "a", "b", "c"}, hook.names())
	require.Equal(t, hook.all()[0].Created, hook.all()[2].Created, "so that they can be told to be the same")
	require.NoError(t, s.catchUp(hook.target()))
	require.Len(t, hook.all(), 5, "nothing comes twice otherwise")
}

// The URL of a webhook may be a secret that the log must not have.
func TestWebhookThatIsDown(t *testing.T) {
	t.Parallel()
	hook := newWebhook(t)
	hook.URL += "/secret"
	target := hook.target()
	hook.Close()
	_, err := target.Send(t.Context(), []notify.Message{{Type: "open", Payload: map[string]any{}}})
	require.ErrorContains(t, err, "connection refused")
	require.NotContains(t, err.Error(), "secret")
}

func TestWebhookLogin(t *testing.T) {
	t.Parallel()
	var got []string
	hook := newWebhook(t)
	inner := hook.Config.Handler
	hook.Config.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		got = append(got, r.Header.Get("Authorization"))
		inner.ServeHTTP(w, r)
	})
	for _, user := range []string{"", "joe"} {
		a := address(t, hook.URL)
		a.User, a.Password = user, "secret"
		target, err := notify.NewWebhook(a)
		require.NoError(t, err)
		_, err = target.Send(t.Context(), []notify.Message{{Type: "open", Payload: map[string]any{}}})
		require.NoError(t, err)
		target.Close()
	}
	require.Equal(t, []string{"Bearer secret", "Basic am9lOnNlY3JldA=="}, got)
}

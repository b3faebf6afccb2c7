package notify_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/tools/notify"
)

// A target that is down holds up no other, and its cursor stays.
func TestTargetsAreIndependent(t *testing.T) {
	t.Parallel()
	s, hook, b := newSite(t), newWebhook(t), newBroker(t)
	n, stop := s.start(hook.target(), b.target())
	b.stop()
	s.addDatasets("a")
	hook.wait("create_dts")
	stop()
	require.Equal(t, []string{"webhook", "stomp"}, []string{n.Progress()[0].Target, n.Progress()[1].Target})
	b.start()
	s.addDatasets("b")
	s.start(hook.target(), b.target())
	b.wait("create_dts")
	b.wait("create_dts")
	hook.wait("create_dts")
	require.Equal(t, []string{"a", "b"}, b.names())
	require.Equal(t, []string{"a", "b"}, hook.names())
}

// A first run starts with what happens from then on.
func TestFirstRunStartsNow(t *testing.T) {
	t.Parallel()
	s, hook := newSite(t), newWebhook(t)
	s.addDatasets("before")
	require.NoError(t, s.catchUp(hook.target()))
	s.addDatasets("after")
	require.NoError(t, s.catchUp(hook.target()))
	require.Equal(t, []string{"after"}, hook.names())
}

// A cursor that the catalogue has not come to is most likely one of another cluster. Waiting would last forever.
func TestStateOfAnotherCluster(t *testing.T) {
	t.Parallel()
	s, hook := newSite(t), newWebhook(t)
	require.NoError(t, os.WriteFile(s.state, []byte(`{"webhook": {"revision": 1000000}}`), 0o600))
	c, err := client.New(client.Config{URLs: s.URLs(), User: "ddmlab", Password: "secret", Account: "root", Attempts: 1})
	require.NoError(t, err)
	defer c.Close()
	err = s.catchUp(hook.target(), func(cfg *notify.Config) { cfg.Client = c })
	require.ErrorContains(t, err, "the catalogue has no revision 1000000")
	require.ErrorContains(t, err, "remove the file")
}

// Another cursor is given to one target only, while nothing else writes the state file.
func TestStateFileIsLocked(t *testing.T) {
	t.Parallel()
	s, hook, b := newSite(t), newWebhook(t), newBroker(t)
	s.addDatasets("a")
	_, stop := s.start(hook.target(), b.target())
	cfg := notify.Config{Client: s.Client, Targets: []notify.Target{hook.target()}, State: s.state}
	_, err := notify.New(cfg)
	require.ErrorIs(t, err, notify.ErrConfig)
	require.ErrorContains(t, err, "is in use by another dapple notify")
	stop()
	require.NoError(t, s.catchUp(hook.target(), everything))
	s.addDatasets("b")
	s.start(hook.target(), b.target())
	hook.wait("create_dts")
	hook.wait("create_dts")
	b.wait("create_dts")
	require.Equal(t, []string{"a", "b"}, hook.names())
	require.Equal(t, []string{"b"}, b.names())
}

// feed is an API that answers GET /changes only.
func feed(t *testing.T, answer http.HandlerFunc) *client.Client {
	t.Helper()
	server := httptest.NewServer(answer)
	t.Cleanup(server.Close)
	c, err := client.New(client.Config{URLs: []string{server.URL}, Token: "t", Attempts: 1})
	require.NoError(t, err)
	t.Cleanup(c.Close)
	return c
}

// If the feed was trimmed beyond the cursor, the user learns what is missing and how to go on. Events that
// were read earlier are delivered.
func TestTrimmedFeed(t *testing.T) {
	t.Parallel()
	hook := newWebhook(t)
	state := filepath.Join(t.TempDir(), "state")
	require.NoError(t, os.WriteFile(state, []byte(`{"webhook": {"revision": 5}}`), 0o600))
	c := feed(t, func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Query().Get("since") {
		case "":
			fmt.Fprintln(w, `{"revision":30,"kind":"heartbeat"}`)
		case "5":
			fmt.Fprintln(w, `{"revision":6,"kind":"did.changed","scope":"s","name":"a","old":"CLOSED","new":"OPEN"}`)
		default:
			w.WriteHeader(http.StatusGone)
			fmt.Fprint(w, `{"ExceptionClass":"ChangesGone","ExceptionMessage":"gone","oldest":20,"index":3}`)
		}
	})
	n, err := notify.New(notify.Config{Client: c, Targets: []notify.Target{hook.target()}, State: state})
	require.NoError(t, err)
	err = n.Run(t.Context())
	require.ErrorIs(t, err, notify.ErrGone)
	require.ErrorContains(t, err, "webhook: messages are missing: the catalogue no longer has the changes from revision 7 to 20")
	require.ErrorContains(t, err, "stop the command, run it without the other targets and with --once --since 0")
	require.Equal(t, []string{"a"}, hook.names())
	require.True(t, n.Progress()[0].Stopped)
}

// A node that is cut off lacks the latest changes, so it cannot show that all are delivered.
func TestOnceFailsAtANodeWithoutALeader(t *testing.T) {
	t.Parallel()
	c := feed(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("X-Dapple-Consistency") == "linearizable" {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		w.Header().Set("X-Dapple-Fallback", "true")
		fmt.Fprintln(w, `{"revision":30,"kind":"heartbeat"}`)
	})
	n, err := notify.New(notify.Config{Client: c, Targets: []notify.Target{newWebhook(t).target()}, State: filepath.Join(t.TempDir(), "state"), Once: true})
	require.NoError(t, err)
	require.ErrorIs(t, n.Run(t.Context()), client.ErrBusy)
}

// A request that fails while a message is made is repeated; one that is refused ends the run.
func TestCatalogueThatFails(t *testing.T) {
	t.Parallel()
	hook := newWebhook(t)
	failures, status := 1, http.StatusInternalServerError
	c := feed(t, func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Path != "/changes" && failures > 0:
			failures--
			w.WriteHeader(status)
		case r.URL.Path != "/changes":
			fmt.Fprint(w, `{"expired_at": null}`)
		default:
			if r.URL.Query().Has("since") {
				fmt.Fprintln(w, `{"revision":6,"kind":"did.added","scope":"s","name":"a","type":"DATASET"}`)
			}
			fmt.Fprintln(w, `{"revision":6,"kind":"heartbeat"}`)
		}
	})
	run := func() error {
		n, err := notify.New(notify.Config{
			Client: c, Targets: []notify.Target{hook.target()}, State: filepath.Join(t.TempDir(), "state"), Since: new(uint64), Once: true,
		})
		require.NoError(t, err)
		return n.Run(t.Context())
	}
	require.NoError(t, run())
	require.Equal(t, []string{"a"}, hook.names())
	failures, status = 1, http.StatusForbidden
	require.ErrorContains(t, run(), "403")
}

func TestConfigurationsThatCannotWork(t *testing.T) {
	t.Parallel()
	s, hook := newSite(t), newWebhook(t)
	for name, content := range map[string]string{"empty": "", "list": "[]", "null": "null"} {
		require.NoError(t, os.WriteFile(s.state, []byte(content), 0o600))
		_, err := notify.New(notify.Config{Client: s.Client, Targets: []notify.Target{hook.target()}, State: s.state})
		require.ErrorIs(t, err, notify.ErrConfig, name)
		require.ErrorContains(t, err, "is not a state file")
	}
	for _, state := range []string{"", t.TempDir()} {
		_, err := notify.New(notify.Config{Client: s.Client, Targets: []notify.Target{hook.target()}, State: state})
		require.ErrorIs(t, err, notify.ErrConfig)
	}
	_, err := notify.New(notify.Config{Client: s.Client, Targets: []notify.Target{hook.target()}, State: filepath.Join(t.TempDir(), "no/such/folder")})
	require.ErrorContains(t, err, "no such file")

	for _, c := range []struct {
		url, password string
		make          func(notify.Address) error
		want          string
	}{
		{"ftp://host", "", newWebhookAt, "must be like http://HOST or https://HOST"},
		{"https:///path", "", newWebhookAt, "must be like"},
		{"https://joe:secret@host", "", newWebhookAt, "by the flags for that"},
		{"http://host", "secret", newWebhookAt, "others could read the password"},
		{"http://localhost", "secret", newWebhookAt, ""},
		{"https://host", "secret", newWebhookAt, ""},
		{"tcp://host", "", newBrokerAt, "must be like stomp://HOST"},
		{"stomp://host", "", newBrokerAt, "needs a destination"},
		{"http://host", "", newMailerAt, "must be like smtp://HOST"},
		{"smtp://host", "", newMailerAt, "is not a mail address"},
	} {
		a := address(t, c.url)
		a.Password = c.password
		err := c.make(a)
		if c.want == "" {
			require.NoError(t, err)
			continue
		}
		require.ErrorIs(t, err, notify.ErrConfig, c.url)
		require.ErrorContains(t, err, c.want)
		require.NotContains(t, err.Error(), "secret")
	}
}

func newWebhookAt(a notify.Address) error { _, err := notify.NewWebhook(a); return err }
func newBrokerAt(a notify.Address) error  { _, err := notify.NewBroker(a, "", ""); return err }
func newMailerAt(a notify.Address) error  { _, err := notify.NewMailer(a, "me"); return err }

func TestMetrics(t *testing.T) {
	t.Parallel()
	s, hook := newSite(t), newWebhook(t)
	n, _ := s.start(hook.target())
	s.addDatasets("a")
	require.Eventually(t, func() bool { return n.Progress()[0].Sent == 1 }, patience, 10*time.Millisecond)
	answer := httptest.NewRecorder()
	n.Handler().ServeHTTP(answer, httptest.NewRequest(http.MethodGet, "/metrics", nil))
	for _, want := range []string{
		`dapple_notify_sent_total{target="webhook"} 1`, `dapple_notify_refused_total{target="webhook"} 0`, `dapple_notify_waiting_seconds{target="webhook"} 0`,
		`dapple_notify_stopped{target="webhook"} 0`, `dapple_notify_heard_timestamp_seconds{target="webhook"}`, `dapple_notify_failures_total{target="webhook"} 0`,
	} {
		require.Contains(t, answer.Body.String(), want)
	}
}

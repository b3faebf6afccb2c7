package notify_test

import (
	"context"
	"encoding/json"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testlog"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
	"github.com/dapple-catalogue/dapple/tools/notify"
)

// patience bounds the wait for what must happen, also on a busy machine.
const patience = 2 * time.Minute

func TestMain(m *testing.M) {
	testrun.AtOnce(8)
	m.Run()
}

// received is a message as a target reads it.
type received struct {
	Type    string         `json:"event_type"`
	Payload map[string]any `json:"payload"`
	Created string         `json:"created_at"`
}

// inbox has what a target has taken.
type inbox struct {
	t  *testing.T
	mu sync.Mutex
	in []received
}

func (i *inbox) put(text []byte) {
	var m received
	if err := json.Unmarshal(text, &m); err != nil {
		i.t.Errorf("%s: %v", text, err)
	}
	i.mu.Lock()
	defer i.mu.Unlock()
	i.in = append(i.in, m)
}

func (i *inbox) all() []received {
	i.mu.Lock()
	defer i.mu.Unlock()
	return append([]received{}, i.in...)
}

func (i *inbox) types() (types []string) {
	for _, m := range i.all() {
		types = append(types, m.Type)
	}
	return types
}

// names returns the names of DIDs in the messages.
func (i *inbox) names() (names []string) {
	for _, m := range i.all() {
		names = append(names, m.Payload["name"].(string))
	}
	return names
}

// wait returns the first message of a type that is not among those that were returned before.
func (i *inbox) wait(kind string) map[string]any {
	i.t.Helper()
	var payload map[string]any
	require.Eventually(i.t, func() bool {
		i.mu.Lock()
		defer i.mu.Unlock()
		for n := range i.in {
			if i.in[n].Type == kind {
				payload, i.in[n].Type = i.in[n].Payload, "("+kind+")"
				return true
			}
		}
		return false
	}, patience, 10*time.Millisecond, "no %s came", kind)
	return payload
}

// webhook is a receiver of JSON. answer may be set to answer otherwise; it returns false to take the messages.
type webhook struct {
	inbox
	*httptest.Server
	mu     sync.Mutex
	answer func(w http.ResponseWriter, batch []json.RawMessage) bool
}

func newWebhook(t *testing.T) *webhook {
	h := &webhook{inbox: inbox{t: t}}
	h.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var batch []json.RawMessage
		if err := json.NewDecoder(r.Body).Decode(&batch); err != nil {
			t.Errorf("%s: %v", r.URL, err)
		}
		h.mu.Lock()
		defer h.mu.Unlock()
		if h.answer != nil && h.answer(w, batch) {
			return
		}
		for _, m := range batch {
			h.put(m)
		}
	}))
	t.Cleanup(h.Close)
	return h
}

func (h *webhook) answerWith(answer func(w http.ResponseWriter, batch []json.RawMessage) bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.answer = answer
}

func (h *webhook) target() notify.Target {
	target, err := notify.NewWebhook(address(h.t, h.URL))
	require.NoError(h.t, err)
	return target
}

func address(t *testing.T, text string) notify.Address {
	t.Helper()
	u, err := url.Parse(text)
	require.NoError(t, err)
	return notify.Address{URL: u, Timeout: 10 * time.Second}
}

// site is a catalogue with the scope s.
type site struct {
	*client.Client
	t     *testing.T
	state string
	log   testlog.Buffer
}

func newSite(t *testing.T) *site {
	t.Helper()
	cluster := testcluster.Start(t, 1, func(c *node.Config) {
		c.Changes.Heartbeat = time.Second // mails wait for one
		c.ExpiryInterval = 20 * time.Millisecond
	})
	c, err := client.New(client.Config{URLs: cluster.URLs(), User: testcluster.User, Password: testcluster.Password, Account: "root"})
	require.NoError(t, err)
	t.Cleanup(c.Close)
	s := &site{Client: c, t: t, state: filepath.Join(t.TempDir(), "state")}
	require.NoError(t, c.AddScope(t.Context(), "root", "s"))
	return s
}

// notifier makes one whose log is that of the site.
func (s *site) notifier(targets []notify.Target, options ...func(*notify.Config)) *notify.Notifier {
	s.t.Helper()
	cfg := notify.Config{Client: s.Client, Targets: targets, State: s.state, Logger: slog.New(slog.NewTextHandler(&s.log, nil))}
	for _, option := range options {
		option(&cfg)
	}
	n, err := notify.New(cfg)
	require.NoError(s.t, err)
	return n
}

// start runs a notifier, and returns when it follows the changes. stop ends it.
func (s *site) start(targets ...notify.Target) (n *notify.Notifier, stop func()) {
	s.t.Helper()
	n = s.notifier(targets)
	ctx, cancel := context.WithCancel(s.t.Context())
	ended := make(chan error, 1)
	go func() { ended <- n.Run(ctx) }()
	require.Eventually(s.t, func() bool {
		for _, p := range n.Progress() {
			if p.Heard.IsZero() {
				return false
			}
		}
		return true
	}, patience, 10*time.Millisecond)
	stopped := false
	stop = func() {
		if cancel(); !stopped {
			stopped = true
			require.NoError(s.t, <-ended)
		}
	}
	s.t.Cleanup(stop)
	return n, stop
}

// catchUp runs a notifier until everything is delivered.
func (s *site) catchUp(target notify.Target, options ...func(*notify.Config)) error {
	s.t.Helper()
	return s.notifier([]notify.Target{target}, append(options, func(c *notify.Config) { c.Once = true })...).Run(s.t.Context())
}

func everything(c *notify.Config) { c.Since = new(uint64) }

// addDatasets adds datasets by name, each of which gives one message.
func (s *site) addDatasets(names ...string) {
	s.t.Helper()
	for _, name := range names {
		require.NoError(s.t, s.AddDID(s.t.Context(), client.DIDName{Scope: "s", Name: name}, "DATASET"))
	}
}

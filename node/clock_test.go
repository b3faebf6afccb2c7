package node_test

import (
	"encoding/json"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

const (
	day  = 24 * time.Hour
	year = 365 * day
)

// wallClocks holds the offsets by which the clocks of node1 to node3 are ahead.
type wallClocks [3]atomic.Int64

func (w *wallClocks) set(i int, ahead time.Duration) { w[i].Store(int64(ahead)) }

func (w *wallClocks) configure(cfg *node.Config) {
	ahead := &w[cfg.NodeID[len("node")]-'1']
	cfg.Now = func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
	cfg.ExpiryInterval = 20 * time.Millisecond
}

func soon(t testing.TB, what string, is func() bool) {
	t.Helper()
	for end := time.Now().Add(2 * time.Minute); !is(); time.Sleep(20 * time.Millisecond) {
		require.True(t, time.Now().Before(end), what)
	}
}

// addDataset makes a dataset, and returns how far its date is ahead of the true time.
func (c *client) addDataset(name string, lifetime time.Duration) time.Duration {
	c.t.Helper()
	soon(c.t, "no write", func() bool {
		status := c.status(http.MethodPost, "/dids/data/"+name, map[string]any{"type": "DATASET", "lifetime": int(lifetime.Seconds())})
		require.NotEqual(c.t, http.StatusUnauthorized, status)
		return status == http.StatusCreated || status == http.StatusConflict
	})
	soon(c.t, "this node does not get the write", func() bool { return c.hasDataset(name) })
	return c.dateOf(name)
}

// requireExpiry shortens the lifetime of a dataset that this node has, and waits until it is gone.
func (c *client) requireExpiry(dataset string) {
	c.t.Helper()
	soon(c.t, "no write", func() bool { // a write with an unknown outcome may have set it too
		return c.status(http.MethodPost, "/dids/data/"+dataset+"/meta/lifetime", map[string]any{"value": 1}) == http.StatusCreated || !c.hasDataset(dataset)
	})
	soon(c.t, "lifetimes stand still", func() bool { return !c.hasDataset(dataset) })
}

func (c *client) dateOf(dataset string) time.Duration {
	c.t.Helper()
	var meta struct {
		Created string `json:"created_at"`
	}
	require.NoError(c.t, json.Unmarshal([]byte(c.must(http.MethodGet, "/dids/data/"+dataset+"/meta", nil)), &meta))
	created, err := time.Parse(time.RFC1123, meta.Created)
	require.NoError(c.t, err)
	return time.Until(created)
}

func (c *client) hasDataset(name string) bool {
	return c.status(http.MethodGet, "/dids/data/"+name+"/meta", nil) == http.StatusOK
}

func (c *client) hasAlarm(reason string) bool {
	return strings.Contains(c.must(http.MethodGet, "/cluster/status", nil), reason)
}

// withScope logs in at a node and makes the scope "data".
func withScope(t *testing.T, url string) *client {
	c := &client{t: t, base: url}
	c.login()
	c.must(http.MethodPost, "/accounts/root/scopes/data", nil)
	return c
}

// Each node in turn, and so the leader too, gets a wrong clock. Writes keep the right date, and that node
// accepts good tokens, issues none, and is not ready.
func TestOneWrongClock(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	var clocks wallClocks
	three := testcluster.Start(t, 3, clocks.configure)
	c := withScope(t, three.URLs()[0])
	c.addDataset("kept", year/2)
	for i, url := range three.URLs() {
		c.base = url
		for _, ahead := range []time.Duration{year, -year} {
			clocks.set(i, ahead)
			require.Less(t, c.addDataset("n"+string(rune('1'+i))+ahead.String(), year/2).Abs(), time.Hour)
			require.Equal(t, http.StatusServiceUnavailable, c.status(http.MethodGet, "/readyz", nil))
			other := &client{t: t, base: url}
			other.login()
			require.Empty(t, other.token)
		}
		clocks.set(i, 0)
		three.WaitReady()
	}
	c.addDataset("brief", time.Hour)
	c.requireExpiry("brief")
	require.True(t, c.hasDataset("kept"))

	for i := range clocks {
		clocks.set(i, 30*time.Minute)
	}
	three.WaitReady()
	soon(t, "the cluster does not follow its clocks", func() bool {
		return c.addDataset("later"+time.Now().Format("150405.000"), year) > 20*time.Minute
	})
}

// requireRefusal checks that a write gets 503 with a text, and has no effect.
func (c *client) requireRefusal(text string) {
	c.t.Helper()
	response, body := c.do(http.MethodPost, "/dids/data/refused", map[string]any{"type": "DATASET"}, nil)
	require.Equal(c.t, http.StatusServiceUnavailable, response.StatusCode)
	require.Contains(c.t, body, text)
	require.False(c.t, c.hasDataset("refused"))
}

// After a sleep or a stop of up to 7 days, the first write of a single node has the right date.
func TestSingleNodeFollowsItsClock(t *testing.T) {
	t.Parallel()
	var clocks wallClocks
	one := testcluster.Start(t, 1, clocks.configure)
	c := withScope(t, one.URLs()[0])
	for i, ahead := range []time.Duration{30 * time.Minute, 6 * day, 12 * day} {
		clocks.set(0, ahead)
		if i == 2 {
			one.StopNode(0)
			one.StartNode(0)
			one.WaitReady()
		}
		if i > 0 {
			require.Equal(t, http.StatusUnauthorized, c.status(http.MethodGet, "/accounts/whoami", nil), "the token has expired")
			c.login()
		}
		name := "after" + ahead.String()
		c.must(http.MethodPost, "/dids/data/"+name, map[string]any{"type": "DATASET"})
		require.InDelta(t, ahead, c.dateOf(name), float64(10*time.Minute))
		require.False(t, c.hasAlarm("clock_jumped"))
	}
}

// After a larger jump, a single node serves reads and logins, but dates nothing until its clock is set or confirmed.
func TestJumpOfASingleNode(t *testing.T) {
	t.Parallel()
	var clocks wallClocks
	one := testcluster.Start(t, 1, clocks.configure)
	c := withScope(t, one.URLs()[0])
	c.addDataset("kept", year/2)
	for _, ahead := range []time.Duration{year, -year} {
		clocks.set(0, ahead)
		c.login()
		c.requireRefusal("dapple cluster confirm-time")
		soon(t, "no alarm", func() bool { return c.hasAlarm("clock_jumped") })
		clocks.set(0, 0)
		c.login()
		require.Less(t, c.addDataset("after"+ahead.String(), year).Abs(), time.Hour)
		soon(t, "the alarm stays", func() bool { return !c.hasAlarm("clock_jumped") })
	}

	clocks.set(0, year)
	for range 2 { // a restart confirms nothing
		one.StopNode(0)
		one.StartNode(0)
		one.WaitReady()
		c.login()
		c.requireRefusal("dapple cluster confirm-time")
		require.True(t, c.hasDataset("kept"))
	}
	require.Contains(t, c.must(http.MethodGet, "/cluster/status", nil), `"not_ready"`)

	confirm := func(ahead time.Duration) int {
		return c.status(http.MethodPut, "/cluster/time", map[string]any{"time": time.Now().Add(ahead)})
	}
	require.Equal(t, http.StatusBadRequest, confirm(0))
	require.Equal(t, http.StatusOK, confirm(year))
	require.False(t, c.hasAlarm("clock_jumped"))
	require.InDelta(t, year, c.addDataset("new", time.Hour), float64(10*time.Minute))
	soon(t, "expiry does not resume", func() bool { return !c.hasDataset("kept") })
	require.True(t, c.hasDataset("new"))
}

// After a restart, two voters cannot tell whose clock is right. They date nothing, and blame neither clock.
func TestNoWriteWhileClocksDisagree(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	var clocks wallClocks
	three := testcluster.Start(t, 3, clocks.configure)
	c := withScope(t, three.URLs()[0])
	c.addDataset("old", time.Hour)
	for i := range 3 {
		three.StopNode(i)
	}
	clocks.set(1, 30*day)
	clocks.set(2, 30*day)
	three.StartNode(0)
	three.StartNode(1)
	for _, c.base = range []string{three.URLs()[1], three.URLs()[0]} {
		soon(t, "the node does not name the cause", func() bool {
			response, body := c.do(http.MethodGet, "/readyz", nil, nil)
			return response.StatusCode == http.StatusServiceUnavailable && strings.Contains(body, "the clocks of the voters disagree by ")
		})
	}
	soon(t, "the write is not refused for the clocks", func() bool {
		response, body := c.do(http.MethodPost, "/dids/data/refused", map[string]any{"type": "DATASET"}, nil)
		require.NotEqual(t, http.StatusCreated, response.StatusCode)
		return strings.Contains(body, "the clocks of the voters disagree by ")
	})

	three.StartNode(2)
	c.base = three.URLs()[1]
	soon(t, "the later clocks do not win", func() bool { return c.status(http.MethodGet, "/readyz", nil) == http.StatusOK })
	c.login()
	require.InDelta(t, 30*day, c.addDataset("new", day), float64(10*time.Minute))
	soon(t, "nothing expires", func() bool { return !c.hasDataset("old") })
}

// If the hosts of all nodes have slept, the first write waits until the voters have compared their clocks.
func TestAllNodesHaveSlept(t *testing.T) {
	t.Parallel()
	var ahead atomic.Int64
	three := testcluster.Start(t, 3, func(cfg *node.Config) {
		cfg.Now = func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
	})
	c := withScope(t, three.URLs()[0])
	ahead.Store(int64(30 * time.Minute))
	require.Greater(t, c.addDataset("first", year), 20*time.Minute)
}

// A node that starts alone cannot know that its clock is some days ahead. Its tokens must not outlive that.
func TestTokenFromTheFuture(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	var clocks wallClocks
	three := testcluster.Start(t, 3, clocks.configure)
	c := withScope(t, three.URLs()[0])
	for i := range 3 {
		three.StopNode(i)
	}
	clocks.set(0, 6*24*time.Hour)
	three.StartNode(0)
	c.base = three.URLs()[0]
	c.login()
	require.NotEmpty(t, c.token)
	three.StartNode(1)
	three.StartNode(2)
	c.base = three.URLs()[1]
	soon(t, "not ready", func() bool { return c.status(http.MethodGet, "/readyz", nil) == http.StatusOK })
	require.Equal(t, http.StatusUnauthorized, c.status(http.MethodGet, "/accounts/whoami", nil))
}

// The clock of a single node was some days ahead during a write. No later write gets that date.
func TestNoWriteWhileTheLogTimeIsAhead(t *testing.T) {
	t.Parallel()
	var clocks wallClocks
	one := testcluster.Start(t, 1, clocks.configure)
	c := withScope(t, one.URLs()[0])
	clocks.set(0, 3*day)
	c.login()
	c.addDataset("early", year)
	clocks.set(0, 0)
	c.login()
	c.requireRefusal("dapple cluster confirm-time")
	c.must(http.MethodPut, "/cluster/time", map[string]any{"time": time.Now()})
	c.requireRefusal("the log time is 7")
	require.Contains(t, c.must(http.MethodGet, "/cluster/status", nil), `"not_ready"`)
	c.must(http.MethodGet, "/readyz", nil)

	clocks.set(0, 3*day)
	c.login()
	require.InDelta(t, 3*day, c.addDataset("late", year), float64(10*time.Minute))
}

package server

import (
	"net/url"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

func TestLevelsOfReads(t *testing.T) {
	ts := writer(t, nil, defaultOf(levelSession))
	ts.Store.Advance(7)
	ts.Freshness.Heard = 3 * time.Millisecond
	contacts := map[consistencyLevel]string{levelLocal: "0.012", levelSession: "0.012", levelBounded: "0.003", levelLinearizable: "0.003"}
	for name, test := range map[string]struct {
		query   string
		options []apitest.Option
		want    consistencyLevel
	}{
		"none":            {"", nil, levelLocal},
		"cookie":          {"", []apitest.Option{apitest.Header("Cookie", ourCookie+"7")}, levelSession},
		"another's":       {"", []apitest.Option{apitest.Header("Cookie", edge.SessionCookie+"=c2010000000000000000000000000000:9")}, levelLocal},
		"least index":     {"", []apitest.Option{apitest.Header(headerMinIndex, "7")}, levelSession},
		"header":          {"", []apitest.Option{apitest.Header(headerLevel, "linearizable")}, levelLinearizable},
		"query":           {"?consistency=linearizable", nil, levelLinearizable},
		"both":            {"?consistency=session", []apitest.Option{apitest.Header(headerLevel, "session")}, levelSession},
		"session of none": {"?consistency=session", nil, levelSession},
		"bounded":         {"?consistency=bounded&max_stale=5s", nil, levelBounded},
		"bounded, mixed":  {"?consistency=bounded", []apitest.Option{apitest.Header(headerMaxStale, "0.5")}, levelBounded},
		"local, ahead":    {"?consistency=local", []apitest.Option{apitest.Header("Cookie", ourCookie+"99")}, levelLocal},
		"local, least":    {"?consistency=local", []apitest.Option{apitest.Header(headerMinIndex, "99")}, levelLocal},
	} {
		t.Run(name, func(t *testing.T) {
			ts.Freshness.Age = 12_400 * time.Microsecond
			got := ts.Do("GET", "/r"+test.query, "", test.options...).Want(t, 200, "")
			require.Equal(t, string(test.want), got.Header().Get(headerLevel))
			require.Equal(t, "7", got.Header().Get(edge.HeaderIndex))
			require.Equal(t, contacts[test.want], got.Header().Get(headerContact))
		})
	}
	require.Contains(t, ts.Do("GET", "/metrics", "").Body.String(), `dapple_http_reads_total{level="local",outcome="served"} 4`)
	ts.Freshness.Alone = true
	got := ts.Do("GET", "/r", "").Want(t, 200, "")
	require.Empty(t, got.Header().Values(headerContact), "there never was a leader")
}

func TestInvalidConsistencyLevels(t *testing.T) {
	ts := writer(t, nil)
	for name, test := range map[string]struct {
		query   string
		options []apitest.Option
	}{
		"unknown":          {"?consistency=strong", nil},
		"empty":            {"?consistency=", nil},
		"unknown header":   {"", []apitest.Option{apitest.Header(headerLevel, "Local")}},
		"two":              {"?consistency=local", []apitest.Option{apitest.Header(headerLevel, "session")}},
		"no bound":         {"?consistency=bounded", nil},
		"a bound alone":    {"?max_stale=5", nil},
		"another's bound":  {"?consistency=linearizable&max_stale=5", nil},
		"negative":         {"?consistency=bounded&max_stale=-1", nil},
		"negative time":    {"?consistency=bounded&max_stale=-1s", nil},
		"no time":          {"?consistency=bounded&max_stale=soon", nil},
		"no number":        {"?consistency=bounded&max_stale=NaN", nil},
		"two bounds":       {"?consistency=bounded&max_stale=5", []apitest.Option{apitest.Header(headerMaxStale, "6")}},
		"no index":         {"", []apitest.Option{apitest.Header(headerMinIndex, "x")}},
		"a negative index": {"?consistency=local", []apitest.Option{apitest.Header(headerMinIndex, "-1")}},
	} {
		t.Run(name, func(t *testing.T) {
			got := ts.Do("GET", "/r"+test.query, "", test.options...).Want(t, 400, "ValueError")
			require.Empty(t, got.Header().Get(headerLevel))
			ts.Do("POST", "/w"+test.query, "", test.options...).Want(t, 201, "") // no read
		})
	}
	got := ts.Do("GET", "/r?consistency=x", "")
	for _, l := range []consistencyLevel{levelLocal, levelSession, levelBounded, levelLinearizable} {
		require.Contains(t, got.Raw("ExceptionMessage"), string(l))
	}
}

func TestBoundsAsTheyAreWritten(t *testing.T) {
	ts := writer(t, nil)
	for text, want := range map[string]time.Duration{
		"5": 5 * time.Second, "0.25": 250 * time.Millisecond, "0": 0, "150ms": 150 * time.Millisecond, "1h": time.Hour,
	} {
		ts.Freshness.Limit = -1
		ts.Do("GET", "/r?consistency=bounded&max_stale="+url.QueryEscape(text), "").Want(t, 200, "")
		require.Equal(t, want, ts.Freshness.Limit, text)
	}
	ts.Do("GET", "/r?consistency=bounded&max_stale=1e300", "").Want(t, 200, "")
	require.Greater(t, ts.Freshness.Limit, 100*365*24*time.Hour)
}

// A level that this node cannot give is refused, and waits for what it can get in time. The refusal
// tells how things are then.
func TestConsistencyLevelTimesOut(t *testing.T) {
	ts := writer(t, nil, func(c *edge.Config) { c.Limits.Wait = 20 * time.Millisecond })
	defer ts.fresh.stop()
	set := func(err error, index uint64) {
		ts.Freshness.Change(func(f *apitest.Freshness) { f.Err, f.Index, f.Age, f.Heard = err, index, time.Second, 6*time.Second })
	}

	for _, query := range []string{"?consistency=bounded&max_stale=1", "?consistency=linearizable"} {
		set(apitest.Fault(command.CodeNoLeader), 0)
		got := ts.Do("GET", "/r"+query, "").Want(t, 503, "ResourceTemporaryUnavailable")
		require.Equal(t, "1", got.Header().Get("Retry-After"))
		require.Empty(t, got.Header().Get(headerLevel))
		require.Equal(t, "6.000", got.Header().Get(headerContact))
		set(nil, ts.Store.AppliedIndex()+1)
		ts.Do("GET", "/r"+query, "").Want(t, 503, "ResourceTemporaryUnavailable")
		set(nil, 0)
		ts.Do("GET", "/r"+query, "", apitest.Header("Cookie", ourCookie+"99")).Want(t, 503, "ResourceTemporaryUnavailable")
	}
	ts.Do("GET", "/r", "", apitest.Header(headerMinIndex, "99")).Want(t, 503, "ResourceTemporaryUnavailable")
	require.Contains(t, ts.Do("GET", "/metrics", "").Body.String(), `dapple_http_reads_total{level="bounded",outcome="refused"} 3`)
	set(apitest.Fault(command.CodeNoLeader), 0)
	ts.Do("GET", "/r?consistency=local", "").Want(t, 200, "")
	ts.Do("GET", "/r?consistency=session", "").Want(t, 200, "")
}

func TestLinearizableReadsWaitForTheIndex(t *testing.T) {
	ts := writer(t, nil, func(c *edge.Config) { c.Limits.Wait = time.Minute })
	ts.Freshness.Index = 7
	done := make(chan apitest.Answer)
	go func() { done <- ts.Do("GET", "/r?consistency=linearizable", "") }()
	ts.Store.AwaitWaiter(t)
	ts.Store.Advance(8)
	got := (<-done).Want(t, 200, "")
	require.Equal(t, "8", got.Header().Get(edge.HeaderIndex))
}

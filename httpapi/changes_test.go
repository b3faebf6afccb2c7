package httpapi

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/klauspost/compress/gzip"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

const typeEvents, headerLastEvent = "text/event-stream", "Last-Event-ID"

// feed is a request for changes that is being read.
type feed struct {
	t        *testing.T
	response *http.Response
	lines    *bufio.Reader
	cancel   context.CancelFunc
}

// follow begins a feed at a server that listens; the caller closes it.
func follow(t *testing.T, base, query string, options ...apitest.Option) *feed {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, base+"/changes"+query, nil)
	require.NoError(t, err)
	request.Header.Set(rucio.HeaderToken, "as-root")
	for _, change := range options {
		change(request)
	}
	transport := &http.Transport{DisableKeepAlives: true, DisableCompression: true}
	response, err := transport.RoundTrip(request)
	require.NoError(t, err)
	f := &feed{t, response, bufio.NewReader(response.Body), cancel}
	t.Cleanup(f.close)
	return f
}

func (f *feed) close() {
	f.cancel()
	f.response.Body.Close()
}

// next returns the next event.
func (f *feed) next() map[string]any {
	f.t.Helper()
	line, err := f.lines.ReadString('\n')
	require.NoError(f.t, err)
	return decodeEvent(f.t, line)
}

func decodeEvent(t *testing.T, line string) (event map[string]any) {
	t.Helper()
	require.NoError(t, json.Unmarshal([]byte(line), &event), line)
	return event
}

func (ts *testServer) register(names ...string) {
	ts.T.Helper()
	var files []string
	for _, name := range names {
		files = append(files, fmt.Sprintf(`{"scope": "s", "name": %q, "bytes": 7, "adler32": "0cc737eb"}`, name))
	}
	ts.Do("POST", "/replicas", `{"rse": "ONE", "files": [`+strings.Join(files, ",")+`]}`).Want(ts.T, 201, "")
}

// present returns what a feed has until now, without its heartbeat, and the revision that the
// heartbeat tells.
func (ts *testServer) present(query string) (events []map[string]any, revision uint64) {
	ts.T.Helper()
	got := ts.Do("GET", "/changes?follow=false&"+query, "").Want(ts.T, 200, "")
	lines := got.Lines(ts.T)
	for _, line := range lines {
		events = append(events, line.(map[string]any))
	}
	last := events[len(events)-1]
	require.Equal(ts.T, "heartbeat", last["kind"])
	return events[:len(events)-1], uint64(last["revision"].(float64))
}

func kindsOf(events []map[string]any) (kinds []string) {
	for _, e := range events {
		kinds = append(kinds, e["kind"].(string))
	}
	return kinds
}

func TestChangesOfThePresent(t *testing.T) {
	ts := newReplicaServer(t)
	_, from := ts.present("since=0")
	ts.register("new")
	ts.Do("PUT", "/replicas", `{"rse": "ONE", "files": [{"scope": "s", "name": "new", "state": "U"}]}`).Want(t, 200, "")
	ts.Do("DELETE", "/replicas", `{"rse": "ONE", "files": [{"scope": "s", "name": "new"}]}`).Want(t, 200, "")
	events, last := ts.present("since=" + strconv.FormatUint(from, 10))
	require.Equal(t, []string{"did.added", "replica.added", "replica.changed", "replica.deleted", "did.deleted"}, kindsOf(events))
	for i, e := range events {
		require.EqualValues(t, from+uint64(i)+1, e["revision"])
		at, err := time.Parse("2006-01-02T15:04:05.000000Z", e["time"].(string))
		require.NoError(t, err)
		require.EqualValues(t, 2026, at.Year())
		delete(e, "revision")
		delete(e, "index")
		delete(e, "time")
	}
	require.EqualValues(t, from+5, last)
	require.Equal(t, map[string]any{
		"kind": "did.added", "scope": "s", "name": "new", "account": "root", "type": "FILE", "bytes": 7.0, "adler32": "0cc737eb",
	}, events[0])
	require.Equal(t, map[string]any{
		"kind": "replica.changed", "scope": "s", "name": "new", "rse": "ONE", "old": "AVAILABLE", "new": "UNAVAILABLE", "account": "root",
	}, events[2])
	// From the middle of a command on, and with nothing left.
	events, _ = ts.present("since=" + strconv.FormatUint(from+1, 10))
	require.Equal(t, "replica.added", events[0]["kind"])
	events, again := ts.present("since=" + strconv.FormatUint(last, 10))
	require.Empty(t, events)
	require.Equal(t, last, again)
	events, again = ts.present("")
	require.Empty(t, events, "without since only what comes")
	require.Equal(t, last, again)
}

// A part of the feed ends where the request says, and its heartbeat tells that place.
func TestChangesUntilARevision(t *testing.T) {
	ts := newReplicaServer(t)
	all, last := ts.present("since=0")
	middle := uint64(all[len(all)/2]["revision"].(float64))
	early, end := ts.present(fmt.Sprintf("since=0&until=%d", middle))
	require.Equal(t, all[:len(all)/2+1], early)
	require.Equal(t, middle, end)
	late, end := ts.present(fmt.Sprintf("since=%d&until=%d", middle, last+9))
	require.Equal(t, all[len(all)/2+1:], late)
	require.Equal(t, last, end)
	none, _ := ts.present(fmt.Sprintf("since=%d&until=1", middle))
	require.Empty(t, none)
}

func TestChangesAreFiltered(t *testing.T) {
	ts := newReplicaServer(t)
	for query, want := range map[string]int{
		"scope=s&kind=did": 2, "scope=x": 0, "kind=replica.added": 3, "kind=replica": 3, "kind=replica.added,did.added": 5,
		"rse_expression=TWO&kind=replica": 1, "rse_expression=ONE%7CTWO&kind=replica": 3, "rse_expression=NONE": 0, "kind=scope,account": 3,
	} {
		events, last := ts.present("since=0&" + query)
		require.Len(t, events, want, query)
		require.Positive(t, last, "%s: the position still advances", query)
	}
	// An RSE that comes to be is found from then on.
	events, _ := ts.present("since=0&rse_expression=tier%3D1&kind=replica,rse")
	require.Empty(t, events)
	ts.Do("POST", "/rses/ONE/attr/tier", `{"value": "1"}`).Want(t, 201, "")
	events, _ = ts.present("since=0&rse_expression=tier%3D1&kind=replica")
	require.Len(t, events, 2)
}

func TestChangesRefuse(t *testing.T) {
	ts := newReplicaServer(t, func(c *Config) { c.Limits.Wait = time.Millisecond })
	for query, class := range map[string]string{
		"since=x": "ValueError", "since=-1": "ValueError", "since=": "ValueError", "follow=maybe": "TypeError", "until=0": "ValueError", "until=x": "ValueError",
		"heartbeat=x": "ValueError", "heartbeat=1ms": "ValueError", "heartbeat=600": "ValueError", "rse_expression=%28": "InvalidRSEExpression",
	} {
		ts.Do("GET", "/changes?"+query, "").Want(t, 400, class)
	}
	ts.Do("GET", "/changes?since=0&follow=false", "", apitest.Header(headerLastEvent, "x")).Want(t, 400, "ValueError")
	ts.Do("GET", "/changes", "", apitest.Header("Accept", "text/html")).Want(t, 406, "UnsupportedRequestedContentType")
	for _, follow := range []string{"true", "false"} {
		require.Contains(t, ts.Do("GET", "/changes?since=99999&follow="+follow, "").Want(t, 410, "ChangesGone").Body.String(), "has not reached revision 99999")
	}
	defer func() { require.NoError(t, ts.Shutdown(t.Context())) }()
	ts.loseLeader() // the node cannot tell whether the cluster has that revision
	ts.Do("GET", "/changes?since=99999&follow=false&consistency=local", "").Want(t, 503, "ResourceTemporaryUnavailable")
	ts.Do("GET", "/changes", "", apitest.Header(rucio.HeaderToken, "none")).Want(t, 401, "CannotAuthenticate")
}

func TestChangesThatAreGone(t *testing.T) {
	ts := newReplicaServer(t)
	ts.register("one")
	_, last := ts.present("since=0")
	ts.Store.Tx.Trim(last - 1)
	body := ts.Do("GET", "/changes?since=3", "").Want(t, 410, "ChangesGone").Value(t).(map[string]any)
	require.EqualValues(t, last-1, body["oldest"])
	require.Positive(t, body["index"])
	all, _ := ts.present("since=0")
	require.Len(t, all, 1, "whatever is kept")
	ts.Do("GET", "/changes?follow=false&since="+strconv.FormatUint(last-1, 10), "").Want(t, 200, "")
}

// 0 stands for what is kept, however much that is.
func TestAllThatIsKeptOfATrimmedFeed(t *testing.T) {
	ts := newReplicaServer(t)
	ts.register("one")
	_, last := ts.present("since=0")
	ts.Store.Tx.Trim(last - 1)
	events, end := ts.present("since=0")
	require.Len(t, events, 1)
	require.Equal(t, last, end)
}

func TestFollowChanges(t *testing.T) {
	ts := newReplicaServer(t, func(c *Config) { c.Changes.Heartbeat = 50 * time.Millisecond })
	f := follow(t, ts.Start(), "")
	require.Equal(t, edge.TypeLines, f.response.Header.Get("Content-Type"))
	require.NotEmpty(t, f.response.Header.Get("X-Dapple-Index"))
	first := f.next()
	require.Equal(t, "heartbeat", first["kind"], "at once: the reader is at the end")
	require.Equal(t, first["revision"], f.next()["revision"], "nothing has come")
	for _, name := range []string{"x", "y"} {
		ts.register(name)
		var got []string
		for len(got) < 2 {
			if e := f.next(); e["kind"] != "heartbeat" {
				got = append(got, e["kind"].(string)+" "+e["name"].(string))
			}
		}
		require.Equal(t, []string{"did.added " + name, "replica.added " + name}, got)
	}
	require.EqualValues(t, 1, gaugeValue(t, ts, "dapple_changes_readers"))
	require.Zero(t, ts.Store.Open.Load(), "no view is held while the reader waits")
	f.close()
	require.Eventually(t, func() bool { return gaugeValue(t, ts, "dapple_changes_readers") == 0 }, time.Minute, 5*time.Millisecond)
}

func gaugeValue(t *testing.T, ts *testServer, name string) float64 {
	t.Helper()
	families, err := ts.Registry().Gather()
	require.NoError(t, err)
	for _, family := range families {
		if family.GetName() == name {
			return family.Metric[0].GetGauge().GetValue()
		}
	}
	t.Fatalf("no metric %s", name)
	return 0
}

// A feed from a position that this node has not reached waits for it and sends no earlier events.
func TestFollowFromLater(t *testing.T) {
	ts := newReplicaServer(t, func(c *Config) { c.Changes.Heartbeat = 20 * time.Millisecond })
	_, last := ts.present("since=0")
	ts.loseLeader() // or the node would know that the cluster has not reached that position either
	f := follow(t, ts.Start(), "?consistency=local&since="+strconv.FormatUint(last+3, 10))
	ts.Freshness.Change(func(f *apitest.Freshness) { f.Err = nil })
	require.EqualValues(t, last+3, f.next()["revision"])
	ts.register("x", "y")
	for {
		e := f.next()
		if e["kind"] == "heartbeat" {
			require.GreaterOrEqual(t, e["revision"], float64(last+3))
			continue
		}
		require.EqualValues(t, last+4, e["revision"])
		require.Equal(t, "replica.added", e["kind"])
		require.Equal(t, "y", e["name"])
		return
	}
}

func TestChangesAsServerSentEvents(t *testing.T) {
	ts := newReplicaServer(t)
	_, last := ts.present("since=0")
	ts.register("x")
	got := ts.Do("GET", "/changes?follow=false&since=0", "", apitest.Header("Accept", typeEvents), apitest.Header(headerLastEvent, strconv.FormatUint(last+1, 10)))
	require.Equal(t, typeEvents, got.Want(t, 200, "").Header().Get("Content-Type"))
	parts := strings.Split(strings.TrimSuffix(got.Body.String(), "\n\n"), "\n\n")
	require.Len(t, parts, 2)
	for i, kind := range []string{"replica.added", "heartbeat"} {
		id, data, found := strings.Cut(parts[i], "\n")
		require.True(t, found)
		require.Equal(t, "id: "+strconv.FormatUint(last+2, 10), id)
		require.Equal(t, kind, decodeEvent(t, strings.TrimPrefix(data, "data: "))["kind"])
	}
}

// A list of more than a chunk comes whole, compressed as it comes.
func TestChangesInChunks(t *testing.T) {
	ts := newReplicaServer(t)
	_, last := ts.present("since=0")
	var names []string
	for i := range 3000 {
		names = append(names, fmt.Sprintf("many/%06d", i))
	}
	ts.register(names...)
	f := follow(t, ts.Start(), fmt.Sprintf("?since=%d&follow=false", last), apitest.Header("Accept-Encoding", "gzip"))
	require.Equal(t, "gzip", f.response.Header.Get("Content-Encoding"))
	plain, err := gzip.NewReader(f.lines)
	require.NoError(t, err)
	lines := bufio.NewScanner(plain)
	for i := range 6000 {
		require.True(t, lines.Scan())
		require.EqualValues(t, last+uint64(i)+1, decodeEvent(t, lines.Text())["revision"])
	}
	require.True(t, lines.Scan())
	require.Equal(t, "heartbeat", decodeEvent(t, lines.Text())["kind"])
	require.False(t, lines.Scan())
	require.NoError(t, lines.Err())
}

// If events are trimmed before a reader has reached them, the reader is disconnected: it must not miss
// them silently.
func TestTrimOvertakesReader(t *testing.T) {
	ts := newReplicaServer(t)
	f := follow(t, ts.Start(), "")
	require.Equal(t, "heartbeat", f.next()["kind"])
	ts.Store.Mu.Lock()
	ts.Store.Tx.Trim(ts.Store.Revision + 10)
	ts.Store.Mu.Unlock()
	ts.Store.Advance(ts.Store.AppliedIndex() + 1)
	_, err := io.ReadAll(f.lines)
	require.ErrorIs(t, err, io.ErrUnexpectedEOF)
}

func TestFeedsEndInOrder(t *testing.T) {
	ts := newReplicaServer(t, func(c *Config) { c.Changes.Readers, c.Changes.Heartbeat = 2, 20*time.Millisecond })
	base := ts.Start()
	tokens := &switchableTokens{}
	ts.authenticateBy(tokens)
	a, b := follow(t, base, ""), follow(t, base, "")
	a.next()
	b.next()
	ts.Do("GET", "/changes", "").Want(t, 503, "ResourceTemporaryUnavailable")
	tokens.refuse.Store(true)
	_, err := io.ReadAll(a.lines)
	require.NoError(t, err, "the token is gone: the feed ends, properly")
	_, err = io.ReadAll(b.lines)
	require.NoError(t, err)
	tokens.refuse.Store(false)
	c := follow(t, base, "?heartbeat=5m")
	c.next()
	tokens.refuse.Store(true)
	_, err = io.ReadAll(c.lines)
	require.NoError(t, err, "the token is gone long before the next heartbeat")
	tokens.refuse.Store(false)
	c = follow(t, base, "?heartbeat=5m")
	require.Equal(t, "no", c.response.Header.Get("X-Accel-Buffering"))
	c.next()
	require.NoError(t, ts.Shutdown(t.Context()))
	_, err = io.ReadAll(c.lines)
	require.NoError(t, err, "the server stops: the feed ends, properly")
}

// switchableTokens are fakeTokens that can stop taking any.
type switchableTokens struct {
	fakeTokens
	refuse atomic.Bool
}

func (s *switchableTokens) Authenticate(req *edge.Request) (*edge.Principal, error) {
	if s.refuse.Load() {
		return nil, command.Errorf(command.CodeCannotAuthenticate, "no more")
	}
	return s.fakeTokens.Authenticate(req)
}

func TestConditionalWrites(t *testing.T) {
	ts := newReplicaServer(t)
	version := func(name string) uint64 {
		t.Helper()
		line := ts.Do("GET", "/replicas/s/"+name+"?versions=true", "").Want(t, 200, "").Lines(t)[0].(map[string]any)
		return uint64(line["versions"].(map[string]any)["ONE"].(float64))
	}
	require.NotContains(t, ts.Do("GET", "/replicas/s/a", "").Want(t, 200, "").Lines(t)[0], "versions")
	listed := ts.Do("POST", "/replicas/list", `{"dids": [{"scope": "s", "name": "a"}], "versions": true}`).Want(t, 200, "").Lines(t)[0].(map[string]any)
	require.Len(t, listed["versions"], 2, "one for each RSE")
	listed = ts.Do("POST", "/replicas/list", `{"dids": [{"scope": "s", "name": "a"}], "times": true}`).Want(t, 200, "").Lines(t)[0].(map[string]any)
	require.Equal(t, map[string]any{"ONE": "Thu, 01 Jan 2026 10:00:00 UTC", "TWO": "Thu, 01 Jan 2026 10:00:00 UTC"}, listed["updated_at"])
	a, b := version("a"), version("dir/b")
	events, _ := ts.present("since=0&kind=replica&rse_expression=ONE")
	require.EqualValues(t, a, events[0]["revision"], "a version is the revision of the event that made it")

	put := func(a, b uint64) apitest.Answer {
		return ts.Do("PUT", "/replicas", fmt.Sprintf(`{"rse": "ONE", "files": [
			{"scope": "s", "name": "a", "state": "A"}, {"scope": "s", "name": "a", "state": "A", "if_version": %d},
			{"scope": "s", "name": "dir/b", "state": "A", "if_version": %d}]}`, a, b))
	}
	body := put(a, b+7).Want(t, 412, "PreconditionFailed").Value(t).(map[string]any)
	require.EqualValues(t, 1, body["count"])
	require.Equal(t, []any{map[string]any{"scope": "s", "name": "dir/b", "if_version": float64(b + 7), "version": float64(b)}}, body["items"])
	put(a, b).Want(t, 200, "")
	require.Greater(t, version("a"), b)
	put(a, b).Want(t, 412, "PreconditionFailed")

	remove := func(name string, version uint64) apitest.Answer {
		return ts.Do("DELETE", "/replicas", fmt.Sprintf(`{"rse": "ONE", "files": [{"scope": "s", "name": %q, "if_version": %d}]}`, name, version))
	}
	body = remove("none", 5).Want(t, 412, "PreconditionFailed").Value(t).(map[string]any)
	require.Nil(t, body["items"].([]any)[0].(map[string]any)["version"])
	remove("dir/b", b).Want(t, 412, "PreconditionFailed")
	remove("dir/b", version("dir/b")).Want(t, 200, "")
	for _, bad := range []string{"0", "-1", `"5"`, "1.5", "null"} {
		ts.Do("PUT", "/replicas", `{"rse": "ONE", "files": [{"scope": "s", "name": "a", "state": "A", "if_version": `+bad+`}]}`).Want(t, 400, "InvalidObject")
	}
	ts.Do("POST", "/replicas", `{"rse": "ONE", "files": [{"scope": "s", "name": "a", "bytes": 5, "if_version": 1}]}`).Want(t, 400, "InvalidObject")
}

// One account leaves places at the change feed to others.
func TestOneAccountCannotFillTheFeed(t *testing.T) {
	ts := newReplicaServer(t, func(c *Config) { c.Changes.Readers = 12 })
	base := ts.Start()
	for range 3 {
		follow(t, base, "").next()
	}
	got := ts.Do("GET", "/changes", "").Want(t, 503, "ResourceTemporaryUnavailable")
	require.Equal(t, "10", got.Header().Get("Retry-After"))
	ts.Do("GET", "/changes?follow=false&since=0", "", apitest.As("joe")).Want(t, 200, "")
	require.EqualValues(t, 1, apitest.CounterValue(t, ts.Registry(), "dapple_http_limit_refusals_total", "limit", "changes_share"))
}

package shadow

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// answering starts a server.
func answering(t *testing.T, answer http.HandlerFunc) string {
	t.Helper()
	server := httptest.NewServer(answer)
	t.Cleanup(server.Close)
	return server.URL
}

// The proxy ends an idle connection before Rucio does: a write that is sent just then would fail.
func TestEndsIdleConnections(t *testing.T) {
	ended := make(chan struct{})
	rucio := httptest.NewUnstartedServer(http.NotFoundHandler())
	rucio.Config.ConnState = func(_ net.Conn, state http.ConnState) {
		if state == http.StateClosed {
			close(ended)
		}
	}
	rucio.Start()
	t.Cleanup(rucio.Close)
	s := newSite(t, Config{Upstream: rucio.URL, Targets: []string{rucio.URL}})
	s.send(http.MethodGet, "/none", "", nil)
	select {
	case <-ended:
	case <-time.After(30 * time.Second): // less than Go's own limit
		t.Fatal("the connection stays open")
	}
}

// A client gets the beginning of a list before Rucio has sent the end.
func TestStreams(t *testing.T) {
	seen := make(chan struct{})
	rucio := answering(t, func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, "{\"name\":\"first\"}\n")
		w.(http.Flusher).Flush()
		<-seen
		_, _ = io.WriteString(w, "{\"name\":\"second\"}\n")
	})
	dapple := answering(t, func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, "{\"name\":\"second\"}\n{\"name\":\"first\"}\n")
	})
	s := newSite(t, Config{Upstream: rucio, Targets: []string{dapple}})
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, s.url+"/replicas/a/b", nil)
	require.NoError(t, err)
	response, err := http.DefaultTransport.RoundTrip(request)
	require.NoError(t, err)
	defer response.Body.Close()
	lines := bufio.NewReader(response.Body)
	first, err := lines.ReadString('\n')
	require.NoError(t, err)
	require.Contains(t, first, "first")
	close(seen)
	rest, err := io.ReadAll(lines)
	require.NoError(t, err)
	require.Contains(t, string(rest), "second")
	require.Equal(t, map[Outcome]int64{Same: 1}, s.end().Requests)
}

// The request reaches Rucio, and the answer the client, as they were sent.
func TestProxyForwardsUnchanged(t *testing.T) {
	var packed bytes.Buffer
	packer := gzip.NewWriter(&packed)
	_, _ = packer.Write([]byte(`{"a":1}`))
	require.NoError(t, packer.Close())
	rucio := answering(t, func(w http.ResponseWriter, r *http.Request) {
		require.Equal(t, "/dids/s/a%2Fb?x=1;y=%20&z", r.RequestURI)
		require.Equal(t, "gzip", r.Header.Get("Accept-Encoding"))
		w.Header().Set("Content-Encoding", "gzip")
		w.Header().Set("X-Own", "kept")
		_, _ = w.Write(packed.Bytes())
	})
	dapple := answering(t, func(w http.ResponseWriter, r *http.Request) {
		require.Equal(t, "/dids/s/a%2Fb?x=1;y=%20&z", r.RequestURI)
		_, _ = io.WriteString(w, `{"a":1}`)
	})
	s := newSite(t, Config{Upstream: rucio, Targets: []string{dapple}})
	got := s.send(http.MethodGet, "/dids/s/a%2Fb?x=1;y=%20&z", "", map[string]string{"Accept-Encoding": "gzip"})
	require.Equal(t, packed.Bytes(), got.body)
	require.Equal(t, "kept", got.header.Get("X-Own"))
	require.Equal(t, map[Outcome]int64{Same: 1}, s.end().Requests)
}

// A redirect to Rucio itself must not lead clients past the proxy.
func TestRedirects(t *testing.T) {
	rucio := answering(t, func(w http.ResponseWriter, r *http.Request) {
		to := "https://elsewhere.example.org/x"
		if r.URL.Path == "/base/scopes/owner" {
			to = "http://" + r.Host + "/base/scopes/owner/?a=1"
		}
		w.Header().Set("Location", to)
		w.WriteHeader(http.StatusPermanentRedirect)
	})
	s := newSite(t, Config{Upstream: rucio + "/base/", Targets: []string{rucio}})
	require.Equal(t, "/scopes/owner/?a=1", s.send(http.MethodGet, "/scopes/owner", "", nil).header.Get("Location"))
	require.Equal(t, "https://elsewhere.example.org/x", s.send(http.MethodGet, "/scopes/", "", nil).header.Get("Location"))
	require.Equal(t, map[Outcome]int64{NotRucio: 2}, s.end().Requests)
}

func TestRequestsThatAreNotCompared(t *testing.T) {
	rucio := answering(t, func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/dids/s/fails":
			w.WriteHeader(http.StatusInternalServerError)
		case "/dids/s/large":
			_, _ = io.Copy(w, io.LimitReader(zeros{}, maxBody+1))
		case "/opendata/dids":
			http.NotFound(w, r)
		}
	})
	dapple := answering(t, func(http.ResponseWriter, *http.Request) { t.Error("Dapple was asked") })
	s := newSite(t, Config{Upstream: rucio, Targets: []string{dapple}, ReadsOnly: true})
	for _, path := range []string{"/dids/s/fails", "/dids/s/large", "/opendata/dids", "/cluster/settings"} {
		s.send(http.MethodGet, path, "", nil)
	}
	s.send(http.MethodPost, "/dids/s/new", "{}", nil)
	require.Equal(t, map[Outcome]int64{RucioFailed: 1, NotCompared: 1, NotRucio: 2, LeftOut: 1}, s.end().Requests)
	s.requireFree()
}

type zeros struct{}

func (zeros) Read(p []byte) (int, error) { return len(p), nil }

// Without place in the queue, clients are still answered.
func TestDrops(t *testing.T) {
	rucio := answering(t, func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "Rucio") })
	s := newSite(t, Config{Upstream: rucio, Targets: []string{rucio}})
	s.shadow.Stop()
	<-s.ended
	for range queueLength {
		s.shadow.queue <- &exchange{}
	}
	require.Equal(t, "Rucio", s.do(http.MethodGet, "/dids/s/a", ""))
	require.Equal(t, map[Outcome]int64{Dropped: 1}, s.shadow.Report().Summary().Requests)
	s.requireFree()
}

func TestRucioIsDown(t *testing.T) {
	down := httptest.NewServer(nil)
	down.Close()
	s := newSite(t, Config{Upstream: down.URL, Targets: []string{down.URL}})
	got := s.send(http.MethodGet, "/dids/s/a", "", nil)
	require.Equal(t, http.StatusBadGateway, got.status)
	require.Contains(t, s.log.String(), "Rucio does not answer")
	require.Empty(t, s.end().Requests)
}

// A difference that is gone when both are asked again is not reported.
func TestRecheck(t *testing.T) {
	var asked int
	rucio := answering(t, func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "stays") {
			_, _ = io.WriteString(w, `{"type":"DATASET"}`)
			return
		}
		asked++
		if asked > 1 {
			_, _ = io.WriteString(w, `{"type":"FILE"}`)
		} else {
			_, _ = io.WriteString(w, `{"type":"CONTAINER"}`)
		}
	})
	dapple := answering(t, func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, `{"type":"FILE"}`) })
	s := newSite(t, Config{Upstream: rucio, Targets: []string{dapple}, RecheckAfter: 1 << 40})
	s.send(http.MethodGet, "/dids/s/passes", "", nil)
	s.send(http.MethodGet, "/dids/s/stays", "", nil)
	summary := s.end()
	require.Equal(t, map[Outcome]int64{Passing: 1, Different: 1}, summary.Requests)
	require.Equal(t, "/dids/s/stays", summary.Differences[0].Example)
}

func TestReportHandler(t *testing.T) {
	rucio := answering(t, func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, `{"type":"FILE"}`) })
	dapple := answering(t, func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusNotFound) })
	s := newSite(t, Config{Upstream: rucio, Targets: []string{dapple}})
	s.send(http.MethodGet, "/dids/s/a", "", nil)
	s.end()
	for path, want := range map[string]string{
		"/":        `"what": "Rucio 200, Dapple 404"`,
		"/metrics": `dapple_shadow_differences_total{known="no",route="GET /dids/{scope}/{name}"} 1`,
	} {
		w := httptest.NewRecorder()
		s.shadow.Report().Handler().ServeHTTP(w, httptest.NewRequest(http.MethodGet, path, nil))
		require.Contains(t, w.Body.String(), want)
	}
}

func TestBadConfiguration(t *testing.T) {
	for _, cfg := range []Config{{}, {Upstream: "http://a"}, {Upstream: "a", Targets: []string{"http://b"}}, {Upstream: "http://a", Targets: []string{"b:1"}}} {
		_, err := New(cfg)
		require.Error(t, err)
	}
}

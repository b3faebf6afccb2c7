package shadow

import (
	"bytes"
	"context"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testlog"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// site is a client at a proxy in front of an upstream.
type site struct {
	t      *testing.T
	shadow *Shadow
	url    string
	token  string
	log    *testlog.Buffer
	ended  chan struct{}
}

// newSite starts a proxy and plays what passes.
func newSite(t *testing.T, cfg Config) *site {
	t.Helper()
	s := &site{t: t, log: &testlog.Buffer{}, ended: make(chan struct{})}
	cfg.Logger = slog.New(slog.NewTextHandler(s.log, nil))
	var err error
	s.shadow, err = New(cfg)
	require.NoError(t, err)
	proxy := httptest.NewServer(s.shadow)
	s.url = proxy.URL
	ctx, cancel := context.WithCancel(t.Context())
	go func() {
		defer close(s.ended)
		s.shadow.Run(ctx)
	}()
	t.Cleanup(func() {
		proxy.Close()
		cancel()
		<-s.ended
	})
	return s
}

// logIn gets a token through the proxy.
func (s *site) logIn() {
	s.t.Helper()
	response := s.send(http.MethodGet, "/auth/userpass", "", map[string]string{
		headerAccount: "root", "X-Rucio-Username": testcluster.User, "X-Rucio-Password": testcluster.Password,
	})
	s.token = response.header.Get(headerToken)
	require.NotEmpty(s.t, s.token)
}

// send returns the answer that a client gets.
func (s *site) send(method, path, body string, header map[string]string) *reply {
	s.t.Helper()
	request, err := http.NewRequestWithContext(s.t.Context(), method, s.url+path, strings.NewReader(body))
	require.NoError(s.t, err)
	if s.token != "" {
		request.Header.Set(headerToken, s.token)
	}
	for name, value := range header {
		request.Header.Set(name, value)
	}
	response, err := http.DefaultTransport.RoundTrip(request)
	require.NoError(s.t, err)
	defer response.Body.Close()
	got := &reply{status: response.StatusCode, header: response.Header}
	got.body, err = io.ReadAll(response.Body)
	require.NoError(s.t, err)
	return got
}

// do sends a request that must succeed.
func (s *site) do(method, path, body string) string {
	s.t.Helper()
	got := s.send(method, path, body, nil)
	require.Less(s.t, got.status, 300, "%s %s: %s", method, path, got.body)
	return string(got.body)
}

// end waits until everything is played and returns what was found.
func (s *site) end() Summary {
	s.shadow.Stop()
	<-s.ended
	return s.shadow.Report().Summary()
}

// requireFree waits until the last handler has freed its bodies, which is after the client has the answer.
func (s *site) requireFree() {
	s.t.Helper()
	require.Eventually(s.t, func() bool { return s.shadow.held.Load() == 0 }, time.Minute, time.Millisecond, "bodies stay in memory")
}

// changed is an upstream whose answers are changed on the way.
func changed(t *testing.T, upstream string, change func(path string, body []byte) []byte) string {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			panic(http.ErrAbortHandler)
		}
		request, err := http.NewRequestWithContext(r.Context(), r.Method, upstream+r.URL.RequestURI(), bytes.NewReader(body))
		if err != nil {
			panic(err)
		}
		request.Header = r.Header.Clone()
		response, err := http.DefaultTransport.RoundTrip(request)
		if err != nil {
			panic(http.ErrAbortHandler)
		}
		defer response.Body.Close()
		body, _ = io.ReadAll(response.Body)
		for name, values := range response.Header {
			if name != "Content-Length" {
				w.Header()[name] = values
			}
		}
		w.WriteHeader(response.StatusCode)
		_, _ = w.Write(change(r.URL.Path, body))
	}))
	t.Cleanup(server.Close)
	return server.URL
}

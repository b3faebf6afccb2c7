package server

import (
	"bytes"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/internal/certfiles"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

func TestAccessLog(t *testing.T) {
	var log bytes.Buffer
	ts := newRouteServer(t, nil, func(cfg *edge.Config) { cfg.AccessLog = &log })
	hello := func(req *edge.Request) { req.WriteText(http.StatusOK, "hello") }
	ts.route(edge.Get("/names/:name", hello), edge.Get("/auth/login", hello).Public())
	got := ts.Do("GET", "/names/a%22b?x=1", "", apitest.As("root"), func(r *http.Request) {
		r.RemoteAddr = "192.0.2.7:4711"
		r.Header.Set("User-Agent", "a\nb")
	})
	require.Equal(t, 200, got.Code)
	require.NotEmpty(t, got.Header().Get("X-Request-Id"))
	require.Regexp(t, `^192\.0\.2\.7 - root \[\d\d/\w+/\d{4}:\d\d:\d\d:\d\d [+-]\d{4}\] "GET /names/a%22b\?x=1 HTTP/1\.1" 200 5 "-" "a\\nb" \d+\.\d{6} `+
		got.Header().Get("X-Request-Id")+"\n$", log.String())

	log.Reset()
	ts.Do("GET", "/nothing", "")
	require.Contains(t, log.String(), ` - - [`)
	require.Contains(t, log.String(), `" 404 `)

	log.Reset()
	ts.Do("GET", "/auth/login?code=secret", "")
	require.Contains(t, log.String(), `"GET /auth/login HTTP/1.1" 200 `)
}

// Requests to handlers beside the API, such as the console, are logged too, and their responses have
// the headers that every response has.
func TestAccessLogOfWhatIsBesideTheAPI(t *testing.T) {
	var log bytes.Buffer
	ts := newRouteServer(t, nil, func(cfg *edge.Config) { cfg.AccessLog = &log })
	ts.certificates = &certfiles.Loader{}
	var id string
	ts.Handle("/ui/", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		id = r.Header.Get("X-Request-Id")
		w.WriteHeader(http.StatusForbidden)
		_, _ = w.Write([]byte("no"))
		w.(http.Flusher).Flush() // as gin does when the console passes a backup on
	}))
	got := httptest.NewRecorder()
	ts.http.Handler.ServeHTTP(got, httptest.NewRequest("POST", "/ui/login", nil))
	require.Equal(t, 403, got.Code)
	require.Equal(t, "max-age=31536000", got.Header().Get("Strict-Transport-Security"))
	require.NotEmpty(t, id)
	require.Regexp(t, `^192\.0\.2\.1 - - \[.*\] "POST /ui/login HTTP/1\.1" 403 2 "-" "-" \d+\.\d{6} `+id+"\n$", log.String())
}

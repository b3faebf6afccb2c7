package httpapi

import (
	"encoding/json"
	"net/http"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
)

// / says what answers: a page for browsers, JSON for everybody else, without a token. All places
// that it names are served.
func TestLanding(t *testing.T) {
	ts := newTestServer(t)
	ask := func(accept string) *http.Response {
		return ts.Do("GET", "/", "", func(r *http.Request) {
			r.Header.Del(rucio.HeaderToken)
			r.Header.Set("Accept", accept)
		}).Want(t, 200, "").Result()
	}
	for _, accept := range []string{"", "*/*", "application/json"} {
		got := ask(accept)
		require.Equal(t, edge.TypeJSON, got.Header.Get("Content-Type"))
		var landing struct {
			Name, Version, Node, Description string
			Links                            map[string]string
		}
		require.NoError(t, json.NewDecoder(got.Body).Decode(&landing))
		require.Equal(t, "Dapple 0.0.0-test n1", landing.Name+" "+landing.Version+" "+landing.Node)
		require.NotEmpty(t, landing.Description)
		for name, path := range landing.Links {
			require.NotContains(t, []int{404, 405}, ts.Do("GET", path, "").Code, "%s: %s", name, path)
		}
	}
	got := ask("text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8")
	require.Equal(t, "text/html; charset=utf-8", got.Header.Get("Content-Type"))
	page := ts.Do("GET", "/", "", func(r *http.Request) { r.Header.Set("Accept", "text/html") }).Body.String()
	require.Contains(t, page, "Node n1, version 0.0.0-test.")
	for _, link := range regexp.MustCompile(`href="([^"]+)"`).FindAllStringSubmatch(page, -1) {
		require.NotContains(t, []int{404, 405}, ts.Do("GET", link[1], "").Code, link[1])
	}
	ts.Do("POST", "/", "").Want(t, 405, "UnsupportedOperation")
	ts.Do("GET", "//ping", "").Want(t, 200, "")
}

package confined

import (
	"encoding/base64"
	"fmt"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/txtest"
)

var (
	marker = regexp.MustCompile(`hush[a-z]*`)
	// changing matches times and revisions, which show the activity of others, and whether an RSE has any file.
	changing = regexp.MustCompile(`\d\d:\d\d:\d\d(\.\d+)?|"(revision|index|time|has_files)": ?[\w.]+|since=\d+`)
	newID    = regexp.MustCompile(`[0-9a-f]{32}`)
	// changingHeaders have ids, revisions and tokens. The pages to which the cursors lead are compared instead of them.
	changingHeaders = map[string]bool{
		"X-Request-Id": true, "X-Dapple-Index": true, "Set-Cookie": true, "Content-Length": true, "X-Rucio-Auth-Token": true,
		"X-Dapple-Next": true, "Link": true,
	}
)

// outcome is what an account learns from a request, with all its pages.
type outcome struct {
	status int
	text   string
	// leaked are the markers in the responses that the request did not have.
	leaked []string
}

func (s *site) observe(catalogue *txtest.Tx, account string, r request) (o outcome) {
	var compared, searched strings.Builder
	for page, n := r, 0; ; n++ {
		require.Less(s.T, n, 100, r)
		got := s.send(catalogue, account, page)
		o.status = got.Code
		fmt.Fprintln(&compared, got.Code, got.Body)
		require.NoError(s.T, got.Header().WriteSubset(&compared, changingHeaders))
		next := got.Header().Get("X-Dapple-Next")
		cursor, err := base64.RawURLEncoding.DecodeString(next)
		require.NoError(s.T, err, r)
		fmt.Fprintln(&searched, got.Body, string(cursor), got.Header())
		if next == "" {
			break
		}
		page.target = r.target + "&after=" + next
	}
	for _, word := range marker.FindAllString(searched.String(), -1) {
		if len(word) > len("hush")+2 && !strings.Contains(r.String(), word) { // a token may have the four letters by chance
			o.leaked = append(o.leaked, word)
		}
	}
	o.text = compared.String()
	return o
}

// difference returns the first place at which two outcomes differ, or "".
func difference(r request, a, b string) string {
	if a == b || r.route == "GET /metrics" { // metrics count all requests
		return ""
	}
	a, b = changing.ReplaceAllString(a, "_"), changing.ReplaceAllString(b, "_")
	if r.method == http.MethodPost {
		a, b = newID.ReplaceAllString(a, "_"), newID.ReplaceAllString(b, "_")
	}
	if a == b {
		return ""
	}
	at := 0
	for at < min(len(a), len(b)) && a[at] == b[at] {
		at++
	}
	at = max(0, at-60)
	return fmt.Sprintf("\n%.220q\n%.220q", a[at:], b[at:])
}

func (s *site) allRequests(subjects []subject) []request {
	all := slices.Concat(apiRequests(s.T, subjects), consoleRequests(s.T, subjects))
	seen := map[request]bool{}
	return slices.DeleteFunc(all, func(r request) bool {
		repeated := seen[r]
		seen[r] = true
		return repeated
	})
}

func TestForeignScopesMakeNoDifference(t *testing.T) {
	for account, leastServed := range map[string]int{"team": 90, "guest": 70} {
		t.Run(account, func(t *testing.T) {
			s := newSite(t)
			all := s.allRequests(s.subjects(account))
			served, faults := map[string]bool{}, map[string]string{} // by route
			for _, r := range all {
				alone, beside, entangled := s.observe(s.alone, account, r), s.observe(s.beside, account, r), s.observe(s.entangled, account, r)
				if leaked := slices.Concat(beside.leaked, entangled.leaked); leaked != nil {
					faults[r.route+" leaks"] = fmt.Sprint(r, " ", leaked[0])
				}
				if text := difference(r, alone.text, beside.text); text != "" {
					faults[fmt.Sprint(r.route, " differs from ", alone.status)] = r.String() + text
				}
				if alone.status < http.StatusBadRequest {
					served[r.route] = true
				}
			}
			for _, fault := range slices.Sorted(maps.Keys(faults)) {
				t.Errorf("%s: %s", fault, faults[fault])
			}
			t.Logf("%d requests; %d routes have succeeded", len(all), len(served))
			for _, route := range []string{"GET /changes", "GET /trash", "GET /files/{scope}", "GET /accounts/{account}/api-keys", "page dids/{scope}/{name...}"} {
				require.True(t, served[route], route)
			}
			require.GreaterOrEqual(t, len(served), leastServed)
		})
	}
}

// The sweep must be able to see a leak.
func TestOrdinaryAccountFindsTheMarkers(t *testing.T) {
	s := newSite(t)
	leaking := map[string]bool{}
	for _, r := range s.allRequests(s.subjects("joe")[:3]) {
		if !leaking[r.route] && s.observe(s.entangled, "joe", r).leaked != nil {
			leaking[r.route] = true
		}
	}
	routes := slices.Sorted(maps.Keys(leaking))
	require.Subset(t, routes, []string{"GET /changes", "GET /rules", "GET /dids/{scope}/{name}/parents", "POST /replicas/list", "page search"})
	require.Greater(t, len(routes), 30)
}

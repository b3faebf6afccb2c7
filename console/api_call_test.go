package console

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// A long answer takes bounded memory: all of it is an error, and of its tail the last lines are kept.
func TestLongAnswers(t *testing.T) {
	testrun.Slow(t)
	line := func(i int) string { return fmt.Sprintf("%09d%s\n", i, strings.Repeat("x", 990)) }
	whole, last := &apiResponse{}, &apiResponse{tail: 3}
	var err error
	for i := range 3 * maxResponse / 1000 {
		if _, refused := whole.Write([]byte(line(i))); refused != nil {
			err = refused
		}
		_, refused := last.Write([]byte(line(i)))
		require.NoError(t, refused)
		require.LessOrEqual(t, last.body.Len(), maxResponse)
	}
	require.ErrorIs(t, err, errLongResponse)
	require.LessOrEqual(t, whole.body.Len(), maxResponse)
	require.True(t, strings.HasSuffix(last.body.String(), line(3*maxResponse/1000-3)+line(3*maxResponse/1000-2)+line(3*maxResponse/1000-1)))
	require.Zero(t, last.body.Len()%len(line(0)), "lines stay whole")
}

// The busiest link may be on any page of the report.
func TestBusiestLinks(t *testing.T) {
	api := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Get("after") == "first" {
			fmt.Fprintln(w, `{"source": "C", "destination": "D", "bytes": 2}`)
			return
		}
		w.Header().Set(headerNext, "first")
		fmt.Fprintln(w, `{"source": "A", "destination": "B", "bytes": 1}`)
	})
	var c copyPage
	require.NoError(t, c.readLinks(&page{console: &Console{Config: Config{API: api}}, r: httptest.NewRequest(http.MethodGet, "/ui/copies", nil)}))
	require.Len(t, c.Links, 2)
	require.Equal(t, "C", *c.Links[0].Source)
}

func pageOn(api http.HandlerFunc, target string) *page {
	return &page{console: &Console{Config: Config{API: api}}, w: httptest.NewRecorder(), r: httptest.NewRequest(http.MethodGet, target, nil)}
}

// The search finds accounts on any page of their list, and does not give a cut count as the whole.
func TestSearchAmongManyAccounts(t *testing.T) {
	p := pageOn(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Path != "/accounts":
		case r.URL.Query().Get("after") == "first":
			fmt.Fprintln(w, `{"account": "zoe"}`)
		default:
			w.Header().Set(headerNext, "first")
			for i := range namesPerPage {
				fmt.Fprintf(w, "{\"account\": \"user%d\"}\n", i)
			}
		}
	}, "/ui/search")
	for text, found := range map[string]string{"zo": "1 account", "user": "at least 100 accounts"} {
		s := searchPage{Text: text, query: url.Values{}}
		s.listOthers(p)
		require.Equal(t, found, s.Found())
	}
}

func TestDistancesWhileRSEsChange(t *testing.T) {
	var r rsePage
	r.RSE = "A"
	require.NoError(t, r.readDistances(pageOn(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/rses":
			fmt.Fprintln(w, `{"rse": "GONE"} {"rse": "B"}`)
		case "/rses/A/distances/B":
			fmt.Fprintln(w, `[{"dest_rse": "B", "distance": 2}]`)
		default:
			w.WriteHeader(http.StatusNotFound)
		}
	}, "/ui/rses/A")))
	require.Len(t, r.Distances, 1)
	busy := pageOn(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusServiceUnavailable) }, "/ui/rses/A")
	require.Error(t, r.readDistances(busy), "the page must not say that there are no distances")
}

// Without a leader, each rule would wait for its own timeout.
func TestSeveralRulesStopWhenTheClusterFails(t *testing.T) {
	asked := 0
	p := pageOn(func(w http.ResponseWriter, _ *http.Request) {
		if asked++; asked > 1 {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	}, "/ui/actions/boost-rule?rule=a&rule=b&rule=c&rule=d")
	p.r.SetPathValue("action", "boost-rule")
	action, err := actionOf(p)
	require.NoError(t, err)
	said, err := action.submitAll(p)
	require.NoError(t, err)
	require.Equal(t, 2, asked)
	require.Contains(t, said.More, "3 of 4 did not change: b, c, d.")
}

func TestPartsFollowTheirPageToOldData(t *testing.T) {
	for opener, want := range map[string]bool{
		"http://node/ui/dids/s/a?consistency=local": true, "http://node/ui/dids/s/a": false, "http://node/ui/actions/add-rule?consistency=local": false,
	} {
		p := pageOn(nil, "/ui/timelines/s/a")
		p.token = "token"
		p.r.Header.Set(headerPage, opener)
		p.wantsOldData = wantsOldData(p.r)
		require.Equal(t, want, p.ShowsOldData(), opener)
	}
}

func TestViewOfTheClusterWaitsForNoLeader(t *testing.T) {
	for path, want := range map[string]string{"/ui/": "session", "/ui/samples": "session", "/ui/settings": "session", "/ui/rses": ""} {
		var levels []string
		require.NoError(t, pageOn(func(w http.ResponseWriter, r *http.Request) {
			levels = append(levels, r.Header.Get("X-Dapple-Consistency"))
			fmt.Fprintln(w, `{"account": "root"}`)
		}, path).identifyUser())
		require.Equal(t, []string{want}, levels, path)
	}
}

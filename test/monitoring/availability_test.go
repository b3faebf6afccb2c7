package monitoring

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// queriesOfManual returns the queries of the page on monitoring, by the comments above them.
func queriesOfManual(t *testing.T) map[string]string {
	t.Helper()
	page, err := os.ReadFile("../../docs/operate/monitoring.md")
	require.NoError(t, err)

	queries := map[string]string{}
	for _, block := range regexp.MustCompile("(?s)```promql\n(.*?)```").FindAllStringSubmatch(string(page), -1) {
		for query := range strings.SplitSeq(block[1], "\n\n") {
			comment, _, _ := strings.Cut(query, "\n")
			queries[strings.TrimPrefix(comment, "# ")] = query
		}
	}
	return queries
}

// values returns the results of a query by the value of one label. It returns nil while Prometheus is starting.
func (p prometheus) values(t *testing.T, query, label string) map[string]float64 {
	t.Helper()
	response, err := http.Get(p.url + "/api/v1/query?" + url.Values{"query": {query}}.Encode())
	if err != nil {
		return nil
	}
	defer response.Body.Close()
	if response.StatusCode == http.StatusServiceUnavailable {
		return nil
	}

	var answer struct {
		Error string
		Data  struct {
			Result []struct {
				Metric map[string]string
				Value  [2]any
			}
		}
	}
	require.NoError(t, json.NewDecoder(response.Body).Decode(&answer))
	require.Empty(t, answer.Error, query)

	values := map[string]float64{}
	for _, result := range answer.Data.Result {
		values[result.Metric[label]], err = strconv.ParseFloat(result.Value[1].(string), 64)
		require.NoError(t, err)
	}
	return values
}

// awaitScrapes waits until Prometheus has scraped its only node some more times.
func (p prometheus) awaitScrapes(t *testing.T, more float64) {
	t.Helper()
	count := func() float64 { return p.values(t, "sum_over_time(up[1h])", "job")["dapple"] }
	wanted := count() + more
	require.Eventually(t, func() bool { return count() >= wanted }, patience, 100*time.Millisecond)
}

// The node's first errors of each kind come in one burst, right after its first scrape.
func TestQueriesCountWhatClientsSaw(t *testing.T) {
	testrun.Slow(t)
	if _, err := exec.LookPath("prometheus"); err != nil {
		t.Skip("prometheus is not here (Debian: prometheus)")
	}
	t.Parallel()

	cluster := testcluster.Start(t, 3)
	node := cluster.URLs()[0]
	api, err := client.New(client.Config{URLs: []string{node}, User: testcluster.User, Password: testcluster.Password, Account: "root"})
	require.NoError(t, err)
	t.Cleanup(api.Close)
	require.NoError(t, api.AddScope(t.Context(), "root", "lab"))

	statuses := map[int]float64{}
	write := func(path string) {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodPost, node+path, http.NoBody)
		require.NoError(t, err)
		request.Header.Set("X-Rucio-Auth-Token", api.Token())
		response, err := http.DefaultClient.Do(request)
		require.NoError(t, err)
		defer response.Body.Close()
		_, err = io.Copy(io.Discard, response.Body)
		require.NoError(t, err)
		statuses[response.StatusCode]++
	}

	p := startPrometheus(t, []string{node})
	p.awaitScrapes(t, 1)
	for i := range 100 {
		write(fmt.Sprint("/accounts/root/scopes/s", i%50)) // the second half are duplicates
	}
	cluster.StopNode(1)
	cluster.StopNode(2)
	for i := range 200 {
		write(fmt.Sprint("/accounts/root/scopes/late", i))
	}
	p.awaitScrapes(t, 40)

	failed := statuses[http.StatusServiceUnavailable] + statuses[http.StatusGatewayTimeout]
	require.EqualValues(t, 200, failed)
	require.EqualValues(t, 50, statuses[http.StatusConflict])

	manual := queriesOfManual(t)
	for comment, query := range manual {
		require.NotEmpty(t, p.values(t, query, "kind"), comment)
	}
	counted := p.values(t, manual["Failed requests in the last hour"], "kind")
	t.Logf("clients saw %v failed writes, and the query counts %v", failed, counted["write"])
	require.InEpsilon(t, failed, counted["write"], 0.05)
	require.Zero(t, counted["read"])
	require.InEpsilon(t, 1-failed/300, p.values(t, manual["Availability in the last 30 days"], "kind")["write"], 0.05)
	require.Positive(t, p.values(t, manual["The time within which 99 % of the successful requests have ended"], "kind")["write"])

	panel := func(title, label string) map[string]float64 {
		return p.values(t, strings.NewReplacer("rate(", "increase(", "$__rate_interval", "1h", "$job", "dapple").Replace(queryOfPanel(t, title)), label)
	}
	require.InEpsilon(t, 1-failed/300, panel("Availability", "kind")["write"], 0.05)
	require.InEpsilon(t, failed, panel("Failed requests per second", "kind")["write"], 0.05)
	classes := panel("Errors per second", "class")
	require.InEpsilon(t, 50, classes["Duplicate"], 0.05)
	require.InEpsilon(t, failed, classes["ResourceTemporaryUnavailable"]+classes["ServiceUnavailable"], 0.05)
}

// queryOfPanel returns the first query of a panel of the dashboard.
func queryOfPanel(t *testing.T, title string) string {
	t.Helper()
	for _, panel := range panelsOfDashboard(t) {
		if panel.Title == title {
			return panel.Targets[0].Expr
		}
	}
	require.FailNow(t, "the dashboard lacks a panel", title)
	return ""
}

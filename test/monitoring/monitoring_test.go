package monitoring

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v4"

	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

const (
	folder   = "../../monitoring"
	patience = 2 * time.Minute
)

// conditional are metrics that a cluster has only with certain settings; the tests of their packages cover them.
var conditional = map[string]bool{
	"dapple_certificate_expiry_timestamp_seconds": true, "dapple_backup_last_success_timestamp_seconds": true, "dapple_archive_lag_seconds": true,
	"dapple_api_key_expiry_timestamp_seconds": true, // without API keys
	"dapple_archive_gaps_total":               true,
	"dapple_catalogue_missing_space_bytes":    true, // without RSEs that keep space free
	"dapple_transfer_oldest_waiting_seconds":  true, "dapple_transfer_copies_total": true, "dapple_transfer_requests": true,
	"dapple_transfer_copied_bytes_total": true, "dapple_transfer_failures_total": true, // without RSEs or copies
	"dapple_catalogue_replicas": true, "dapple_catalogue_replica_bytes": true, "dapple_catalogue_storage_away": true,
	"dapple_catalogue_trash_bytes": true, "dapple_catalogue_trash_kept_bytes": true, "dapple_catalogue_trash_alarm": true, // without files
	"dapple_catalogue_stuck_rules": true, "dapple_catalogue_mover_assigned": true,
	"dapple_cluster_link_broken": true, "dapple_cluster_member_alarm": true, // without faults
}

var metricName = regexp.MustCompile(`\bdapple_\w+`)

func TestQueriesOnRealCluster(t *testing.T) {
	if testing.Short() {
		t.Skip("real processes are left out with -short")
	}
	if _, err := exec.LookPath("prometheus"); err != nil {
		t.Skip("prometheus is not here (Debian: prometheus)")
	}
	p := startPrometheus(t, testcluster.Start(t, 3).URLs())
	for _, metric := range metricsOfAlerts(t) {
		if !conditional[metric] {
			p.requireSeries(t, fmt.Sprintf("count({__name__=%q})", metric))
		}
	}
	for _, query := range queriesOfDashboard(t) {
		if conditional[metricName.FindString(query)] {
			continue
		}
		query = strings.NewReplacer("$__rate_interval", "5s", "$job", "dapple").Replace(query)
		p.requireSeries(t, query)
	}
}

func TestAlertsFireWhenTheyShould(t *testing.T) {
	testrun.Slow(t)
	if _, err := exec.LookPath("promtool"); err != nil {
		t.Skip("promtool is not here (Debian: prometheus)")
	}
	for _, arguments := range [][]string{{"check", "config", "prometheus.yml"}, {"test", "rules", "alerts_test.yml"}} {
		cmd := exec.Command("promtool", arguments...)
		cmd.Dir = filepath.Join(folder, "prometheus")
		out, err := cmd.CombinedOutput()
		require.NoError(t, err, string(out))
	}
}

func TestEveryAlertLinksToItsSection(t *testing.T) {
	const path = "docs/reference/alerts.md"
	page, err := os.ReadFile("../../" + path)
	require.NoError(t, err)

	for _, rule := range alerts(t) {
		_, link, _ := strings.Cut(rule.Annotations["runbook_url"], "/blob/main/")
		require.Equal(t, path+"#"+strings.ToLower(rule.Alert), link)
		require.Contains(t, string(page), "\n### "+rule.Alert+"\n")
	}
}

type alert struct {
	Alert, Expr, For string
	Labels           struct{ Severity string }
	Annotations      map[string]string
}

func alerts(t *testing.T) []alert {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(folder, "prometheus", "alerts.yml"))
	require.NoError(t, err)
	var file struct{ Groups []struct{ Rules []alert } }
	require.NoError(t, yaml.Unmarshal(text, &file))
	require.NotEmpty(t, file.Groups)
	return file.Groups[0].Rules
}

func metricsOfAlerts(t *testing.T) (names []string) {
	t.Helper()
	for _, r := range alerts(t) {
		names = append(names, metricName.FindAllString(r.Expr, -1)...)
	}
	require.NotEmpty(t, names)
	return names
}

type panel struct {
	Title   string
	Targets []struct{ Expr string }
}

func panelsOfDashboard(t *testing.T) []panel {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(folder, "grafana", "dapple.json"))
	require.NoError(t, err)
	var dashboard struct{ Panels []panel }
	require.NoError(t, json.Unmarshal(text, &dashboard))
	return dashboard.Panels
}

func queriesOfDashboard(t *testing.T) (queries []string) {
	t.Helper()
	for _, panel := range panelsOfDashboard(t) {
		for _, target := range panel.Targets {
			queries = append(queries, target.Expr)
		}
	}
	require.NotEmpty(t, queries)
	return queries
}

// run starts a process that ends with the test.
func run(t *testing.T, cmd *exec.Cmd) {
	t.Helper()
	require.NoError(t, cmd.Start())
	t.Cleanup(func() {
		_ = cmd.Process.Signal(syscall.SIGTERM)
		_ = cmd.Wait()
	})
}

// prometheus is a running server, by its URL, and those of the nodes that it reads.
type prometheus struct {
	url   string
	nodes []string
}

func startPrometheus(t *testing.T, nodes []string) prometheus {
	t.Helper()
	targets := strings.ReplaceAll(strings.Join(nodes, ", "), "http://", "")
	config := fmt.Sprintf("scrape_configs:\n- {job_name: dapple, scrape_interval: 500ms, static_configs: [{targets: [%s]}]}\n", targets)
	return prometheus{url: runPrometheus(t, config), nodes: nodes}
}

// runPrometheus starts a server with the text of a configuration, and returns its URL.
func runPrometheus(t *testing.T, config string) string {
	t.Helper()
	dir, address := t.TempDir(), testcluster.FreeAddress(t)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "prometheus.yml"), []byte(config), 0o600))
	run(t, exec.Command("prometheus", "--config.file", filepath.Join(dir, "prometheus.yml"), "--storage.tsdb.path", filepath.Join(dir, "data"),
		"--web.listen-address", address, "--log.level", "error"))
	return "http://" + address
}

// requireSeries waits until a query returns a series. It makes requests while it waits, since rates
// need them.
func (p prometheus) requireSeries(t *testing.T, query string) {
	t.Helper()
	if p.selects(t, query) {
		return
	}
	require.Eventually(t, func() bool {
		for _, node := range p.nodes {
			p.login(t, node)
		}
		return p.selects(t, query)
	}, patience, 200*time.Millisecond, "nothing for %s", query)
}

func (p prometheus) selects(t *testing.T, query string) bool {
	t.Helper()
	response, err := http.Get(p.url + "/api/v1/query?" + url.Values{"query": {query}}.Encode())
	if err != nil {
		return false // Prometheus is still starting
	}
	defer response.Body.Close()
	var answer struct {
		Error string
		Data  struct{ Result []any }
	}
	if response.StatusCode == http.StatusServiceUnavailable || json.NewDecoder(response.Body).Decode(&answer) != nil {
		return false
	}
	require.Empty(t, answer.Error, query)
	return len(answer.Data.Result) > 0
}

// login logs in as root, and asks once without a token, which is an error.
func (p prometheus) login(t *testing.T, node string) {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, node+"/auth/userpass", http.NoBody)
	require.NoError(t, err)
	for name, value := range map[string]string{"Account": "root", "Username": testcluster.User, "Password": testcluster.Password} {
		request.Header.Set("X-Rucio-"+name, value)
	}
	anonymous, err := http.NewRequestWithContext(t.Context(), http.MethodGet, node+"/accounts/whoami", http.NoBody)
	require.NoError(t, err)
	for _, r := range []*http.Request{request, anonymous} {
		response, err := http.DefaultClient.Do(r)
		require.NoError(t, err)
		response.Body.Close()
	}
}

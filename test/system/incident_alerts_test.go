package system

import (
	"encoding/json"
	"flag"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testnode"
)

var incidentsFlag = flag.Bool("incidents", false, "stage incidents under Prometheus, as scripts/incidents does")

// shortWait replaces the waiting time of each alert.
const shortWait = 30 * time.Second

// incident is a fault on a cluster of its own. stage returns the place that the alert must name.
type incident struct {
	name, alert string
	stage       func(s *scene) (place string)
}

// scene is the Prometheus of one incident.
type scene struct {
	t   *testing.T
	url string
}

func TestIncidents(t *testing.T) {
	if !*incidentsFlag {
		t.Skip("scripts/incidents runs it")
	}
	for _, i := range incidents {
		t.Run(i.name, func(t *testing.T) {
			t.Parallel()
			s := &scene{t: t}
			place := i.stage(s)
			defer func() { fmt.Printf("%s: fired %v\n", i.name, s.fired()) }()
			if i.alert == "" {
				time.Sleep(2*time.Minute + shortWait) // two checks of the links
				require.Empty(t, s.fired())
				return
			}
			began := time.Now()
			require.Eventually(t, func() bool { return s.names(i.alert, place) }, 2*patience, time.Second, "no %s for %s", i.alert, place)
			fmt.Printf("%s: %s after %s, of which it has waited at most %s\n", i.name, i.alert, time.Since(began).Round(time.Second), shortWait)
		})
	}
}

// watch starts Prometheus with the shipped alerts, and waits until it has scraped all nodes of a healthy cluster.
func (s *scene) watch(c *cluster) {
	dir, address := s.t.TempDir(), testcluster.FreeAddress(s.t)
	shipped, err := os.ReadFile("../../monitoring/prometheus/alerts.yml")
	require.NoError(s.t, err)
	rules := regexp.MustCompile(`(?m)^( +for:) .*`).ReplaceAllString(string(shipped), "$1 "+shortWait.String())
	rules = strings.NewReplacer("> 4 * 3600", "> 10", "[5m]", "[15s]").Replace(rules)
	config := "global: {scrape_interval: 3s, evaluation_interval: 3s}\nrule_files: [alerts.yml]\nscrape_configs:\n- job_name: dapple\n  static_configs:\n"
	for _, p := range c.nodes {
		config += fmt.Sprintf("  - {targets: [%q], labels: {instance: %s}}\n", p.http, p.name)
	}
	require.NoError(s.t, os.WriteFile(filepath.Join(dir, "alerts.yml"), []byte(rules), 0o600))
	require.NoError(s.t, os.WriteFile(filepath.Join(dir, "prometheus.yml"), []byte(config), 0o600))
	s.run("prometheus", "--config.file", filepath.Join(dir, "prometheus.yml"), "--storage.tsdb.path", dir, "--web.listen-address", address)
	s.url = "http://" + address
	require.Eventually(s.t, func() bool {
		up, _ := s.query("up == 1", "instance") // Prometheus may still be starting
		return len(up) == len(c.nodes)
	}, patience, time.Second)
	require.Empty(s.t, s.fired(), "before the incident")
}

// run starts a program that ends with the incident.
func (s *scene) run(program string, args ...string) {
	p, err := testnode.Start(exec.Command(program, args...), filepath.Join(s.t.TempDir(), "log"))
	require.NoError(s.t, err)
	s.t.Cleanup(func() { _ = p.Stop(syscall.SIGKILL) })
}

func (s *scene) get(path string, data any) error {
	response, err := http.Get(s.url + "/api/v1/" + path)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("%s: %s", path, response.Status)
	}
	return json.NewDecoder(response.Body).Decode(&struct{ Data any }{data})
}

// query returns the sorted values of a label in the result of an expression.
func (s *scene) query(expression, label string) (values []string, err error) {
	var data struct {
		Result []struct{ Metric map[string]string }
	}
	err = s.get("query?query="+url.QueryEscape(expression), &data)
	for _, series := range data.Result {
		values = append(values, series.Metric[label])
	}
	slices.Sort(values)
	return slices.Compact(values), err
}

// fired returns all alerts that have fired so far.
func (s *scene) fired() []string {
	alerts, err := s.query(`max_over_time(ALERTS{alertstate="firing"}[1h])`, "alertname")
	require.NoError(s.t, err)
	return alerts
}

// names reports whether an alert fires with a summary that contains place.
func (s *scene) names(alert, place string) bool {
	type active struct {
		State               string
		Labels, Annotations map[string]string
	}
	var data struct{ Alerts []active }
	return s.get("alerts", &data) == nil && slices.ContainsFunc(data.Alerts, func(a active) bool {
		return a.State == "firing" && a.Labels["alertname"] == alert && strings.Contains(a.Annotations["summary"], place)
	})
}

package monitoring

import (
	"bufio"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v4"
)

// step is the time between two samples, and between two evaluations. Prometheus takes older samples than 5 minutes for stale.
const step = 4 * time.Minute

// scrape has the values of one scrape of all nodes, by series with the labels job and instance.
type scrape map[string]string

// targets are the URLs of nodes, by instance.
type targets map[string]string

// scrape reads the metrics of Dapple from all targets, as Prometheus does.
func (all targets) scrape(t *testing.T) scrape {
	t.Helper()
	s := scrape{}
	for instance, url := range all {
		labels := fmt.Sprintf(`job="dapple",instance=%q`, instance)
		s["up{"+labels+"}"] = "0"
		response, err := http.Get(url + "/metrics")
		if err != nil {
			continue
		}
		require.Equal(t, http.StatusOK, response.StatusCode)
		s["up{"+labels+"}"] = "1"
		lines := bufio.NewScanner(response.Body)
		for lines.Scan() {
			if line := lines.Text(); strings.HasPrefix(line, "dapple_") {
				at := strings.LastIndex(line, " ")
				name, own, _ := strings.Cut(strings.TrimSuffix(line[:at], "}"), "{")
				s[name+"{"+strings.TrimSuffix(labels+","+own, ",")+"}"] = line[at+1:]
			}
		}
		require.NoError(t, lines.Err())
		response.Body.Close()
	}
	return s
}

// phase is a state of the nodes that lasts for some time.
type phase struct {
	scrape
	lasts time.Duration
}

// judge lets promtool run the shipped rules on some phases. It returns an error unless exactly the wanted alerts fire at
// the end. Each is a name, followed by a space and the instance if the alert has one.
func judge(t *testing.T, phases []phase, want []string) error {
	t.Helper()
	type object = map[string]any
	used, values, steps := append(metricsOfAlerts(t), "up"), map[string][]string{}, 0
	for _, p := range phases {
		for range p.lasts / step {
			for series, value := range p.scrape {
				if name, _, _ := strings.Cut(series, "{"); slices.Contains(used, name) {
					values[series] = append(values[series], slices.Repeat([]string{"_"}, steps-len(values[series]))...)
					values[series] = append(values[series], value)
				}
			}
			steps++
		}
	}
	var input, firing []object
	for series, all := range values {
		input = append(input, object{"series": series, "values": strings.Join(all, " ")})
	}
	times := map[string]int{}
	for _, alert := range want {
		times[alert]++
	}
	for alert, n := range times {
		labels := fmt.Sprintf("{alertname=%q}", alert)
		if name, instance, has := strings.Cut(alert, " "); has {
			labels = fmt.Sprintf("{alertname=%q,instance=%q}", name, instance)
		}
		firing = append(firing, object{"labels": labels, "value": n})
	}
	rules, err := filepath.Abs(filepath.Join(folder, "prometheus", "alerts.yml"))
	require.NoError(t, err)
	text, err := yaml.Marshal(object{"rule_files": []string{rules}, "evaluation_interval": step, "tests": []object{{
		"interval": step, "input_series": input, "promql_expr_test": []object{{
			"expr": `count by (alertname, instance) (ALERTS{alertstate="firing"})`, "eval_time": time.Duration(steps-1) * step, "exp_samples": firing,
		}},
	}}})
	require.NoError(t, err)
	file := filepath.Join(t.TempDir(), "test.yml")
	require.NoError(t, os.WriteFile(file, text, 0o600))
	if out, err := exec.CommandContext(t.Context(), "promtool", "test", "rules", file).CombinedOutput(); err != nil {
		return fmt.Errorf("%w: %s", err, out)
	}
	return nil
}

// fire waits until the nodes are in a state in which exactly the wanted alerts fire if it lasts for 20 minutes, and returns
// that state.
func (all targets) fire(t *testing.T, want ...string) scrape {
	t.Helper()
	for end := time.Now().Add(patience); ; time.Sleep(time.Second) {
		s := all.scrape(t)
		err := judge(t, []phase{{s, 20 * time.Minute}}, want)
		if err == nil {
			return s
		}
		require.True(t, time.Now().Before(end), "%v", err)
	}
}

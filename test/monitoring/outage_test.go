package monitoring

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v4"
)

// firesInOutage says for each critical alert whether it fires while no node answers. The alerts that do
// not fire describe a node that runs.
var firesInOutage = map[string]bool{
	"DappleNoLeader": true, "DappleWritesRefused": true,
	"DappleNoSpareNode": false, "DappleTooFewVoters": false, "DappleTwoClusters": false, "DappleAlarm": false, "DappleStateMachineStopped": false,
	"DappleLinkBroken": false, "DappleFilesLost": false,
}

// In each case, writes stop in minute 5, and the last node stops by minute 10.
func TestCriticalAlertsWhileNoNodeAnswers(t *testing.T) {
	if _, err := exec.LookPath("promtool"); err != nil {
		t.Skip("promtool is not here (Debian: prometheus)")
	}
	type object = map[string]any
	type target struct{ up, leads string }
	var checks []object
	for _, rule := range alerts(t) {
		if rule.Labels.Severity != "critical" {
			continue
		}
		require.Contains(t, firesInOutage, rule.Alert)
		for minute := range 60 {
			var want []object
			if minute == 5 { // the alerts are pending
				continue
			}
			if minute > 5 && firesInOutage[rule.Alert] {
				want = []object{{"labels": `{job="dapple"}`, "value": 1}}
			}
			checks = append(checks, object{
				"expr":      fmt.Sprintf(`count by (job) (ALERTS{alertname=%q,alertstate="firing"})`, rule.Alert),
				"eval_time": time.Duration(minute) * time.Minute, "exp_samples": want,
			})
		}
	}
	var tests []object
	for name, nodes := range map[string][]target{
		"a single server stops":      {{"1x4 0x60", "1x4 stale"}},
		"three nodes stop together":  {{"1x4 0x60", "1x4 stale"}, {"1x4 0x60", "0x4 stale"}, {"1x4 0x60", "0x4 stale"}},
		"the last of three stops":    {{"1x4 0x60", "1x4 stale"}, {"1x4 0x60", "0x4 stale"}, {"1x9 0x60", "0x9 stale"}},
		"service discovery is empty": {{"1x4 stale", "1x4 stale"}, {"1x4 stale", "0x4 stale"}, {"1x9 stale", "0x9 stale"}},
	} {
		var input []object
		for i, n := range nodes {
			for metric, values := range map[string]string{"up": n.up, "dapple_raft_is_leader": n.leads, "dapple_cluster_accepts_writes": n.leads} {
				input = append(input, object{"series": series(metric, fmt.Sprint(i), ""), "values": values})
			}
		}
		tests = append(tests, object{"name": name, "interval": time.Minute, "input_series": input, "promql_expr_test": checks})
	}
	rules, err := filepath.Abs(filepath.Join(folder, "prometheus", "alerts.yml"))
	require.NoError(t, err)
	text, err := yaml.Marshal(object{"rule_files": []string{rules}, "evaluation_interval": time.Minute, "tests": tests})
	require.NoError(t, err)
	file := filepath.Join(t.TempDir(), "test.yml")
	require.NoError(t, os.WriteFile(file, text, 0o600))
	out, err := exec.CommandContext(t.Context(), "promtool", "test", "rules", file).CombinedOutput()
	require.NoError(t, err, "%.2000s", out)
}

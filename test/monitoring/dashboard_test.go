package monitoring

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v4"
)

// Of three voters and a learner, one target after another leaves service discovery. The leader steps down with the third.
func TestDashboardCountsVanishedNodes(t *testing.T) {
	if _, err := exec.LookPath("promtool"); err != nil {
		t.Skip("promtool is not here (Debian: prometheus)")
	}
	type object = map[string]any
	var input, checks []object
	add := func(name, values string) { input = append(input, object{"series": name, "values": values}) }
	add(series("up", "a", ""), "1x3 stale")
	add(series("dapple_raft_is_leader", "a", ""), "1x2 0 stale")
	add(series("dapple_cluster_voters", "a", ""), "3x3 stale")
	for peer, up := range map[string]string{"b": "1 1 1", "c": "1 1", "learner": "1"} {
		add(series("up", peer, ""), up+" stale")
		add(`dapple_cluster_peer_reachable{job="dapple",instance="a",peer="`+peer+`"}`, up+" 0x3")
	}
	nodesThatAnswer := strings.ReplaceAll(queriesOfDashboard(t)[0], "$job", "dapple")
	for minute, want := range []float64{1, 0.75, 0.5, 1.0 / 3, 0} {
		checks = append(checks, object{
			"expr": nodesThatAnswer, "eval_time": time.Duration(minute) * time.Minute, "exp_samples": []object{{"labels": "{}", "value": want}},
		})
	}
	text, err := yaml.Marshal(object{"tests": []object{{"interval": time.Minute, "input_series": input, "promql_expr_test": checks}}})
	require.NoError(t, err)
	file := filepath.Join(t.TempDir(), "test.yml")
	require.NoError(t, os.WriteFile(file, text, 0o600))
	out, err := exec.CommandContext(t.Context(), "promtool", "test", "rules", file).CombinedOutput()
	require.NoError(t, err, "%s", out)
}

package program

import (
	"bytes"
	"encoding/json"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cluster/recovery"
	"github.com/dapple-catalogue/dapple/cluster/replication"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// An operator inspects and changes a cluster. Refused changes say why.
func TestClusterCommands(t *testing.T) {
	testrun.Slow(t)
	cluster := testcluster.Start(t, 3)
	folder := t.TempDir()
	saved, missing := filepath.Join(folder, "a.backup"), filepath.Join(folder, "missing")
	t.Setenv("DAPPLE_PASSWORD", testcluster.Password)
	dapple := func(args ...string) (string, int) {
		t.Helper()
		var out bytes.Buffer
		args = append([]string{"cluster"}, args...)
		code := run(t.Context(), append(args, "--url", strings.Join(cluster.URLs(), ","), "--user", testcluster.User), &out, &out)
		return out.String(), code
	}
	for _, step := range []struct {
		args []string
		code int
		want []string
	}{
		{[]string{"status"}, 0, []string{"NAME", "leader", "reachable", "writes are accepted (cluster ", "3 voters, 3 reachable, 2 needed for writes: 1 more may fail"}},
		{[]string{"members"}, 0, []string{"node1@", cluster.URLs()[2]}},
		{[]string{"setting", "lost-grace=48h", "permission/del_rule=admin or self"}, 0, nil},
		{[]string{"setting", "--reset", "lost-grace"}, 0, nil},
		{[]string{"setting", "-o", "<{{.name}}={{.value}}>"}, 0, []string{"<permission/del_rule=admin or self>"}},
		{[]string{"setting", "lost-grace"}, cli.ExitUsage, []string{"write NAME=VALUE"}},
		{[]string{"remove", "node9"}, cli.ExitNotFound, []string{"no member node9: the members are node1, node2, node3"}},
		{[]string{"remove", "node3"}, cli.ExitConflict, []string{
			"3 voters, 3 reachable: removing node3 leaves 2 voters of which 2 are reachable, 2 are needed", "use force", "add --force",
		}},
		{[]string{"demote", "node3", "--force"}, 0, []string{"node3 is a learner until you promote it", "2 voters, 2 reachable"}},
		{[]string{"status"}, 0, []string{"node3 has no vote: it was demoted", "an even number of voters"}},
		{[]string{"promote", "node3"}, 0, []string{"node3 is a voter", "3 voters, 3 reachable"}},
		{[]string{"transfer-leader", "node2"}, 0, []string{"node2 leads"}},
		{[]string{"backup", saved}, 0, []string{saved, "digest"}},
		{[]string{"backup", saved}, cli.ExitConflict, []string{saved + " exists already"}},
		{[]string{"backup", missing + "/x"}, cli.ExitNotFound, []string{"the folder " + missing + " does not exist"}},
		{[]string{"backup", missing + "/"}, cli.ExitNotFound, []string{"the folder " + missing + " does not exist"}},
		{[]string{"backup", saved + "/x"}, cli.ExitNotFound, []string{saved + " is not a folder"}},
		{[]string{"join", "--lifetime", "48h"}, exitUsage, []string{"--lifetime is 48h0m0s, it must be"}},
		{[]string{"join", "--lifetime", "5m"}, 0, []string{"within 5m0s", "DAPPLE_JOIN_TOKEN=", "--join 127.0.0.1:", "--learner"}},
		{[]string{"remove", "node2", "--force"}, 0, []string{"node2 is removed; if it runs, it stops by itself", "2 voters, 2 reachable"}},
	} {
		out, code := dapple(step.args...)
		require.Equal(t, step.code, code, "%v: %s", step.args, out)
		for _, text := range step.want {
			require.Contains(t, out, text, step.args)
		}
	}
	require.NoDirExists(t, missing)
	var status client.ClusterStatus
	require.Eventually(t, func() bool { // a new leader has yet to hear from the others
		out, code := dapple("status", "--json")
		require.Zero(t, code, out)
		status = client.ClusterStatus{}
		require.NoError(t, json.Unmarshal([]byte(out), &status))
		return !slices.ContainsFunc(status.Members, func(m client.Member) bool { return m.LastContact == nil })
	}, time.Minute, 100*time.Millisecond)
	require.Len(t, status.Members, 2)
	require.Equal(t, client.Voters{Total: 2, Reachable: 2, Writing: 2, Needed: 2, Advice: status.Voters.Advice}, status.Voters)
	require.Equal(t, "an even number of voters tolerates no more losses than one voter less: add a voter", status.Voters.Advice)
	for _, m := range status.Members {
		require.Equal(t, "test", m.Version)
	}
}

// A removed node no longer knows the state of the cluster, so the command must not print its view.
func TestRemoveTheNodeThatAnswers(t *testing.T) {
	testrun.Slow(t)
	cluster := testcluster.Start(t, 3)
	t.Setenv("DAPPLE_PASSWORD", testcluster.Password)
	var out bytes.Buffer
	require.Eventually(t, func() bool { // a new leader has yet to hear from the others
		out.Reset()
		return run(t.Context(), []string{"cluster", "remove", "node3", "--force", "--url", cluster.URLs()[2], "--user", testcluster.User}, &out, &out) == 0
	}, time.Minute, 100*time.Millisecond)
	require.Equal(t, "node3 is removed; if it runs, it stops by itself\n", out.String())
}

// The term says which of several folders has what was committed: a leader that was cut off has more
// entries than the others, of an earlier term, and none of them was acknowledged.
func TestRemainsHaveATerm(t *testing.T) {
	var out strings.Builder
	r := node.Remains{Remains: recovery.Remains{Node: "n1", Last: replication.Mark{Term: 3, Index: 800}}}
	require.NoError(t, showRemains(&out, &r))
	require.Contains(t, out.String(), "up to index 800 of term 3.")
}

func TestRemainsOfALearner(t *testing.T) {
	var out strings.Builder
	r := node.Remains{Remains: recovery.Remains{Learner: true, Others: []recovery.Member{{Voter: true}, {Voter: true}, {Voter: true}}}}
	require.NoError(t, showRemains(&out, &r))
	require.Contains(t, out.String(), "which had 3 voters")
}

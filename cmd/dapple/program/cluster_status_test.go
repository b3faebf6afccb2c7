package program

import (
	"bytes"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

// The first line of the status says whether writes are accepted, and so does its exit code. Programs get the JSON.
func TestStatusOfAClusterThatRefusesWrites(t *testing.T) {
	answer := ""
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("X-Rucio-Auth-Token", "t")
		_, _ = w.Write([]byte(answer))
	}))
	defer node.Close()
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	t.Setenv("DAPPLE_PASSWORD", "long secret")
	status := func(args ...string) (string, int) {
		var out, errors bytes.Buffer
		code := run(t.Context(), append([]string{"cluster", "status", "--url", node.URL, "--user", "joe"}, args...), &out, &errors)
		return out.String(), code
	}
	answer = `{"node_id": "n1", "cluster_id": "0123456789abcdef", "leader": {"id": "n1@1"}, "writes": {"accepted": false, "cause": "disk_low", "reason": "the disk of n1 is nearly full"},
		"members": [{"id": "n1@1", "name": "n1", "role": "voter", "reachable": true}, {"id": "n2@1", "name": "n2", "role": "voter", "reachable": true, "fault": "the log of n2 does not keep up (9 entries behind)"}],
		"voters": {"total": 2, "reachable": 2, "writing": 1, "needed": 2, "tolerates": -1}}`
	out, code := status()
	require.Equal(t, cli.ExitUnhealthy, code)
	require.Regexp(t, `^writes are refused \(cluster 01234567, http://127.0.0.1:\d+\): the disk of n1 is nearly full\nNAME `, out)
	require.Contains(t, out, "2 voters, 2 reachable, 1 can write, 2 needed for writes: writes have stopped\n")
	require.Contains(t, out, "\nthe log of n2 does not keep up (9 entries behind)\n")
	out, code = status("--json")
	require.Zero(t, code)
	require.Contains(t, out, "\n    \"cause\": \"disk_low\",\n", "scripts may read its lines")

	answer = `{"node_id": "n1", "role": "joining", "members": [], "writes": {"accepted": false, "cause": "no_member", "reason": "n1 is no member yet: waiting"}, "voters": {"needed": 1, "tolerates": -1}}`
	out, code = status()
	require.Equal(t, cli.ExitUnhealthy, code)
	require.Regexp(t, "^whether writes are accepted is not known .*: n1 is no member yet: waiting\n", out)
	require.NotContains(t, out, "0 voters")
	require.NotContains(t, out, "have stopped")
}

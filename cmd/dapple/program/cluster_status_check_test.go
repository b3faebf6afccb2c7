package program

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

// statusAt returns a function that runs cluster status at a server. The server sends the responses in turn, and repeats the last.
func statusAt(t *testing.T, responses ...string) func(args ...string) (out, messages string, code int) {
	t.Helper()
	var sent atomic.Int32
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("X-Rucio-Auth-Token", "t")
		if r.URL.Path == "/cluster/status" {
			fmt.Fprint(w, responses[min(int(sent.Add(1)), len(responses))-1])
		}
	}))
	t.Cleanup(node.Close)
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	t.Setenv("DAPPLE_PASSWORD", "long secret")

	return func(args ...string) (string, string, int) {
		var out, messages bytes.Buffer
		code := run(t.Context(), append([]string{"cluster", "status", "--url", node.URL, "--user", "joe"}, args...), &out, &messages)
		return out.String(), messages.String(), code
	}
}

// statusWith returns a status in which n1 leads. second describes the member n2, and rest has further keys.
func statusWith(second, rest string) string {
	return `{"node_id": "n1", "leader": {"id": "n1@1"}, "voters": {"total": 2}, "writes": {"accepted": true}, "members": [
		{"id": "n1@1", "name": "n1", "role": "voter", "reachable": true, "uptime_seconds": 5}, {"id": "n2@1", "name": "n2", ` + second + `}]` + rest + `}`
}

const reachableVoter = `"role": "voter", "reachable": true`

func TestStatusCheck(t *testing.T) {
	for name, c := range map[string]struct{ response, problem string }{
		"healthy":           {statusWith(reachableVoter, ""), ""},
		"a learner is down": {statusWith(`"role": "learner", "unreachable_seconds": 60`, ""), ""},
		"a voter is down":   {statusWith(`"role": "voter", "unreachable_seconds": 60`, ""), "n2 cannot be reached"},
		"an alarm":          {statusWith(reachableVoter, `, "alarms": [{"reason": "backup_failed", "member": "n2@1"}]`), "n2 has the alarm backup_failed"},
		"a warning":         {statusWith(reachableVoter, `, "warnings": [{"reason": "slow_disk", "member": "n2@1"}]`), "n2 has the warning slow_disk"},
		"refused writes":    {statusWith(reachableVoter, `, "writes": {"accepted": false, "cause": "disk_low"}`), "no node says that writes are accepted"},
	} {
		status := statusAt(t, c.response)
		for _, format := range [][]string{nil, {"--json"}, {"-o", "{{.node_id}}"}} {
			plain, _, _ := status(format...)
			out, messages, code := status(append(format, "--check")...)
			require.Equal(t, plain, out, "%s: --check changes only the exit code", name)
			if c.problem == "" {
				require.Zero(t, code, "%s: %s", name, messages)
				continue
			}
			require.Equal(t, cli.ExitUnhealthy, code, name)
			require.Contains(t, messages, "the cluster needs attention: "+c.problem+"\n", name)
		}
	}
}

func TestStatusCheckWaitsForAMemberThatIsBehind(t *testing.T) {
	for problem, response := range map[string]string{
		"only 1 of 2 voters can write":                statusWith(reachableVoter, `, "voters": {"total": 2, "reachable": 2, "writing": 1}`),
		"n2 is refusing reads":                        statusWith(`"role": "learner", "reachable": true, "reads": "refused"`, ""),
		"n2 serves reads that may miss recent writes": statusWith(reachableVoter+`, "reads": "fall_back"`, ""),
	} {
		_, messages, code := statusAt(t, response, statusWith(reachableVoter, ""))("--check")
		require.Zero(t, code, "for a moment: %s", messages)
		_, messages, code = statusAt(t, response)()
		require.Zero(t, code, "without --check: %s", messages)

		if !testing.Short() { // it asks again for 3 s
			_, messages, code = statusAt(t, response)("--check")
			require.Equal(t, cli.ExitUnhealthy, code)
			require.Contains(t, messages, "the cluster needs attention: "+problem+"\n")
		}
	}
}

func TestStatusCheckForgivesOneMissedPoll(t *testing.T) {
	status := statusAt(t, statusWith(`"role": "voter", "unreachable_seconds": 1`, ""), statusWith(reachableVoter, ""))
	_, messages, code := status("--check")
	require.Zero(t, code, messages)
}

// Scripts that were written for a release keep their columns and their exit code, whatever their environment has.
func TestWarningsFollowThePipedTable(t *testing.T) {
	status := statusAt(t, statusWith(reachableVoter, `, "alarms": [{"reason": "disk_low", "message": "full"}], "warnings": [{"reason": "slow_disk", "message": "slow"}]`))
	t.Setenv("DAPPLE_CHECK", "true")
	out, _, code := status()
	require.Zero(t, code)
	require.Regexp(t, `\nNAME +ROLE +STATE +LAG +VERSION +ADDRESS\nn1 .*\nn2 .*\n\n2 voters`, out)
	require.True(t, strings.HasSuffix(out, "\nalarm disk_low: full\nwarning slow_disk: slow\n"), out)
}

func TestHealthOfSeveralNodes(t *testing.T) {
	node := func(readiness int, text string) *httptest.Server {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/healthz" {
				fmt.Fprintln(w, "ok")
				return
			}
			w.WriteHeader(readiness)
			fmt.Fprintln(w, text)
		}))
		t.Cleanup(server.Close)
		return server
	}
	a, b, behind := node(http.StatusOK, "ready").URL, node(http.StatusOK, "ready").URL, node(http.StatusServiceUnavailable, "no leader").URL
	cutting := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }))
	defer cutting.Close()
	health := func(wanted int, args ...string) string {
		t.Helper()
		var out, messages bytes.Buffer
		require.Equal(t, wanted, run(t.Context(), append([]string{"health", "--timeout", "1m"}, args...), &out, &messages), messages.String())
		return out.String()
	}

	require.Equal(t, "ready\n", health(0, "--url", a))
	require.Equal(t, `{"status":"ready"}`+"\n", health(0, "--url", a, "--json"))
	require.Empty(t, health(cli.ExitUnhealthy, "--url", behind))
	require.Empty(t, health(exitFailure, "--url", cutting.URL))

	require.Equal(t, a+": ready\n"+b+": ready\n", health(0, "--url", a, "--url", b))
	require.Equal(t, behind+": not ready: no leader\n"+a+": ready\n", health(cli.ExitUnhealthy, "--url", behind+","+a))
	alone := node(http.StatusServiceUnavailable, `{"ExceptionClass": "ResourceTemporaryUnavailable", "ExceptionMessage": "not ready: no majority"}`).URL
	require.Equal(t, alone+": not ready: no majority\n"+a+": ready\n", health(cli.ExitUnhealthy, "--url", alone+","+a))
	require.Equal(t, behind+": ok\n"+a+": ok\n", health(0, "--url", behind+","+a, "--alive"))
	require.Contains(t, health(cli.ExitUnhealthy, "--url", a+","+cutting.URL), cutting.URL+": cannot be reached: ")
	require.Empty(t, health(exitUsage, "--url", a+",n2:8080"))

	t.Setenv("DAPPLE_URL", a+","+behind)
	var result map[string]any
	require.NoError(t, json.Unmarshal([]byte(health(cli.ExitUnhealthy, "--json")), &result))
	require.Equal(t, map[string]any{"ok": false, "nodes": []any{
		map[string]any{"url": a, "ok": true, "status": "ready"},
		map[string]any{"url": behind, "ok": false, "status": "not ready: no leader"},
	}}, result)

	t.Setenv("DAPPLE_URL", "")
	require.Empty(t, health(exitFailure), "an empty list is not healthy")
}

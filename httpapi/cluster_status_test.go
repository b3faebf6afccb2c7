package httpapi

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cluster"
	"github.com/dapple-catalogue/dapple/cluster/members"
	"github.com/dapple-catalogue/dapple/cluster/voters"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

func TestClusterStatus(t *testing.T) {
	ts := newTestServer(t)
	got := ts.Do("GET", "/cluster/status", "").Want(t, 200, "").Value(t).(map[string]any)
	for _, key := range []string{"node_id", "cluster_id", "version", "role", "leader", "term", "commit_index", "applied_index", "members"} {
		require.Contains(t, got, key)
	}
}

func TestClusterDigest(t *testing.T) {
	ts := newAuthServer(t, func(c *Config) { c.Limits.Stall = 20 * time.Millisecond })
	ts.authenticateBy(fakeTokens{})
	next := ts.Store.AppliedIndex() + 1
	ts.cluster.digests.Store(next, "abc")
	got := ts.Do("GET", "/cluster/digest", "").Want(t, 200, "")
	var answer struct {
		NodeID string `json:"node_id"`
		Index  uint64 `json:"index"`
		Digest string `json:"digest"`
	}
	require.NoError(t, json.Unmarshal(got.Body.Bytes(), &answer))
	require.Equal(t, "n1 abc", answer.NodeID+" "+answer.Digest)
	require.Equal(t, next, answer.Index)
	require.Equal(t, next, ts.Store.AppliedIndex())

	ts.cluster.digests.Store(uint64(3), "old")
	got = ts.Do("GET", "/cluster/digest?index=3", "").Want(t, 200, "")
	require.Contains(t, got.Body.String(), `"digest": "old"`)
	require.Equal(t, next, ts.Store.AppliedIndex(), "asking for one that exists proposes nothing")

	ts.Do("GET", "/cluster/digest?index=99", "").Want(t, 503, "ResourceTemporaryUnavailable")
	got = ts.Do("GET", "/cluster/digest", "").Want(t, 503, "ResourceTemporaryUnavailable")
	require.Contains(t, got.Body.String(), fmt.Sprintf("ask again with ?index=%d", next+1), "that of a large state takes longer than a request")
	for _, bad := range []string{"x", "-1", "1.5", "99999999999999999999"} {
		ts.Do("GET", "/cluster/digest?index="+bad, "").Want(t, 400, "ValueError")
	}
	ts.Do("GET", "/cluster/digest", "", apitest.As("joe")).Want(t, 401, "AccessDenied")
	ts.Do("GET", "/cluster/status", "", apitest.As("joe")).Want(t, 401, "AccessDenied")
}

// The state machine leaves out a digest while too many are pending.
func TestDigestThatIsLeftOutIsARefusal(t *testing.T) {
	ts := newTestServer(t, func(c *Config) {
		c.Operate.StateDigest = func(context.Context, uint64) (string, error) { return "", errors.New("no digest of this index") }
	})

	got := ts.Do("GET", "/cluster/digest", "").Want(t, 503, "ResourceTemporaryUnavailable")
	require.NotEmpty(t, got.Header().Get("Retry-After"))

	ts.Do("GET", "/cluster/digest?index=1", "").Want(t, 500, "RucioException") // a retry cannot help
}

// A node that is ready names the members that do not answer, and the status says since when.
func TestMissingMembers(t *testing.T) {
	ts := newTestServer(t)
	require.Equal(t, "ready\n", ts.Do("GET", "/readyz", "").Want(t, 200, "").Body.String())
	since := time.Now().Add(-12 * time.Second)
	ts.cluster.missing = []cluster.Missing{{Name: "n3", Since: since}}
	require.Equal(t, "ready\nn3 unreachable since "+since.UTC().Format(rucio.TimeLayout)+" (12s)\n", ts.Do("GET", "/readyz", "").Want(t, 200, "").Body.String())

	ts.cluster.members = []cluster.MemberStatus{{ID: "n3@1", Name: "n3", UnreachableSince: since}}
	var got struct{ Members []map[string]any }
	require.NoError(t, json.Unmarshal(ts.Do("GET", "/cluster/status", "").Want(t, 200, "").Body.Bytes(), &got))
	require.NotContains(t, got.Members[0], "unreachable_since")
	require.Equal(t, false, got.Members[1]["reachable"])
	require.Equal(t, since.UTC().Format(rucio.TimeLayout), got.Members[1]["unreachable_since"])
	require.InDelta(t, 12, got.Members[1]["unreachable_seconds"], 1)
}

func TestChangesOfMembers(t *testing.T) {
	ts := newAuthServer(t)
	ts.authenticateBy(fakeTokens{})
	for _, c := range []struct {
		method, path, body string
		want               cluster.MemberChange
	}{
		{"DELETE", "/cluster/members/n2", "", cluster.MemberChange{Action: voters.Remove, Member: "n2"}},
		{
			"DELETE", "/cluster/members/n2@1", `{"force": true, "membership": "ab"}`,
			cluster.MemberChange{Action: voters.Remove, Member: "n2@1", Force: true, Membership: "ab"},
		},
		{"PUT", "/cluster/members/n2", `{"role": "voter"}`, cluster.MemberChange{Action: voters.Promote, Member: "n2"}},
		{"PUT", "/cluster/members/n2", `{"role": "learner", "force": true}`, cluster.MemberChange{Action: voters.Demote, Member: "n2", Force: true}},
		{"PUT", "/cluster/leader", "", cluster.MemberChange{Action: members.Lead}},
		{"PUT", "/cluster/leader", `{"member": "n2"}`, cluster.MemberChange{Action: members.Lead, Member: "n2"}},
	} {
		ts.cluster.changed = nil
		ts.Do(c.method, c.path, c.body).Want(t, 200, "")
		c.want.By = "root"
		require.Equal(t, []cluster.MemberChange{c.want}, ts.cluster.changed, c.path)
		ts.Do(c.method, c.path, c.body, apitest.As("joe")).Want(t, 401, "AccessDenied")
		require.Len(t, ts.cluster.changed, 1)
	}
	ts.Do("PUT", "/cluster/members/n2", `{"role": "leader"}`).Want(t, 400, "ValueError")
	ts.Do("PUT", "/cluster/members/n2", `{}`).Want(t, 400, "KeyError")
	ts.Do("DELETE", "/cluster/members/n2", `{"force": "yes"}`).Want(t, 400, "InvalidObject")
	for code, status := range map[command.Code]int{
		command.CodeUnsupportedOperation: 409, command.CodeVersionMismatch: 412, command.CodeKeyNotFound: 404,
		command.CodeNoLeader: 503, command.CodeUnknownOutcome: 504,
	} {
		ts.cluster.refusal = command.Errorf(code, "3 voters, 2 reachable")
		got := ts.Do("DELETE", "/cluster/members/n2", "")
		require.Equal(t, status, got.Code)
		require.Contains(t, got.Body.String(), "3 voters, 2 reachable")
	}
}

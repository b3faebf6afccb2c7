package httpapi

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// moverServer has the file f0 at ONE and a rule for it at TWO.
func moverServer(t *testing.T) *testServer {
	t.Helper()
	ts, _ := ruleServer(t)
	ts.Do("POST", "/rses/TWO", "{}").Want(t, 201, "")
	for _, rse := range []string{"ONE", "TWO"} {
		ts.Do("POST", "/rses/"+rse+"/protocols/davs", `{"hostname": "`+rse+`.example", "port": 443, "prefix": "/x", "impl": "rucio.rse.protocols.gfal.Default",
			"domains": {"wan": {"read": 1, "write": 1, "delete": 1}}}`).Want(t, 201, "")
	}
	ts.Command(command.TypeSetAccountLimit, &command.SetAccountLimit{Account: "root", Rse: "TWO", Bytes: -1})
	ts.Do("POST", "/rules/", `{"dids": [{"scope": "s", "name": "f0"}], "account": null, "copies": 1, "rse_expression": "TWO"}`).Want(t, 201, "")
	return ts
}

// leased returns the jobs of an answer.
func leased(t *testing.T, ts *testServer, path, body string) []map[string]any {
	t.Helper()
	answer := ts.Do("POST", path, body).Want(t, 200, "").Value(t).(map[string]any)
	require.NotEmpty(t, answer["until"])
	jobs := []map[string]any{}
	for _, job := range answer["jobs"].([]any) {
		jobs = append(jobs, job.(map[string]any))
	}
	return jobs
}

// named is a job as requests name it, with more fields.
func named(t *testing.T, job map[string]any, more string) string {
	t.Helper()
	lease, err := json.Marshal(job["lease"])
	require.NoError(t, err)
	return fmt.Sprintf(`{"scope": "%s", "name": "%s", "rse": "%s", "lease": %s%s}`, job["scope"], job["name"], job["rse"], lease, more)
}

func TestMoversGetCopies(t *testing.T) {
	ts := moverServer(t)
	require.Empty(t, leased(t, ts, "/transfers/lease", `{"rse_expression": "ONE"}`))
	jobs := leased(t, ts, "/transfers/lease", `{"rse_expression": "TWO", "limit": 5, "seconds": 60}`)
	require.Len(t, jobs, 1)
	job := jobs[0]
	require.Equal(t, "f0", job["name"])
	require.Len(t, job["pfns"], 1)
	require.Contains(t, job["pfns"].([]any)[0], "davs://TWO.example:443/x/")
	source := job["sources"].([]any)[0].(map[string]any)
	require.Equal(t, "ONE", source["rse"])
	require.Contains(t, source["pfns"].([]any)[0], "davs://ONE.example:443/x/")
	require.Empty(t, leased(t, ts, "/transfers/lease", ""), "another mover has it")

	kept := leased(t, ts, "/transfers/renew", `{"seconds": 90, "jobs": [`+named(t, job, "")+`, {"scope": "s", "name": "none", "rse": "TWO", "lease": 1}]}`)
	require.Len(t, kept, 1)
	require.Equal(t, job["lease"], kept[0]["lease"])

	ts.Do("POST", "/transfers/report", `{"reports": [`+named(t, job, `, "outcome": "failed", "reason": "no route"`)+`]}`).Want(t, 200, "")
	shown := ts.Do("GET", "/requests/s/f0/TWO", "").Want(t, 200, "").Value(t).(map[string]any)
	require.Equal(t, "no route", shown["err_msg"])
	require.Empty(t, leased(t, ts, "/transfers/lease", ""), "it waits before it is tried again")

	ts = moverServer(t)
	job = leased(t, ts, "/transfers/lease", "")[0]
	ts.Do("POST", "/transfers/report", `{"reports": [`+named(t, job, `, "outcome": "done"`)+`]}`).Want(t, 200, "")
	replica := ts.Do("GET", "/replicas/s/f0", "").Want(t, 200, "").Lines(t)[0].(map[string]any)
	require.Equal(t, "AVAILABLE", replica["states"].(map[string]any)["TWO"])
}

func TestReapersGetDeletions(t *testing.T) {
	ts := moverServer(t)
	ts.Do("POST", "/replicas", `{"rse": "ONE", "files": [{"scope": "s", "name": "old", "bytes": 7, "adler32": "0a0b0c0d"}]}`).Want(t, 201, "")
	ts.Do("POST", "/replicas/tombstone", `{"replicas": [{"scope": "s", "name": "old", "rse": "ONE"}]}`).Want(t, 201, "")
	jobs := leased(t, ts, "/deletions/lease", `{"rse_expression": "ONE", "keeps_last_copies": true}`)
	require.Len(t, jobs, 1)
	require.Equal(t, "old", jobs[0]["name"])
	require.Equal(t, "0a0b0c0d", jobs[0]["adler32"])
	require.Contains(t, jobs[0]["pfns"].([]any)[0], "davs://ONE.example:443/x/")
	for range 2 { // a report may come twice
		ts.Do("POST", "/deletions/report", `{"reports": [`+named(t, jobs[0], `, "outcome": "done"`)+`]}`).Want(t, 200, "")
	}
	ts.Do("GET", "/dids/s/old", "").Want(t, 404, "DataIdentifierNotFound")
}

func TestWrongRequestsOfMovers(t *testing.T) {
	ts := moverServer(t)
	for _, c := range []struct {
		path, body string
		status     int
		class      string
	}{
		{"/transfers/lease", `{"limit": -1}`, 400, "InvalidObject"},
		{"/transfers/lease", `{"seconds": 100000}`, 400, "InvalidObject"},
		{"/transfers/lease", `{"rse_expression": "NOWHERE"}`, 400, "InvalidRSEExpression"},
		{"/deletions/lease", `{"greedy": 3}`, 400, "InvalidObject"},
		{"/transfers/renew", `{}`, 400, "KeyError"},
		{"/transfers/renew", `{"jobs": [{"scope": "s", "name": "f0"}]}`, 400, "KeyError"},
		{"/transfers/report", `{"reports": [{"scope": "s", "name": "f0", "rse": "TWO", "lease": 1, "outcome": "lost"}]}`, 400, "ValueError"},
		{"/deletions/report", `{"reports": [{}]}`, 400, "KeyError"},
	} {
		ts.Do("POST", c.path, c.body).Want(t, c.status, c.class)
	}
	ts.Do("POST", "/transfers/lease", "{}", apitest.As("joe")).Want(t, 401, "AccessDenied")
}

// A member of another version could answer with a result that this node does not understand.
func TestUnreadableLeases(t *testing.T) {
	ts := moverServer(t)
	unreadable := func(changes.Tx, kv.Stamp, []byte) ([]byte, error) { return []byte{0xff}, nil }
	ts.Store.Fakes = apitest.Fakes{command.TypeLeaseTransfers: unreadable, command.TypeRenewLeases: unreadable}
	ts.Do("POST", "/transfers/lease", "{}").Want(t, 500, "RucioException")
	ts.Do("POST", "/transfers/renew", `{"jobs": [{"scope": "s", "name": "f0", "rse": "TWO", "lease": 1}]}`).Want(t, 500, "RucioException")
}

// Movers declare what they have found damaged, once for each version of a replica.
func TestMoversDeclareDamage(t *testing.T) {
	ts := moverServer(t)
	job := leased(t, ts, "/transfers/lease", "")[0]
	ts.Do("POST", "/transfers/report", `{"reports": [`+named(t, job, `, "outcome": "done"`)+`]}`).Want(t, 200, "")
	declare := func(more string) apitest.Answer {
		return ts.Do("POST", "/replicas/damaged", `{"rse": "ONE", "scope": "s", "name": "f0"`+more+`}`)
	}
	changed := func(more string) apitest.Answer {
		return ts.Do("POST", "/replicas/changed", `{"rse": "ONE", "scope": "s", "name": "f0", "reason": "long"`+more+`}`)
	}
	changed(`, "clock_us": 5`).Want(t, 400, "InvalidObject")
	require.Equal(t, map[string]any{"changed": false}, changed(`, "modified_us": 1, "clock_us": 9000000000000000`).Want(t, 200, "").Value(t))
	declare("").Want(t, 400, "KeyError")
	declare(`, "reason": "short", "if_version": 1`).Want(t, 412, "PreconditionFailed")
	require.Equal(t, map[string]any{"state": "BAD"}, declare(`, "reason": "short"`).Want(t, 201, "").Value(t))
	declare(`, "reason": "short"`).Want(t, 412, "PreconditionFailed")
	ts.Do("POST", "/replicas/damaged", `{"rse": "ONE", "scope": "s", "name": "none", "reason": "short"}`).Want(t, 404, "ReplicaNotFound")
}

func TestAppliedLeaseOfCopiesHasNoTimeLimit(t *testing.T) {
	const files = 100
	ts := newReplicaServer(t, func(c *Config) { c.Limits.Query = 1 })
	ts.Command(command.TypeSetAccountLimit, &command.SetAccountLimit{Account: "root", Rse: "TWO", Bytes: -1})

	for i := range files {
		file := fmt.Sprintf(`{"scope": "s", "name": "many%d", "bytes": 1, "adler32": "0cc737eb"}`, i)
		ts.Do("POST", "/replicas", `{"rse": "ONE", "files": [`+file+`]}`).Want(t, 201, "")
		ts.Do("POST", "/rules/", `{"dids": [`+file+`], "account": null, "copies": 1, "rse_expression": "TWO"}`).Want(t, 201, "")
	}

	require.Len(t, leased(t, ts, "/transfers/lease", fmt.Sprintf(`{"limit": %d}`, files)), files)
}

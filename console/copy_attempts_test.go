package console_test

import (
	"net/url"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

// newCopies starts a node where rules want f and g at FAR.
func newCopies(t *testing.T) (v *visitor, root *client.Client, rules []string) {
	t.Helper()
	base, root := newCatalogue(t, "f", "g")
	ctx := t.Context()
	require.NoError(t, root.AddRSE(ctx, "FAR", client.RSESettings{}))
	require.NoError(t, root.SetAccountLimit(ctx, "root", "FAR", -1))
	for _, rse := range []string{"DISK", "FAR"} {
		require.NoError(t, root.AddProtocol(ctx, rse, client.Protocol{
			Scheme: "davs", Hostname: rse + ".example.org", Port: 443, Prefix: "/x", Impl: "x", WAN: client.Priorities{Read: 1, Write: 1},
		}))
	}
	rules, err := root.AddRules(ctx, []client.DIDName{{Scope: "s", Name: "f"}, {Scope: "s", Name: "g"}}, client.NewRule{Copies: 1, RSEExpression: "FAR"})
	require.NoError(t, err)
	v = newVisitor(t, base)
	v.logIn("")
	return v, root, rules
}

func TestHistoryOfCopies(t *testing.T) {
	v, root, _ := newCopies(t)
	_, page, _ := v.get("/ui/requests")
	require.Contains(t, page, "2 files")
	_, page, _ = v.get("/ui/copies")
	require.Contains(t, page, "No mover has reported a copy yet")

	jobs, err := root.LeaseCopies(t.Context(), client.Lease{Limit: 2, Seconds: 60})
	require.NoError(t, err)
	require.Len(t, jobs, 2)
	_, page, _ = v.get("/ui/requests")
	require.Contains(t, page, "In progress")
	require.NoError(t, root.ReportCopies(t.Context(), []client.JobReport{
		{Job: jobs[0].Job, Outcome: client.JobDone, Source: "DISK"},
		{Job: jobs[1].Job, Outcome: client.JobFailed, Reason: "the token has ended", Cause: client.CauseRefused},
	}))
	_, page, _ = v.get("/ui/requests")
	require.Contains(t, page, "1 refused")
	for path, has := range map[string][]string{
		"copies":                        {"Busiest links", "the token has ended", "Done", "Failed"},
		"copies?to=FAR&state=FAILED":    {"the token has ended"},
		"copies?from=FAR":               {"There is no such attempt"},
		"copies?file=s:" + jobs[1].Name: {"the token has ended", "The last attempt"},
	} {
		status, page, _ := v.get("/ui/" + path)
		require.Equal(t, 200, status, path)
		for _, text := range has {
			require.Contains(t, page, text, path)
		}
	}
	for _, path := range []string{"copies?to=NONE", "copies?file=f"} {
		status, page, _ := v.get("/ui/" + path)
		require.Equal(t, 400, status, path)
		require.Contains(t, page, `role="alert"`, path)
	}
}

// The page of a stuck rule says which file is missing, and what would help.
func TestWhyARuleIsStuck(t *testing.T) {
	v, root, rules := newCopies(t)
	for range 3 {
		require.NoError(t, root.UpdateStates(t.Context(), "FAR", []client.NewState{{Scope: "s", Name: "f", State: "U"}}))
	}
	closed := false
	require.NoError(t, root.UpdateRSE(t.Context(), "DISK", client.RSEUpdate{Readable: &closed}))
	_, page, _ := v.get("/ui/rules/" + rules[0])
	require.Contains(t, page, "Stuck")
	require.Contains(t, page, "no source: DISK is closed for reading")
	require.Contains(t, page, "dapple rse update DISK --read")
}

func TestSeveralBadReplicas(t *testing.T) {
	v, _, _ := newCopies(t)
	_, page, _ := v.get("/ui/actions/declare-several-bad")
	require.Contains(t, page, "<textarea")
	declare := func(replicas, rse string) (int, string) {
		t.Helper()
		status, answer, _ := v.post("/ui/actions/declare-several-bad", url.Values{"replicas": {replicas}, "rse": {rse}, "reason": {"pool 7 is lost"}})
		return status, answer
	}
	for problem, replicas := range map[string]string{"neither a PFN": "f\n", "Name the RSE": "s:f", "Replicas is missing": " \n "} {
		status, answer := declare(replicas, "")
		require.Equal(t, 400, status, problem)
		require.Contains(t, answer, problem)
	}
	status, page := declare("s:f\r\n\r\ns:g\r\n", "DISK")
	require.Equal(t, 200, status)
	require.Contains(t, page, "pool 7 is lost")
	require.Contains(t, page, "/ui/dids/s/g")
	status, page = declare("s:f\ns:none", "DISK")
	require.Equal(t, 409, status)
	require.Contains(t, page, "2 replicas were not declared bad")
}

func TestFormsSuggestData(t *testing.T) {
	v, _, _ := newCopies(t)
	_, page, _ := v.get("/ui/actions/add-rule")
	require.Contains(t, page, `data-load="/ui/suggest/dids"`)
	for typed, want := range map[string]string{"": `value="s:"`, "s:": `value="s:f"`, "s:g": `value="s:g"`, "none:": "", "x": ""} {
		status, page, _ := v.get("/ui/suggest/dids?" + url.Values{"did": {typed}}.Encode())
		require.Equal(t, 200, status, typed)
		require.Contains(t, page, want, typed)
		require.NotContains(t, page, "<html", typed)
	}
}

func TestSearchForAPFN(t *testing.T) {
	v, root, _ := newCopies(t)
	pfn := ""
	for file, err := range root.ListReplicas(t.Context(), client.ReplicaQuery{DIDs: []client.DIDName{{Scope: "s", Name: "f"}}}) {
		require.NoError(t, err)
		pfn = file.RSEs["DISK"][0]
	}
	_, _, at := v.get("/ui/search?" + url.Values{"q": {" " + pfn}}.Encode())
	require.Equal(t, "/ui/dids/s/f", at.Path)
	status, page, _ := v.get("/ui/search?" + url.Values{"q": {pfn + "x"}}.Encode())
	require.Equal(t, 200, status)
	require.Contains(t, page, "Nothing contains it")
}

package httpapi

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/confine"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/command"
)

// sendAll sends root's requests, each written as "METHOD PATH BODY".
func (ts teamServer) sendAll(t *testing.T, requests ...string) {
	t.Helper()
	for _, request := range requests {
		parts := strings.SplitN(request+" ", " ", 3)
		got := ts.Do(parts[0], parts[1], strings.TrimSpace(parts[2]))
		require.Less(t, got.Code, 300, "%s: %s", request, got.Body)
	}
}

func attributeRequest(rse, key, value string) string {
	return fmt.Sprintf(`POST /rses/%s/attr/%s {"value": %q}`, rse, key, value)
}

// fileRequest returns a request to /replicas about team:f.
func fileRequest(method, rse, fields string) string {
	return fmt.Sprintf(`%s /replicas {"rse": %q, "files": [{"scope": "team", "name": "f", %s}]}`, method, rse, fields)
}

// The team has a rule for its empty dataset. Root's requests then make that rule stuck.
func TestTeamSeesEachCauseThatApplyStores(t *testing.T) {
	attach := func(file string) string { return "POST /dids/team/new/dids " + teamDIDs(file, "") }
	quota := func(bytes string) string { return `POST /accounts/team/limits/local/TWO {"bytes": ` + bytes + `}` }
	own, deleting := attach("team:f"), fileRequest("PUT", "TWO", `"state": "B"`)
	second := attach("team:g") // it shares its RSE with the other file
	atTwo, toND := fileRequest("POST", "TWO", `"bytes": 5`), attributeRequest("ND", "chosen", "true")
	const notTwo = "DELETE /rses/TWO/attr/chosen"
	for cause, requests := range map[string][]string{
		"insufficient quota":        {quota("1"), own},
		"count against it":          {own, quota("12"), second},
		"insufficient space":        {`PUT /rses/TWO/limits {"name": "MaxSpaceAvailable", "value": 1}`, own},
		"not enough target RSEs":    {atTwo, deleting, own},
		"RSE set size 0":            {"DELETE /rses/TWO/attr/weight", own},
		"a non-number":              {attributeRequest("TWO", "weight", "heavy"), own},
		"folder of other scopes":    {attributeRequest("TWO", "in_place", "true"), attributeRequest("TWO", "in_place_for", "hidden:*"), own},
		"an empty set":              {notTwo, own},
		"not available for writing": {`PUT /rses/TWO {"availability_write": false}`, own},
		"MissingSourceReplica":      {second, `PUT /rses/TWO {"availability_write": false}`, own},
		"has not arrived":           {fileRequest("POST", "TWO", `"bytes": 5, "state": "C"`), own, fileRequest("PUT", "TWO", `"state": "U"`)},
		"at TWO is being deleted":   {second, atTwo, deleting, own},
		"that team may not read":    {attach("hidden:secret")},
		"of another one at ND":      {notTwo, toND, "POST /replicas " + teamReplica("hidden:secret", "team/f"), own},
		"the folder of its team":    {notTwo, toND, attributeRequest("ND", "lfn2pfn_algorithm", "{name}"), own},
		"a path outside the folder": {
			notTwo, toND, attributeRequest("ND", "lfn2pfn_algorithm", "{name}"), `POST /accounts/team/attr/read.s {"value": "true"}`, attach("s:a"),
		},
	} {
		t.Run(cause, func(t *testing.T) {
			ts := newTeamServer(t)
			ts.sendAll(t, attributeRequest("TWO", "chosen", "true"), attributeRequest("TWO", "weight", "1"),
				attributeRequest("ND", "weight", "1"), attributeRequest("ND", "lfn2pfn_algorithm", "identity"))
			ts.team("POST", "/replicas", strings.Replace(teamReplica("team:unlocked", ""), "ONE", "TWO", 1)).Want(t, 201, "")
			ts.team("POST", "/dids/team/new", `{"type": "DATASET"}`).Want(t, 201, "")
			grouping := map[bool]string{true: "DATASET", false: "NONE"}[slices.Contains(requests, second)]
			options := `, "account": null, "copies": 1, "rse_expression": "chosen", "weight": "weight", "grouping": "` + grouping + `"`
			ts.team("POST", "/rules", teamDIDs("team:new", options)).Want(t, 201, "")
			ts.sendAll(t, requests...)
			require.Contains(t, ts.Do("GET", "/rules", "").Body.String(), cause)
			shown := ts.team("GET", "/rules", "").Body.String()
			require.Contains(t, shown, cause)
			require.NotContains(t, shown, "hidden")
		})
	}
}

// These refusals name a hidden dataset or scope without a colon.
func TestRefusalWithABareNameIsWithheld(t *testing.T) {
	const withheld = "may concern another scope"
	ts := newTeamServer(t)
	ts.sendAll(t, "POST /dids/hidden/set "+teamDIDs("team:f", `, "type": "DATASET"`), "POST /dids/hidden/set/dids "+teamDIDs("hidden:secret", ""),
		`POST /dids/hidden/secret/meta/events {"value": 9223372036854775807}`,
		attributeRequest("TWO", "in_place", "true"), attributeRequest("TWO", "in_place_for", "s:*"))
	require.Contains(t, ts.Do("POST", "/dids/team/f/meta/events", `{"value": 1}`).Body.String(), "dataset 'set'")
	require.Contains(t, ts.team("POST", "/dids/team/f/meta/events", `{"value": 1}`).Body.String(), withheld)
	require.Contains(t, ts.team("POST", "/rules", teamRule("team:d", "in_place")).Body.String(), withheld)

	err := (&did.WorkLimit{Limited: true}).SpendOn(1, "set")
	require.False(t, confine.ShowsText(ts.Store.Tx, command.CodeOf(err), err.Error()))
}

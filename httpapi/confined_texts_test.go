package httpapi

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/command"
)

func TestTeamSeesTheFixedCauseOfAStuckRule(t *testing.T) {
	ts := newTeamServer(t)
	ts.Command(command.TypeSetAccountLimit, &command.SetAccountLimit{Account: "team", Rse: "TWO", Bytes: 12})
	ts.team("POST", "/rules", teamRule("team:d", "TWO")).Want(t, 201, "")
	ts.team("POST", "/replicas", teamReplica("team:h", "")).Want(t, 201, "")
	ts.team("POST", "/dids/team/d/dids", teamDIDs("team:h", "")).Want(t, 201, "")
	ts.Do("POST", "/rses/ND/attr/lfn2pfn_algorithm", `{"value": "identity"}`).Want(t, 201, "")
	ts.Do("POST", "/replicas", teamReplica("hidden:secret", "team/f")).Want(t, 201, "")
	ts.team("POST", "/rules", teamRule("team:f", "ND")).Want(t, 201, "")
	listed := ts.team("GET", "/rules", "").Body.String()
	require.Contains(t, listed, "insufficient quota")
	require.Contains(t, listed, "the path of another one at ND")
	require.NotContains(t, listed, "hidden")
}

func TestColonInANameHidesNoErrorAndShowsNoScope(t *testing.T) {
	ts := newTeamServer(t)
	ts.Command(command.TypeAddScope, &command.AddScope{Name: "paths", Account: "team", PathNames: true})
	ts.Do("POST", "/replicas", teamReplica("hidden:secret", "team/foreign")).Want(t, 201, "")
	for _, name := range []string{"run 12:30.csv", "it's:here", "a:b", ":", "hidden:", "hidden:secret", "secret:"} {
		ts.team("POST", "/replicas", teamReplica("paths:"+name, "")).Want(t, 201, "")
		ts.team("POST", "/rules", teamRule("paths:"+name, "ONE")).Want(t, 201, "")
		for _, path := range []string{"/replicas", "/replicas?on_error=report"} {
			require.Contains(t, ts.team("DELETE", path, teamReplica("paths:"+name, "")).Body.String(), "is locked by rule", name)
			require.Contains(t, ts.team("POST", path, teamReplica("paths:"+name, "team/foreign")).Body.String(), "may concern another scope", name)
		}
	}
}

func TestCutRefusalNamesNoOtherScope(t *testing.T) {
	ts := newTeamServer(t)
	var files []string
	for i := range 200 {
		path := fmt.Sprint("team/", i, strings.Repeat("x", i%100))
		ts.Do("POST", "/replicas", teamReplica(fmt.Sprint("hidden:f", i), path)).Want(t, 201, "")
		files = append(files, fmt.Sprintf(`{"scope": "team", "name": "n%d", "bytes": 5, "pfn": "davs://nd.example:443/dav/%s"}`, i, path))
	}
	got := ts.team("POST", "/replicas?on_error=report", `{"rse": "ND", "files": [`+strings.Join(files, ",")+`]}`).Want(t, 207, "")
	require.Zero(t, strings.Count(got.Body.String(), "file, h"))
}

func TestCataloguedFolderNamesOnlyReadableScopes(t *testing.T) {
	ts := newTeamServer(t)
	ts.Do("POST", "/rses/ONE/attr/in_place_for", `{"value": "hidden:*,team:*"}`).Want(t, 201, "")
	require.Contains(t, ts.team("GET", "/rses/ONE/attr", "").Body.String(), `"team:*"`)
}

func TestFeedTellsOfAHandOverWithoutTheOtherOwner(t *testing.T) {
	ts := newTeamServer(t)
	ts.Do("POST", "/accounts/team/attr/read.s", `{"value": "true"}`).Want(t, 201, "")
	for _, owner := range []string{"joe", "team", "joe"} {
		ts.Do("PUT", "/scopes/"+owner+"/hidden", "").Want(t, 201, "")
	}
	feed := ts.team("GET", "/changes?since=0&follow=false&scope=hidden", "").Want(t, 200, "").Body.String()
	require.Equal(t, 2, strings.Count(feed, "scope.changed"))
	require.NotContains(t, feed, "joe")
	require.NotContains(t, ts.team("GET", "/changes?since=0&follow=false&name=team", "").Want(t, 200, "").Body.String(), "changed")
}

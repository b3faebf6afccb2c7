package httpapi

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/command"
)

const ndFolder = "davs://nd.example:443/dav/"

// urlRequests returns the bodies of the routes that take URLs, by path.
func urlRequests(t *testing.T, urls ...string) map[string]string {
	list, err := json.Marshal(urls)
	require.NoError(t, err)

	declaration := fmt.Sprintf(`{"reason": "gone", "pfns": %s}`, list)
	return map[string]string{"/replicas/dids": fmt.Sprintf(`{"rse": null, "pfns": %s}`, list), "/replicas/bad": declaration, "/replicas/suspicious": declaration}
}

func TestTeamNamesItsReplicasByURL(t *testing.T) {
	ts := newTeamServer(t)
	ts.team("POST", "/replicas", teamReplica("team:n", "team/a b")).Want(t, 201, "")
	atOne := ts.team("GET", "/redirect/team/f", "").Header().Get("Location")

	for _, url := range []string{ndFolder + "team/a b", "https://nd.example:443/dav/team/a%20b", atOne} {
		for _, path := range []string{"/replicas/dids", "/replicas/suspicious"} {
			body := urlRequests(t, url, url)[path]
			got, want := ts.team("POST", path, body), ts.Do("POST", path, body)
			require.Equal(t, want.Code, got.Code, "%s %s", path, got.Body)
			require.Equal(t, want.Body.String(), got.Body.String())
		}
	}

	require.JSONEq(t, "{}", ts.team("POST", "/replicas/bad", urlRequests(t, ndFolder+"team/a b", atOne)["/replicas/bad"]).Want(t, 201, "").Body.String())
	require.Len(t, ts.team("GET", "/replicas/bad/states?state=B", "").Lines(t), 2)
}

func TestURLOfAHiddenFileIsLikeAnUnknownOne(t *testing.T) {
	ts := newTeamServer(t)
	ts.team("POST", "/replicas", teamReplica("team:n", "team/own")).Want(t, 201, "")
	requests := urlRequests(t, ndFolder+"team/own", ndFolder+"team/other", ndFolder+"team/own")

	unknown := map[string]string{}
	for path, body := range requests {
		unknown[path] = ts.team("POST", path, body).Want(t, 401, "AccessDenied").Body.String()
		require.Contains(t, unknown[path], "team/other")
	}

	ts.Do("POST", "/replicas", teamReplica("hidden:other", "team/other")).Want(t, 201, "")
	for path, body := range requests {
		require.Equal(t, unknown[path], ts.team("POST", path, body).Want(t, 401, "AccessDenied").Body.String())
	}

	ts.Do("POST", "/accounts/team/attr/read.hidden", `{"value": "true"}`).Want(t, 201, "")
	require.Len(t, ts.team("POST", "/replicas/dids", requests["/replicas/dids"]).Want(t, 200, "").Lines(t), 3)
	ts.team("POST", "/replicas/bad", requests["/replicas/bad"]).Want(t, 401, "AccessDenied")
	require.Empty(t, ts.Do("GET", "/replicas/bad/states", "").Body.String())
}

func TestTeamIsToldItsOwnMistakes(t *testing.T) {
	ts := newTeamServer(t)
	ts.Do("POST", "/replicas", strings.Replace(teamReplica("team:f", ""), "ONE", "TWO", 1)).Want(t, 201, "")
	ts.Do("DELETE", "/rses/TWO/attr/application_accounts", "").Want(t, 200, "")
	ts.Command(command.TypeSetAccountLimit, &command.SetAccountLimit{Account: "team", Rse: "TWO", Bytes: 1})
	ts.team("POST", "/replicas", teamReplica("team:n", "team/own")).Want(t, 201, "")
	atTwo := func(file string) string { return strings.Replace(teamReplica(file, ""), "ONE", "TWO", 1) }

	for request, cause := range map[string]string{
		"POST /replicas " + atTwo("team:new"):                     "It is no application at TWO",
		"POST /replicas?on_error=report " + atTwo("team:new"):     "It is no application at TWO",
		"DELETE /replicas " + atTwo("team:f"):                     "It is no application at TWO",
		fileRequest("PUT", "TWO", `"state": "U"`):                 "It is no application at TWO",
		"POST /replicas " + teamReplica("team:new", "other/path"): "folder",
		"POST /replicas " + teamReplica("team:new", "team/own"):   "belongs to another file, team:n",
		"POST /replicas " + teamReplica("team:n", "team/moved"):   "team:n",
		"POST /dids/team/f/dids " + teamDIDs("team:d", ""):        "team:",
		"POST /dids/team/d/dids " + teamDIDs("team:d", ""):        "team:d",
		"POST /dids/team/d/dids " + teamDIDs("team:none", ""):     "team:none",
		`PUT /dids/team/d/status {"open": true}`:                  "team",
		"POST /rules " + teamRule("team:d", "TWO"):                "quota",
	} {
		parts := strings.SplitN(request, " ", 3)
		got := ts.team(parts[0], parts[1], parts[2])
		require.Contains(t, got.Body.String(), cause, request)
		require.NotContains(t, got.Body.String(), "may concern another scope", request)
	}
}

// The paths of TWO do not tell a file's name, so their lookup fails. That must not show how far the node has read the list.
func TestLaterURLTellsNothingOfAHiddenFile(t *testing.T) {
	ts := newTeamServer(t)
	ts.Do("POST", "/rses/TWO/attr/lfn2pfn_algorithm", `{"value": "{name}"}`).Want(t, 201, "")
	ts.Do("POST", "/rses/TWO/protocols/davs", `{"hostname": "flat.example", "port": 443, "prefix": "/", "impl": "a.b"}`).Want(t, 201, "")
	requests := urlRequests(t, ndFolder+"team/other", "davs://flat.example:443/a")

	unknown := map[string]string{}
	for path, body := range requests {
		unknown[path] = ts.team("POST", path, body).Body.String()
	}

	ts.Do("POST", "/replicas", teamReplica("hidden:other", "team/other")).Want(t, 201, "")
	for path, body := range requests {
		require.Equal(t, unknown[path], ts.team("POST", path, body).Want(t, 401, "AccessDenied").Body.String(), path)
	}

	ts.team("POST", "/replicas/dids", `{"rse": "NONE", "pfns": ["davs://flat.example:443/a"]}`).Want(t, 404, "RSENotFound")
}

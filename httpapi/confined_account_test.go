package httpapi

import (
	"encoding/base64"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

const confinedBody = `{"type": "CONFINED", "email": null}`

// teamServer has the confined application team with the files f and g at ONE, in its dataset d. The later scope
// hidden has the file secret.
type teamServer struct{ *testServer }

func newTeamServer(t *testing.T) teamServer {
	ts := teamServer{newReplicaServer(t)}
	ts.Do("POST", "/accounts/team", confinedBody).Want(t, 201, "")
	ts.Command(command.TypeAddScope, &command.AddScope{Name: "team", Account: "team"})
	ts.Command(command.TypeAddScope, &command.AddScope{Name: "hidden", Account: "root"})
	for _, name := range []string{"ONE", "TWO", "ND"} {
		ts.Command(command.TypeSetRSEAttribute, &command.SetRSEAttribute{Rse: name, Key: "application_accounts", Value: "team,joe"})
		ts.Command(command.TypeSetAccountLimit, &command.SetAccountLimit{Account: "team", Rse: name, Bytes: -1})
		ts.Command(command.TypeSetAccountLimit, &command.SetAccountLimit{Account: "root", Rse: name, Bytes: -1})
	}
	ts.setFolder("team", "team").Want(t, 201, "")
	ts.Do("POST", "/replicas", teamReplica("hidden:secret", "")).Want(t, 201, "")
	ts.team("POST", "/dids/team/d", `{"type": "DATASET"}`).Want(t, 201, "")
	for _, file := range []string{"team:f", "team:g"} {
		ts.team("POST", "/replicas", teamReplica(file, "")).Want(t, 201, "")
		ts.team("POST", "/dids/team/d/dids", teamDIDs(file, "")).Want(t, 201, "")
	}
	return ts
}

func (ts teamServer) team(method, path, body string) apitest.Answer {
	return ts.Do(method, path, body, apitest.As("team"))
}

func (ts teamServer) setFolder(account, folder string) apitest.Answer {
	return ts.Do("POST", "/rses/ND/attr/application_folder."+account, `{"value": "`+folder+`"}`)
}

// teamReplica returns the body that registers a file at ONE, or with a path at ND.
func teamReplica(file, path string) string {
	scope, name, _ := strings.Cut(file, ":")
	at, pfn := "ONE", ""
	if path != "" {
		at, pfn = "ND", `, "pfn": "davs://nd.example:443/dav/`+path+`"`
	}
	return fmt.Sprintf(`{"rse": %q, "files": [{"scope": %q, "name": %q, "bytes": 5, "adler32": "0cc737eb", "meta": {"run": 1}%s}]}`, at, scope, name, pfn)
}

func teamDIDs(did, more string) string {
	scope, name, _ := strings.Cut(did, ":")
	return fmt.Sprintf(`{"dids": [{"scope": %q, "name": %q}]%s}`, scope, name, more)
}

func teamRule(did, at string) string {
	return teamDIDs(did, `, "account": null, "copies": 1, "rse_expression": "`+at+`"`)
}

func TestConfinedTypeStays(t *testing.T) {
	ts := newTeamServer(t)
	require.Equal(t, 400, ts.Do("PUT", "/accounts/team", `{"account_type": "USER"}`).Code)
	require.Equal(t, 400, ts.Do("PUT", "/accounts/joe", `{"account_type": "CONFINED"}`).Code)
	require.Equal(t, 400, ts.Do("POST", "/accounts/team/attr/admin", `{"value": "true"}`).Code)
}

func TestGrantOpensAScopeOnlyForReading(t *testing.T) {
	ts := newTeamServer(t)
	unknown := ts.team("GET", "/replicas/none/secret", "").Want(t, 401, "AccessDenied")
	require.Equal(t, unknown.Body.String(), ts.team("GET", "/replicas/hidden/secret", "").Body.String())
	ts.Do("POST", "/accounts/team/attr/read.hidden", `{"value": "true"}`).Want(t, 201, "")
	ts.team("GET", "/replicas/hidden/secret", "").Want(t, 200, "")
	ts.team("POST", "/rules", teamRule("hidden:secret", "ONE")).Want(t, 401, "AccessDenied")
}

func TestForeignChildIsOutOfReach(t *testing.T) {
	ts := newTeamServer(t)
	const recursive = `{"value": 2, "recursive": true}`
	ts.team("POST", "/dids/team/d/meta/run", recursive).Want(t, 201, "")
	cursor, err := base64.RawURLEncoding.DecodeString(ts.team("GET", "/dids/team/d/dids?page_size=1", "").Header().Get("X-Dapple-Next"))
	require.NoError(t, err)
	ts.Do("POST", "/dids/team/d/dids", teamDIDs("hidden:secret", "")).Want(t, 201, "")
	ts.team("POST", "/dids/team/d/meta/run", recursive).Want(t, 401, "AccessDenied")

	// The cursor ends with the child's scope number, its name f, and a count.
	require.EqualValues(t, 'f', cursor[len(cursor)-2])
	for _, guess := range []byte("az") {
		forged := slices.Clone(cursor)
		forged[len(forged)-3]++
		forged[len(forged)-2] = guess
		ts.team("GET", "/dids/team/d/dids?page_size=1&after="+base64.RawURLEncoding.EncodeToString(forged), "").Want(t, 401, "AccessDenied")
	}

	ts.team("POST", "/rules", teamRule("team:d", "TWO")).Want(t, 201, "")
	replicasOf := func(file string) string {
		return ts.Do("POST", "/replicas/list", teamDIDs(file, `, "all_states": true`)).Want(t, 200, "").Body.String()
	}
	require.Contains(t, replicasOf("team:f"), "TWO")
	require.NotContains(t, replicasOf("hidden:secret"), "TWO")
}

func TestRefusalHelpsUnlessItNamesAnotherScope(t *testing.T) {
	ts := newTeamServer(t)
	says := func(got apitest.Answer, want string) {
		t.Helper()
		require.Contains(t, got.Body.String(), want)
		require.NotContains(t, got.Body.String(), "secret")
	}
	const withheld = "may concern another scope"
	ts.team("POST", "/replicas", teamReplica("team:f", "team/own")).Want(t, 201, "")
	ts.Do("POST", "/replicas", teamReplica("hidden:secret", "team/foreign")).Want(t, 201, "")
	says(ts.team("POST", "/replicas", teamReplica("team:g", "team/own")), "belongs to another file, team:f")
	says(ts.team("POST", "/replicas", teamReplica("team:g", "team/foreign")), withheld)
	says(ts.team("POST", "/replicas", teamReplica("team:g", "other/g")), "only paths below its folder")
	says(ts.team("POST", "/dids/team/d/dids", teamDIDs("team:d", "")), "cannot be added to a dataset")
	says(ts.team("POST", "/rules", teamRule("team:f", "application_folder.joe=x")), "by their applications")

	ts.team("POST", "/rules", teamRule("team:f", "ONE")).Want(t, 201, "")
	ts.Do("POST", "/dids/hidden/set", teamDIDs("team:g", `, "type": "DATASET"`)).Want(t, 201, "")
	ts.Do("POST", "/rules", teamRule("hidden:set", "ONE")).Want(t, 201, "")
	for name, want := range map[string]string{"f": "is locked by rule", "g": "a rule that this account may not see"} {
		says(ts.team("DELETE", "/replicas", `{"rse": "ONE", "files": [{"scope": "team", "name": "`+name+`"}]}`), want)
	}
}

func TestFoldersOfConfinedAccountsStayApart(t *testing.T) {
	ts := newTeamServer(t)
	overlaps := func(got apitest.Answer) {
		t.Helper()
		require.Contains(t, got.Body.String(), "overlaps the folder")
		require.Equal(t, 400, got.Code)
	}
	addScope := func(account, scope string) apitest.Answer {
		return ts.Do("POST", "/accounts/"+account+"/scopes/"+scope, "")
	}
	for _, allowed := range [][2]string{{"team", "user.a.b"}, {"team", "user.a.b.own"}, {"joe", "user.a.bc"}, {"root", "user.a.bc.d"}, {"joe", "team.x"}} {
		addScope(allowed[0], allowed[1]).Want(t, 201, "")
	}
	overlaps(addScope("joe", "user.a"))
	overlaps(addScope("joe", "user.a.b.c"))
	overlaps(addScope("team", "user.a.bc.e"))
	overlaps(ts.Do("PUT", "/scopes/joe/user.a.b.own", ""))
	require.NotContains(t, ts.Do("GET", "/scopes", "").Body.String(), "user.a.b.c")

	ts.setFolder("team", "data/team").Want(t, 201, "")
	ts.setFolder("joe", "data/team2").Want(t, 201, "")
	for _, folder := range []string{"data", "/data/team/", "data//team/x", "data/%74eam", "/", "user/a"} {
		overlaps(ts.setFolder("joe", folder))
	}
	overlaps(ts.setFolder("team", "hidden"))
	overlaps(addScope("joe", "data"))
	ts.setFolder("later", "data/team2/x").Want(t, 201, "")
	overlaps(ts.Do("POST", "/accounts/later", confinedBody))

	// Scopes have no folders at an RSE whose paths are plain names.
	ts.Do("POST", "/rses/ND/attr/lfn2pfn_algorithm", `{"value": "{name}"}`).Want(t, 201, "")
	ts.setFolder("team", "hidden").Want(t, 201, "")
	overlaps(ts.Do("DELETE", "/rses/ND/attr/lfn2pfn_algorithm", ""))
}

func TestConfinedNameStaysInItsScopeWhateverTheSetting(t *testing.T) {
	ts := newTeamServer(t)
	ts.Do("PUT", "/cluster/settings/"+names.SettingPathTraversal, `{"value": "true"}`).Want(t, 200, "")
	ts.Do("POST", "/replicas", teamReplica("s:a/../../hidden/x", "")).Want(t, 201, "")
	require.Contains(t, ts.team("POST", "/replicas", teamReplica("team:a/../../hidden/x", "")).Body.String(), "leads out of the folder")
	ts.team("POST", "/replicas", teamReplica("team:a..b", "")).Want(t, 201, "")
}

func TestMetricsNameNoScopeOrAccount(t *testing.T) {
	ts := newTeamServer(t)
	ts.Do("POST", "/replicas/bad", `{"reason": "lost", "replicas": [{"scope": "team", "name": "f", "rse": "ONE"}]}`).Want(t, 201, "")
	metrics := ts.Do("GET", "/metrics", "").Want(t, 200, "").Body.String()
	require.Contains(t, metrics, "\ndapple_catalogue_lost_files 1\n")
	require.NotRegexp(t, `[{,](scope|account)=`, metrics)
	require.NotContains(t, metrics, "team")
}

func TestConfinedQueryEqualsAnOrdinaryOne(t *testing.T) {
	ts := newTeamServer(t)
	for i := range 20 {
		ts.team("POST", "/replicas", teamReplica(fmt.Sprint("team:more", i), "")).Want(t, 201, "")
	}
	where := "where=" + url.QueryEscape(`{"run":1}`)
	ofDataset := []string{"dataset=d", "dataset=d&count=true", "dataset=d&" + where, "dataset=d&count=true&group_by=run"}
	same := func(queries ...string) {
		for _, query := range queries {
			want := ts.Do("GET", "/files/team?"+query, "").Want(t, 200, "").Body.String()
			require.NotEmpty(t, want, query)
			require.Equal(t, want, ts.team("GET", "/files/team?"+query, "").Body.String(), query)
		}
	}
	same(where, where+"&rse=ONE&with=pfns,meta,times", where+"&sort=-bytes&page_size=5", "count=true&group_by=run")
	same(ofDataset...)
	ts.Do("POST", "/dids/team/d/dids", teamDIDs("hidden:secret", "")).Want(t, 201, "")
	for _, query := range ofDataset {
		ts.team("GET", "/files/team?"+query, "").Want(t, 401, "AccessDenied")
	}
	ts.Do("POST", "/accounts/team/attr/read.hidden", `{"value": "true"}`).Want(t, 201, "")
	same(ofDataset...)
	require.Len(t, ts.team("GET", "/files/team?dataset=d&"+where, "").Lines(t), 3)
}

func TestConfinedAccountFollowsItsCopies(t *testing.T) {
	ts := newTeamServer(t)
	id := ts.team("POST", "/rules", teamRule("team:f", "TWO")).Want(t, 201, "").Value(t).([]any)[0].(string)
	ts.team("GET", "/rules/"+id+"/analysis?reasons=10", "").Want(t, 200, "")
	ts.team("GET", "/requests/team/f/TWO", "").Want(t, 200, "")

	ts.Do("POST", "/dids/hidden/set", teamDIDs("team:g", `, "type": "DATASET"`)).Want(t, 201, "")
	id = ts.Do("POST", "/rules", teamRule("hidden:set", "TWO")).Want(t, 201, "").Value(t).([]any)[0].(string)
	ts.team("GET", "/rules/"+id+"/analysis", "").Want(t, 404, "RuleNotFound")
	ts.team("GET", "/requests/team/g/TWO", "").Want(t, 401, "AccessDenied")
}

func TestConfinedAccountReadsAnRSEWithASpaceLimit(t *testing.T) {
	ts := newTeamServer(t)
	ts.Do("PUT", "/rses/ONE/limits", `{"name": "MinFreeSpace", "value": 5}`).Want(t, 200, "")
	for _, path := range []string{"/rses", "/rses/ONE"} {
		require.Contains(t, ts.Do("GET", path, "").Body.String(), "missing_space")
		require.NotContains(t, ts.team("GET", path, "").Want(t, 200, "").Body.String(), "missing_space")
	}
}

func TestConfinedAccountListsItsRulesAtAnRSE(t *testing.T) {
	ts := newTeamServer(t)
	ts.Do("POST", "/dids/hidden/d", `{"type": "DATASET"}`).Want(t, 201, "")
	ts.Do("POST", "/dids/hidden/d/dids", teamDIDs("hidden:secret", "")).Want(t, 201, "")
	ts.Do("POST", "/rules", teamRule("hidden:d", "ONE")).Want(t, 201, "")
	ts.team("POST", "/rules", teamRule("team:d", "ONE|TWO")).Want(t, 201, "")
	require.Contains(t, ts.Do("GET", "/rules?rse=ONE", "").Body.String(), "hidden")
	listed := ts.team("GET", "/rules?rse=ONE", "").Want(t, 200, "").Body.String()
	require.Contains(t, listed, "ONE|TWO")
	require.NotContains(t, listed, "hidden")
}

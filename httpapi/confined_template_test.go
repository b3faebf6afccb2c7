package httpapi

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

func TestConfinedAccountNeedsATemplateThatKeepsScopesApart(t *testing.T) {
	for template, apart := range map[string]bool{
		"data/{scope}/{name}": true, "{md5[0:2]}/{scope_path}/{name}": true, "{sha1}": true,
		"{scope}_{name}": false, "{scope.[:]/}/{name}": false, "{name}{scope}/file": false,
	} {
		t.Run(template, func(t *testing.T) {
			ts := newTeamServer(t)
			ts.Do("PUT", "/cluster/settings/"+rse.SettingPathAlgorithm+"own", `{"value": "`+template+`"}`).Want(t, 200, "")
			ts.Command(command.TypeSetRSEAttribute, &command.SetRSEAttribute{Rse: "TWO", Key: rse.AttributePathAlgorithm, Value: "own"})

			body := strings.Replace(teamReplica("team:b_x", ""), "ONE", "TWO", 1)
			if got := ts.team("POST", "/replicas", body); apart {
				got.Want(t, 201, "")
			} else {
				require.Contains(t, got.Body.String(), "does not keep scopes apart")
				ts.Do("POST", "/replicas", body).Want(t, 201, "")
			}

			ts.team("POST", "/rules", teamRule("team:f", "TWO")).Want(t, 201, "")
			replicas := ts.Do("POST", "/replicas/list", teamDIDs("team:f", `, "all_states": true`)).Want(t, 200, "")
			require.Equal(t, apart, strings.Contains(replicas.Body.String(), "TWO"))
		})
	}
}

func TestCopyPassesThePathCheckOfARegistration(t *testing.T) {
	const split = "{scope}/{name__[:]/}"
	for _, c := range []struct {
		template, name string
		copied         bool
	}{
		{split, "a__b", true},
		{split, "..__hidden__secret", false},
		{split, "%2e%2e__hidden__secret", false},
		{"{name}", "team/own", true},
		{"{name}", "hidden/planted", false},
	} {
		for _, at := range []string{"TWO", "ND"} {
			ts := newTeamServer(t)
			ts.Command(command.TypeAddScope, &command.AddScope{Name: "paths", Account: "team", PathNames: true})
			ts.Do("PUT", "/cluster/settings/"+rse.SettingPathAlgorithm+"own", `{"value": "`+c.template+`"}`).Want(t, 200, "")
			ts.Command(command.TypeSetRSEAttribute, &command.SetRSEAttribute{Rse: at, Key: rse.AttributePathAlgorithm, Value: "own"})
			ts.Command(command.TypeSetRSEAttribute, &command.SetRSEAttribute{Rse: at, Key: "application_folder.team", Value: "team"})
			ts.team("POST", "/replicas", teamReplica("paths:"+c.name, "")).Want(t, 201, "")
			ts.Do("POST", "/rules", teamRule("paths:"+c.name, at)).Want(t, 201, "")
			replicas := ts.Do("POST", "/replicas/list", teamDIDs("paths:"+c.name, `, "all_states": true`)).Want(t, 200, "")
			require.Equal(t, c.copied, strings.Contains(replicas.Body.String(), "COPYING"), "%v at %s", c, at)
			require.NotEqual(t, c.copied, strings.Contains(ts.team("GET", "/rules", "").Body.String(), "outside the folder of its team"))
		}
	}
}

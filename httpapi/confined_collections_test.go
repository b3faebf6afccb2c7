package httpapi

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// play performs steps on collections. Names that begin with c are containers. A rule is root's, at ONE, and purges.
// The steps register and state concern the replica of app:f at ONE.
func (ts teamServer) play(t *testing.T, steps string) {
	t.Helper()
	for step := range strings.SplitSeq(steps, "; ") {
		w := strings.Fields(step)
		path := "/dids/" + strings.Replace(w[1], ":", "/", 1)
		switch w[0] {
		case "add":
			kind := map[bool]string{true: "CONTAINER", false: "DATASET"}[strings.Contains(w[1], ":c")]
			ts.Do("POST", path, teamDIDs(w[2], `, "type": "`+kind+`"`)).Want(t, 201, "")
		case "attach":
			ts.Do("POST", path+"/dids", teamDIDs(w[2], "")).Want(t, 201, "")
		case "detach":
			ts.Do("DELETE", path+"/dids", teamDIDs(w[2], "")).Want(t, 200, "")
		case "rule":
			ts.Do("POST", "/rules", teamDIDs(w[1], `, "account": "root", "copies": 1, "rse_expression": "ONE", "purge_replicas": true`)).Want(t, 201, "")
		case "team-rule":
			ts.team("POST", "/rules", teamRule(w[1], "ONE")).Want(t, 201, "")
		case "delete":
			ts.Do("POST", path+"/meta/lifetime", `{"value": 0}`).Want(t, 201, "")
		case "hand-over":
			ts.Do("PUT", "/scopes/team/"+w[1], "").Want(t, 201, "")
		case "register":
			ts.Do("POST", "/replicas", strings.Replace(teamReplica("app:f", ""), `"bytes"`, `"state": "`+w[1][:1]+`", "bytes"`, 1)).Want(t, 201, "")
		case "state":
			ts.Do("PUT", "/replicas", `{"rse": "ONE", "files": [{"scope": "app", "name": "f", "state": "`+w[1][:1]+`"}]}`).Want(t, 200, "")
		case "level":
			kv.PutFeatureLevel(ts.Store.Tx, map[string]uint64{"15": kv.Level15, "16": kv.Level16}[w[1]])
		default:
			require.Fail(t, step)
		}
	}
}

func TestEndOfACollectionSparesWhatItsScopeMayNotDelete(t *testing.T) {
	const foreign, own = "add team:in app:f; ", "add app:set app:f; "
	for steps, stays := range map[string]bool{
		foreign + "rule team:in; delete team:in":                                true,
		foreign + "rule team:in; team-rule team:in; delete team:in":             true,
		foreign + "add hidden:c team:in; rule hidden:c; delete team:in":         true,
		foreign + "add app:c team:in; rule app:c; delete team:in":               true,
		own + "add team:c app:set; add app:c team:c; rule app:c; delete team:c": true,

		// The lock is older than the attachment, the owner or the level.
		own + "add app:c1 app:set; add app:c app:c1; rule app:c; add team:c app:set; attach app:c team:c; delete app:c1; delete team:c": true,
		own + foreign + "add app:c app:set; rule app:c; team-rule team:in; attach app:c team:in; delete app:set; delete team:in":        true,
		"add hidden:in app:f; rule hidden:in; hand-over hidden; delete hidden:in":                                                       true,
		"level 15; " + foreign + "rule team:in; level 16; delete team:in":                                                               true,
		"level 15; " + foreign + "add app:c team:in; rule app:c; level 16; delete team:in":                                              true,

		"level 15; " + foreign + "rule team:in; delete team:in":                      false,
		own + foreign + "add hidden:c app:set; rule hidden:c; delete app:set":        false,
		own + foreign + "add hidden:c app:set; rule hidden:c; delete hidden:c":       false,
		own + foreign + "add app:c app:set; rule app:c; detach app:set app:f":        false,
		own + foreign + "rule app:set; rule team:in; delete team:in; delete app:set": false,
		"add hidden:in app:f; rule hidden:in; delete hidden:in":                      false,
	} {
		for _, registrant := range []string{"root", "joe"} {
			if registrant == "joe" && !stays && !strings.Contains(steps[strings.LastIndex(steps, ";"):], "app:") {
				continue // an application's original outlives every collection of another scope
			}
			t.Run(fmt.Sprint(registrant, " ", steps), func(t *testing.T) {
				ts := newTeamServer(t)
				ts.Command(command.TypeAddScope, &command.AddScope{Name: "app", Account: "joe"})
				ts.Command(command.TypeSetAccountLimit, &command.SetAccountLimit{Account: "joe", Rse: "ONE", Bytes: -1})
				ts.Do("POST", "/replicas", teamReplica("app:f", ""), apitest.As(registrant)).Want(t, 201, "")
				ts.play(t, steps)
				_, d, err := did.Find(ts.Store.Tx, "app", "f")
				require.NoError(t, err)
				require.Empty(t, d.Replicas[0].Locks)
				require.EqualValues(t, map[bool]int64{true: 0, false: did.Obsolete}[stays], d.Replicas[0].Tombstone)
			})
		}
	}
}

func TestOnlyARecordedCopyGoesWithAnExposedLock(t *testing.T) {
	const keep = "add hidden:in app:f; rule hidden:in"
	for steps, stays := range map[string]bool{
		"register COPYING; state AVAILABLE; " + keep:                                     true,
		"register COPYING; " + keep:                                                      true,
		"register AVAILABLE; " + keep + "; state COPYING; state AVAILABLE":               true,
		"register AVAILABLE; " + keep + "; state UNAVAILABLE":                            true,
		"level 15; register COPYING; state AVAILABLE; " + keep + "; level 16":            true,
		"level 15; " + keep + "; state AVAILABLE; level 16":                              true,
		"level 15; " + keep + "; level 16":                                               false,
		keep + "; state AVAILABLE":                                                       false,
		"add app:set app:f; rule app:set; state AVAILABLE; " + keep + "; delete app:set": false,
	} {
		t.Run(steps, func(t *testing.T) {
			ts := newTeamServer(t)
			ts.Command(command.TypeAddScope, &command.AddScope{Name: "app", Account: "joe"})
			ts.Do("POST", "/replicas", strings.Replace(teamReplica("app:f", ""), "ONE", "TWO", 1)).Want(t, 201, "")
			ts.play(t, steps+"; hand-over hidden; delete hidden:in")
			_, d, err := did.Find(ts.Store.Tx, "app", "f")
			require.NoError(t, err)
			require.Len(t, d.Replicas, 2)
			require.False(t, d.IsLocked())
			require.Equal(t, stays, d.Replicas[0].Tombstone == 0 && d.Replicas[1].Tombstone == 0)
		})
	}
}

func TestExposedLockLeavesAnApplicationItsRights(t *testing.T) {
	for _, steps := range []string{
		"add team:in app:f; rule team:in",
		"add team:in app:f; add hidden:c team:in; rule hidden:c",
		"add app:set app:f; add hidden:c app:set; rule hidden:c; add team:in app:f; attach hidden:c team:in",
	} {
		t.Run(steps, func(t *testing.T) {
			ts := newTeamServer(t)
			ts.Command(command.TypeAddScope, &command.AddScope{Name: "app", Account: "joe"})
			ts.Command(command.TypeSetAccountLimit, &command.SetAccountLimit{Account: "joe", Rse: "ONE", Bytes: -1})
			ts.Do("POST", "/replicas", teamReplica("app:f", ""), apitest.As("joe")).Want(t, 201, "")
			ts.play(t, steps)
			bad := `{"replicas": [{"scope": "app", "name": "f", "rse": "ONE"}], "reason": "damaged"}`
			require.JSONEq(t, "{}", ts.Do("POST", "/replicas/bad", bad, apitest.As("joe")).Want(t, 201, "").Body.String())
		})
	}
}

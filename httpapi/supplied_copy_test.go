package httpapi

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

func TestOnlyTheFilesApplicationMakesARulesCopyAnOriginal(t *testing.T) {
	const available = `{"rse": "ONE", "files": [{"scope": "app", "name": "f", "state": "A"}]}`
	for name, c := range map[string]struct {
		level                 uint64
		account, method, body string
		stays                 bool
	}{
		"registration":           {kv.Level17, "joe", "POST", teamReplica("app:f", ""), true},
		"state":                  {kv.Level17, "joe", "PUT", available, true},
		"registration, level 16": {kv.Level16, "joe", "POST", teamReplica("app:f", ""), false},
		"state, level 16":        {kv.Level16, "joe", "PUT", available, false},
		"registration by root":   {kv.Level17, "root", "POST", teamReplica("app:f", ""), false},
		"state by root":          {kv.Level17, "root", "PUT", available, false},
	} {
		t.Run(name, func(t *testing.T) {
			ts := newTeamServer(t)
			kv.PutFeatureLevel(ts.Store.Tx, c.level)
			ts.Command(command.TypeAddScope, &command.AddScope{Name: "app", Account: "joe"})
			ts.Command(command.TypeSetAccountLimit, &command.SetAccountLimit{Account: "joe", Rse: "ONE", Bytes: -1})
			ts.Do("POST", "/replicas", strings.Replace(teamReplica("app:f", ""), "ONE", "TWO", 1)).Want(t, 201, "")
			ts.play(t, "add team:in app:f; rule team:in")
			ts.Do(c.method, "/replicas", c.body, apitest.As(c.account)).Want(t, map[string]int{"POST": 201, "PUT": 200}[c.method], "")
			ts.play(t, "delete team:in")
			_, d, err := did.Find(ts.Store.Tx, "app", "f")
			require.NoError(t, err)
			require.Len(t, d.Replicas, 2)
			require.Equal(t, c.stays, d.Replicas[0].Tombstone == 0 && d.Replicas[1].Tombstone == 0)
		})
	}
}

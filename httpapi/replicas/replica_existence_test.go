package replicas

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/txtest"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// existsAnswer is a line as encoding/json writes it.
type existsAnswer struct {
	Scope  string    `json:"scope"`
	Name   string    `json:"name"`
	Exists bool      `json:"exists"`
	Type   string    `json:"type,omitempty"`
	RSEs   *[]string `json:"rses,omitempty"`
}

func plainExistence(t *testing.T, v kv.View, file did.FullName, chosen map[uint32]string) string {
	t.Helper()
	answer := existsAnswer{Scope: file.Scope, Name: file.Name}
	if d, err := did.Get(v, file.Scope, file.Name); err == nil {
		answer.Exists, answer.Type = true, d.Type.String()
		if d.Type == command.TypeFile {
			answer.RSEs = &[]string{}
			for _, r := range d.Replicas {
				if name, wanted := chosen[r.RSE]; wanted && r.State == command.StateAvailable {
					*answer.RSEs = append(*answer.RSEs, name)
				}
			}
			slices.Sort(*answer.RSEs)
		}
	} else {
		require.Equal(t, command.CodeDIDNotFound, command.CodeOf(err))
	}
	b, err := json.Marshal(answer)
	require.NoError(t, err)
	return string(b) + "\n"
}

// The lines are those that encoding/json would write, also in a buffer that is not empty.
func TestExistenceLines(t *testing.T) {
	ts := apitest.NewFixture(t)
	ts.Command(command.TypeGenesis, &command.Genesis{
		Schema: kv.SchemaVersion, Features: kv.NewestFeatureLevel, ClusterId: apitest.ClusterID[:],
		RootIdentity: "ddmlab", RootPassword: "$hash", KeyId: "k", KeySeed: make([]byte, 32),
	})
	for _, scope := range []string{"s", "z.-_9"} {
		ts.Command(command.TypeAddScope, &command.AddScope{Name: scope, Account: "root"})
	}
	for _, name := range []string{"ONE", "TWO"} {
		ts.Command(command.TypeAddRSE, &command.AddRSE{Name: name, Uuid: fmt.Appendf(nil, "%16s", name), Settings: &command.RSESettings{}})
	}
	ts.Command(command.TypeAddDIDs, &command.AddDIDs{Dids: []*command.NewCollection{
		{Scope: "z.-_9", Name: "set", Type: uint32(command.TypeDataset)}, {Scope: "z.-_9", Name: "cont", Type: uint32(command.TypeContainer)},
	}})
	ts.Command(command.TypeAddReplicas, &command.AddReplicas{Rse: "TWO", Files: []*command.NewFile{
		{Scope: "s", Name: "a", Bytes: 5}, {Scope: "z.-_9", Name: "a", Bytes: 1, State: uint32(command.StateUnavailable)},
	}})
	ts.Command(command.TypeAddReplicas, &command.AddReplicas{Rse: "ONE", Files: []*command.NewFile{
		{Scope: "s", Name: "a", Bytes: 5}, {Scope: "s", Name: "dir/b", Bytes: 5}, {Scope: "z.-_9", Name: "a", Bytes: 1},
	}})

	for _, expression := range []string{"", "TWO", "ONE|TWO"} {
		chosen, err := rsesOf(ts.Store.Tx, expression)
		require.NoError(t, err)
		lines := existenceLines{dids: did.NewReader(ts.Store.Tx), chosen: chosen}
		for _, did := range []did.FullName{
			{Scope: "s", Name: "a"},
			{Scope: "s", Name: "dir/b"},
			{Scope: "no", Name: "a"},
			{Scope: "z.-_9", Name: "a"},
			{Scope: "z.-_9", Name: "set"},
			{Scope: "z.-_9", Name: "cont"},
			{Scope: "s", Name: "no"},
			{Scope: "s", Name: "a"},
		} {
			b, err := lines.appendLine([]byte("before"), did)
			require.NoError(t, err)
			require.Equal(t, "before"+plainExistence(t, ts.Store.Tx, did, chosen), string(b))
			require.Equal(t, did.String(), string(lines.idOf(did)))
		}
	}
}

// BenchmarkExists tells what POST /replicas/exists costs for 1,000 files, all but the way of the
// body and the answer.
func BenchmarkExists(b *testing.B) {
	tx := txtest.New()
	at := kv.Stamp{Revision: 1, Time: 1, Issuer: account.Root}
	add := &command.AddReplicas{Rse: "ONE"}
	var body strings.Builder
	for i := range 1000 {
		name := fmt.Sprintf("run%06d/file.%06d.root", i/100, i)
		add.Files = append(add.Files, &command.NewFile{Scope: "data24", Name: name, Bytes: 5, Adler32: "0cc737eb"})
		fmt.Fprintf(&body, `, {"scope": "data24", "name": %q}`, name)
	}
	raw := []byte(`{"dids": [` + body.String()[2:] + `]}`)
	run := func(_ []byte, err error) {
		if err != nil {
			b.Fatal(err)
		}
		at.Revision++
	}
	run(catalogue.Genesis(tx, at, &command.Genesis{
		Schema: kv.SchemaVersion, ClusterId: apitest.ClusterID[:], RootIdentity: "ddmlab", KeyId: "k", KeySeed: make([]byte, 32),
		RootPassword: "$argon2id$v=19$m=8,t=1,p=1$AAAAAAAAAAA$AAAAAAAAAAAAAAAAAAAAAA",
	}))
	run(account.AddScope(tx, at, &command.AddScope{Name: "data24", Account: "root"}))
	run(rse.Add(tx, at, &command.AddRSE{Name: "ONE", Uuid: make([]byte, 16), Settings: &command.RSESettings{}}))
	run(catalogue.AddReplicas(tx, at, add))
	var out []byte
	b.ReportAllocs()
	for b.Loop() {
		fields, err := rucio.ScanObject(raw)
		if err != nil {
			b.Fatal(err)
		}
		dids, err := (&rucio.Fields{Object: fields}).DIDs(1000, true)
		if err != nil || len(dids) != 1000 {
			b.Fatal(len(dids), err)
		}
		lines := existenceLines{dids: did.NewReader(tx), chosen: map[uint32]string{1: "ONE"}}
		for _, did := range dids {
			if out, err = lines.appendLine(out[:0], did); err != nil {
				b.Fatal(err)
			}
		}
	}
}

package catalogue_test

import (
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/invariants"
	"github.com/dapple-catalogue/dapple/command"
)

func TestAddReplicasReporting(t *testing.T) {
	s := newReplicaStore(t)
	s.add("ONE", newFile("known"))
	inScope := func(scope string) func(*command.NewFile) { return func(f *command.NewFile) { f.Scope = scope } }
	otherSize := func(f *command.NewFile) { f.Bytes = 11 }
	add := func(issuer, rse string, files ...*command.NewFile) map[int]command.Code {
		t.Helper()
		payload, err := catalogue.Registrar{}.AddReporting(s.tx, s.at(issuer), &command.AddReplicasReporting{Rse: rse, Files: files})
		require.NoError(t, err)
		require.NoError(t, invariants.Check(s.tx))
		var report command.AddReport
		require.NoError(t, proto.Unmarshal(payload, &report))
		refused := map[int]command.Code{}
		last := -1
		for _, r := range report.Refused {
			require.Greater(t, int(r.Item), last, "in the order of the items")
			require.NotEmpty(t, r.Message)
			last = int(r.Item)
			refused[last] = command.Code(r.Code)
		}
		return refused
	}
	require.Empty(t, add("root", "ONE", newFile("z"), newFile("y"), newFile("known")))
	require.Equal(t, map[int]command.Code{
		0: command.CodeFileMismatch, 2: command.CodeScopeNotFound, 4: command.CodeInvalidValue,
	}, add("root", "ONE", newFile("known", otherSize), newFile("b"), newFile("c", inScope("nosuch")), newFile("a"), newFile("b")))
	for name, there := range map[string]bool{"a": true, "b": true, "c": false} {
		_, err := did.Get(s.tx, "s", name)
		require.Equal(t, there, err == nil, name)
	}
	require.Equal(t, map[int]command.Code{0: command.CodeUnsupportedOperation},
		add("root", "ND", newFile("n1"), newFile("n2", withPFN("davs://nd.example:443/dav/x/n2"))))

	// New files in foreign scopes are refused, existing ones are not.
	require.Equal(t, map[int]command.Code{1: command.CodeAccessDenied},
		add("bob", "A_SCRATCHDISK", newFile("a"), newFile("bobs")))
	// A problem with the RSE or the issuer fails the whole command.
	didRefused(s, command.CodeRSENotFound, "root", catalogue.Registrar{}.AddReporting, &command.AddReplicasReporting{Rse: "NO", Files: []*command.NewFile{newFile("q")}})
	didRefused(s, command.CodeAccessDenied, "bob", catalogue.Registrar{}.AddReporting, &command.AddReplicasReporting{Rse: "ONE", Files: []*command.NewFile{newFile("q")}})
	didRefused(s, command.CodeUnsupportedOperation, "root", catalogue.Registrar{}.AddReporting, &command.AddReplicasReporting{Rse: "VOL", Files: []*command.NewFile{newFile("q")}})
}

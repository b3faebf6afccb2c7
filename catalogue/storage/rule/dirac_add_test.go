package rule_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/limit"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/catalogue/txtest"
	"github.com/dapple-catalogue/dapple/command"
)

// pathFile is the command for the file /vo/own/d/<name> at A_MOCK.
func pathFile(name string) *command.AddFilesWithParents {
	return &command.AddFilesWithParents{
		Replicas: []*command.AddReplicas{{Rse: "A_MOCK", Files: []*command.NewFile{{Scope: "own", Name: "/vo/own/d/" + name, Bytes: 10}}}},
		Parents: []*command.NewCollection{
			{Scope: "own", Name: "/vo/own/d", Type: uint32(command.TypeDataset)},
			{Scope: "own", Name: "/vo/own", Type: uint32(command.TypeContainer)},
			{Scope: "vo", Name: "/vo", Type: uint32(command.TypeContainer)},
		},
		Seed: make([]byte, 16),
	}
}

// as runs a command in the name of an account.
func as[C any](issuer string, run func(changes.Tx, kv.Stamp, C) ([]byte, error)) func(changes.Tx, kv.Stamp, C) ([]byte, error) {
	return func(tx changes.Tx, at kv.Stamp, c C) ([]byte, error) {
		at.Issuer = issuer
		return run(tx, at, c)
	}
}

// pathStore lets ann register files at A_MOCK, and has the container /vo of root.
func pathStore(t *testing.T) *store {
	s := newStore(t)
	done(s, account.Add, &command.AddAccount{Name: "ann", Type: "USER"})
	done(s, account.AddScope, &command.AddScope{Name: "vo", Account: "root"})
	done(s, account.AddScope, &command.AddScope{Name: "own", Account: "ann"})
	done(s, rse.Add, &command.AddRSE{Name: "A_MOCK", Uuid: txtest.UUID(9)})
	done(s, rse.SetAttribute, &command.SetRSEAttribute{Rse: "A_MOCK", Key: "ANY", Value: "true"})
	done(s, catalogue.AddDIDs, &command.AddDIDs{Dids: []*command.NewCollection{{Scope: "vo", Name: "/vo", Type: uint32(command.TypeContainer)}}})
	return s
}

// As in Rucio, the owner of a file's scope needs no permission for the container above.
func TestPathsBelowAContainerOfOthers(t *testing.T) {
	s := pathStore(t)
	add := as("ann", rule.AddFilesWithParents)
	err := try(s, add, pathFile("f"))
	require.Equal(t, command.CodeInsufficientAccountLimit, command.CodeOf(err), err)
	_, err = did.Get(s.tx, "own", "/vo/own/d/f")
	require.Equal(t, command.CodeDIDNotFound, command.CodeOf(err))

	done(s, limit.Set, &command.SetAccountLimit{Account: "ann", Rse: "A_MOCK", Bytes: -1})
	done(s, add, pathFile("f"))
	done(s, add, pathFile("g"))
	top, err := did.Get(s.tx, "vo", "/vo")
	require.NoError(t, err)
	require.Equal(t, uint64(1), top.Length)
	dataset, err := did.Get(s.tx, "own", "/vo/own/d")
	require.NoError(t, err)
	require.Equal(t, uint64(2), dataset.Length)
	for _, name := range []string{"f", "g"} {
		file, err := did.Get(s.tx, "own", "/vo/own/d/"+name)
		require.NoError(t, err)
		require.Len(t, file.Replicas[0].Locks, 2, "of the file's rule and the dataset's")
	}

	other := pathFile("f")
	other.Replicas[0].Files[0].Scope = "vo"
	require.Equal(t, command.CodeAccessDenied, command.CodeOf(try(s, add, other)))
}

func TestPathsAtAClosedRSE(t *testing.T) {
	s := pathStore(t)
	done(s, limit.Set, &command.SetAccountLimit{Account: "root", Rse: "A_MOCK", Bytes: -1})
	done(s, rule.AddFilesWithParents, pathFile("f"))
	done(s, rse.Update, &command.UpdateRSE{Name: "A_MOCK", Settings: &command.RSESettings{AvailabilityWrite: new(bool)}})
	c := pathFile("g")
	require.Equal(t, command.CodeRSEBlocked, command.CodeOf(try(s, rule.AddFilesWithParents, c)))
	c.Replicas[0].IgnoreAvailability = true
	done(s, rule.AddFilesWithParents, c)
}

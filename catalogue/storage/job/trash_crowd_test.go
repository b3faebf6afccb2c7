package job_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/storage/job"
	"github.com/dapple-catalogue/dapple/command"
)

// addCollections adds collections with the same children, and returns them as children.
func (s *store) addCollections(scope string, t command.DIDType, count int, children ...*command.Child) (added []*command.Child) {
	c := &command.AddDIDs{}
	for i := range count {
		name := fmt.Sprintf("%.1s%03d", t, i)
		c.Dids = append(c.Dids, &command.NewCollection{Scope: scope, Name: name, Type: uint32(t), Children: children})
		added = append(added, child(scope, name))
	}
	done(s, catalogue.AddDIDs, c)
	return added
}

func child(scope, name string) *command.Child {
	return &command.Child{File: &command.NewFile{Scope: scope, Name: name}}
}

func TestReportOfRestoresIsBounded(t *testing.T) {
	s := newTrashStore(t, "a", "b", "c")
	s.addCollections("s", command.TypeDataset, 600, child("s", "a"), child("s", "b"), child("s", "c"))
	ids := []uint64{s.trashFile("a"), s.trashFile("b"), s.trashFile("c")}
	s.restore(ids...)
	require.Nil(t, s.entry(ids[1]))
	require.NotNil(t, s.entry(ids[2]), "the command has done enough")

	again := s.leaseTrash(s.now)
	require.Equal(t, ids[2:], again.Ids)
	s.reportTrash(again, command.JobDone)
	set, err := did.Get(s.tx, "s", "D599")
	require.NoError(t, err)
	require.EqualValues(t, 3, set.Length)
}

// Without a bound, a stranger's collections could make the report of a restore too costly for any command.
func TestRestoreLeavesOutCrowdedDatasetsOfOtherScopes(t *testing.T) {
	s := newTrashStore(t, "a")
	done(s, account.AddScope, &command.AddScope{Name: "j", Account: "joe"})
	done(s, account.AddScope, &command.AddScope{Name: "other", Account: "root"})
	s.addCollections("s", command.TypeDataset, 1, child("s", "a"))
	top := s.addCollections("other", command.TypeContainer, 1, s.addCollections("j", command.TypeDataset, 150, child("s", "a"))...)
	s.addCollections("j", command.TypeContainer, 400, top...)
	s.restore(s.trashFile("a"))
	for name, want := range map[did.FullName]uint64{{Scope: "s", Name: "D000"}: 1, {Scope: "j", Name: "D000"}: 1, {Scope: "j", Name: "D149"}: 0} {
		set, err := did.Get(s.tx, name.Scope, name.Name)
		require.NoError(t, err)
		require.Equal(t, want, set.Length, name)
	}
}

// Otherwise an owner could get around its quota: it registers files that are deleted at once, and restores them all.
func TestRestoreAfterTheOwnersTombstoneIsTemporary(t *testing.T) {
	s := newOpenStore(t, true)
	require.NoError(t, s.registerAs("joe", "j", "a", "", 1))
	id := s.discard(s.doomed(&command.LeaseDeletions{})[0])
	s.issuer = "joe"
	done(s, job.RestoreTrash, &command.RestoreTrash{Ids: []uint64{id}})
	require.False(t, s.entry(id).Permanent)
}

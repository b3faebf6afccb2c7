package job_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/limit"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/job"
	"github.com/dapple-catalogue/dapple/command"
)

// newJoesTrash returns a catalogue in which root has sent three files of joe's scope to the trash of HERE. Each has
// 10 bytes, and joe has a quota of 25 bytes.
func newJoesTrash(t *testing.T) (s *store, ids []uint64) {
	s = newTrashStore(t, "a", "b", "c")
	done(s, account.SetScopeOwner, &command.SetScopeOwner{Name: "s", Account: "joe"})
	done(s, limit.Set, &command.SetAccountLimit{Account: "joe", Rse: "HERE", Bytes: 25})
	return s, []uint64{s.trashFile("a"), s.trashFile("b"), s.trashFile("c")}
}

func (s *store) restoreAsJoe(ids ...uint64) ([]byte, error) {
	s.issuer = "joe"
	defer func() { s.issuer = "root" }()
	return try(s, job.RestoreTrash, &command.RestoreTrash{Ids: ids})
}

func TestRestoresCountAgainstTheQuota(t *testing.T) {
	s, ids := newJoesTrash(t)
	overQuota := refusedWith(t, command.CodeInsufficientAccountLimit, "its quota of 25 bytes")
	overQuota(s.restoreAsJoe(ids...))
	for _, id := range ids { // each request fits, because no mover has come yet
		_, err := s.restoreAsJoe(id)
		require.NoError(t, err)
	}
	leased := s.leaseTrash(s.now)
	require.Equal(t, ids[:2], leased.Ids)
	require.Contains(t, s.entry(ids[2]).Error, "its quota of 25 bytes")
	_, err := s.restoreAsJoe(ids[2])
	require.NoError(t, err)
	require.Empty(t, s.leaseTrash(s.now).Ids, "the restores of an earlier lease count too")
	s.reportTrash(leased, command.JobDone)
	overQuota(s.restoreAsJoe(ids[2]))

	s.restore(ids[2])
	require.NotNil(t, s.replica("c", "HERE"), "an administrator needs no quota")
}

func TestRestoreNeedsAnRSEThatTakesTheFile(t *testing.T) {
	s, ids := newJoesTrash(t)
	s.limit(rse.LimitTotal, 5)
	refusedWith(t, command.CodeRSEOverQuota, rse.LimitTotal)(s.restoreAsJoe(ids[0]))
	done(s, rse.Update, &command.UpdateRSE{Name: "HERE", Settings: &command.RSESettings{AvailabilityWrite: new(false)}})
	refusedWith(t, command.CodeStateForbidden, "closed for writing")(s.restoreAsJoe(ids[0]))
	s.restore(ids[0])
	require.NotNil(t, s.replica("a", "HERE"))
}

func TestOwnerDoesNotOverrideAnEmptiedTrash(t *testing.T) {
	s, ids := newJoesTrash(t)
	done(s, job.EmptyTrash, &command.EmptyTrash{Ids: ids})
	refusedWith(t, command.CodeStateForbidden, "was emptied")(s.restoreAsJoe(ids[0]))
	s.restore(ids[0])
	require.NotNil(t, s.replica("a", "HERE"), "an administrator may change their mind")
}

func TestTrustDoesNotEmptyTheTrash(t *testing.T) {
	s, ids := newJoesTrash(t)
	done(s, catalogue.SetSetting, &command.SetSetting{Setting: &command.Setting{Name: "permission/vouch_for_replicas", Value: "anyone"}})
	s.issuer = "joe"
	refusedWith(t, command.CodeAccessDenied, "can not empty")(try(s, job.EmptyTrash, &command.EmptyTrash{Ids: ids}))
	done(s, job.RestoreTrash, &command.RestoreTrash{Ids: ids})
}

func TestOwnerWithoutQuotaRestoresOnlyWhereItMayRegister(t *testing.T) {
	s, ids := newJoesTrash(t)
	done(s, limit.Delete, &command.DeleteAccountLimit{Account: "joe", Rse: "HERE"})
	refusedWith(t, command.CodeAccessDenied, "has no quota at HERE")(s.restoreAsJoe(ids[0]))
	done(s, catalogue.SetSetting, &command.SetSetting{Setting: &command.Setting{Name: "permission/add_replicas", Value: "admin or rse:HERE"}})
	_, err := s.restoreAsJoe(ids[0])
	require.NoError(t, err)
}

func TestEmptyingCancelsARestoreThatNoMoverHasBegun(t *testing.T) {
	s, ids := newJoesTrash(t)
	_, err := s.restoreAsJoe(ids[0])
	require.NoError(t, err)
	begun := s.leaseTrash(s.now)
	_, err = s.restoreAsJoe(ids[1])
	require.NoError(t, err)

	refusedWith(t, command.CodeStateForbidden, "is being restored")(try(s, job.EmptyTrash, &command.EmptyTrash{Ids: ids[:1]}))
	done(s, job.EmptyTrash, &command.EmptyTrash{Ids: ids[1:2]})
	refusedWith(t, command.CodeStateForbidden, "was emptied")(s.restoreAsJoe(ids[1]))
	s.reportTrash(begun, command.JobDone)
	purged := s.leaseTrash(s.now)
	require.Equal(t, ids[1:2], purged.Ids)
	s.reportTrash(purged, command.JobDone)
	require.NotNil(t, s.replica("a", "HERE"))
	require.Nil(t, s.entry(ids[1]))
}

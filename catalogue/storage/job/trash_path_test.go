package job_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/job"
	"github.com/dapple-catalogue/dapple/command"
)

const openRSE = "N_SCRATCHDISK"

// newOpenStore returns a catalogue with an RSE at which joe, the owner of the scope j, may register.
func newOpenStore(t *testing.T, deterministic bool) *store {
	s := newTrashStore(t)
	done(s, account.AddScope, &command.AddScope{Name: "j", Account: "joe"})
	done(s, rse.Update, &command.UpdateRSE{Name: "HERE", NewName: openRSE, Settings: &command.RSESettings{Deterministic: &deterministic}})
	return s
}

func (s *store) registerAs(issuer, scope, name, path string, tombstone int64) error {
	s.issuer = issuer
	defer func() { s.issuer = "root" }()
	f := &command.NewFile{Scope: scope, Name: name, Bytes: 10, Tombstone: tombstone}
	if path != "" {
		f.Pfn = "davs://here.example:443/x" + path
	}
	_, err := try(s, catalogue.AddReplicas, &command.AddReplicas{Rse: openRSE, Files: []*command.NewFile{f}})
	return err
}

func TestPathOfAnEntryIsReserved(t *testing.T) {
	s := newOpenStore(t, false)
	require.NoError(t, s.registerAs("root", "s", "a", "/victim", 1))
	id := s.discard(s.doomed(&command.LeaseDeletions{})[0])
	for _, path := range []string{"/victim", "//victim", "/%76ictim"} {
		require.Equal(t, command.CodeReplicaExists, command.CodeOf(s.registerAs("joe", "j", "squat", path, 0)), path)
	}
	for _, path := range []string{"/" + s.entry(id).TrashPath, "/sub/%2Edapple-trash/x"} {
		require.Equal(t, command.CodeInvalidPath, command.CodeOf(s.registerAs("joe", "j", "squat", path, 0)), path)
	}
	require.NoError(t, s.registerAs("joe", "j", "moved", "/victim2", 0))
	done(s, catalogue.SetSetting, &command.SetSetting{Setting: &command.Setting{Name: "permission/update_replicas_states", Value: "anyone"}})
	s.issuer = "joe"
	refusedWith(t, command.CodeReplicaExists, "in the trash")(try(s, catalogue.UpdateReplicaStates, &command.UpdateReplicaStates{
		Rse: openRSE, Files: []*command.ReplicaChange{{Scope: "j", Name: "moved", State: 'A', Path: "/victim"}},
	}))
	s.issuer = "root"
	done(s, job.EmptyTrash, &command.EmptyTrash{Ids: []uint64{id}})
	require.NoError(t, s.registerAs("joe", "j", "mine", "/victim", 1))

	s.discard(s.doomed(&command.LeaseDeletions{})[0])
	require.NoError(t, s.registerAs("joe", "j", "again", "/victim", 0), "the owner may use its own path")
}

func TestStrangersClaimBlocksNoRestore(t *testing.T) {
	s := newOpenStore(t, true)
	require.NoError(t, s.registerAs("root", "s", "a", "", 1))
	done(s, catalogue.AddReplicas, &command.AddReplicas{Rse: "THERE", Files: []*command.NewFile{{Scope: "s", Name: "a", Bytes: 10}}})
	id := s.discard(s.doomed(&command.LeaseDeletions{})[0])
	require.ErrorContains(t, s.registerAs("joe", "s", "a", "", 0), "in the trash")
	s.restore(id)
}

func TestRefusalOfASiteMoverNamesTheRSE(t *testing.T) {
	s := newStore(t)
	s.actAsMoverOf("HERE")
	refusedWith(t, command.CodeAccessDenied, "can not lease deletions at THERE: the attribute mover_accounts")(
		try(s, job.LeaseDeletions, &command.LeaseDeletions{RseExpression: "THERE"}))
}

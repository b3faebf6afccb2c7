package job_test

import (
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/storage/job"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/command"
)

// newReaping returns a catalogue with a file at HERE, and a copy at THERE that a mover is about to delete.
func newReaping(t *testing.T, level uint64) (*store, *command.Job) {
	t.Helper()
	s := newStore(t, "a")
	kv.PutFeatureLevel(s.tx, level)
	done(s, catalogue.AddReplicas, &command.AddReplicas{Rse: "THERE", Files: []*command.NewFile{{Scope: "s", Name: "a", Bytes: 10}}})
	s.obsolete("THERE", "a")
	jobs := s.doomed(&command.LeaseDeletions{})
	require.Len(t, jobs, 1)
	return s, jobs[0]
}

func (s *store) deleteThere() error {
	_, err := try(s, catalogue.DeleteReplicas, &command.DeleteReplicas{Rse: "THERE", Files: []*command.ReplicaName{{Scope: "s", Name: "a"}}})
	return err
}

func (s *store) setThere(state command.ReplicaState) error {
	_, err := try(s, catalogue.UpdateReplicaStates, &command.UpdateReplicaStates{
		Rse: "THERE", Files: []*command.ReplicaChange{{Scope: "s", Name: "a", State: uint32(state)}},
	})
	return err
}

func (s *store) attachThere() error {
	done(s, catalogue.AddDIDs, &command.AddDIDs{Dids: []*command.NewCollection{{Scope: "s", Name: "d", Type: uint32(command.TypeDataset)}}})
	_, err := try(s, catalogue.AttachDIDs, &command.AttachDIDs{Attachments: []*command.Attachment{
		{Scope: "s", Name: "d", Rse: "THERE", Children: []*command.Child{{File: &command.NewFile{Scope: "s", Name: "a", Bytes: 10}}}},
	}})
	return err
}

// declareBad returns what was not declared.
func (s *store) declareBad(element string) (items []string) {
	s.t.Helper()
	answer := done(s, catalogue.DeclareBad, &command.DeclareBad{Reason: "x", Replicas: []*command.ReplicaAt{{Scope: "s", Name: "a", Rse: element}}})
	var not command.NotDeclared
	require.NoError(s.t, proto.Unmarshal(answer, &not))
	for _, at := range not.Rses {
		items = append(items, at.Items...)
	}
	return items
}

// Whatever a client does, no new copy comes to where a mover is about to delete the file, and no second mover gets the job.
func TestReplicaStaysWhileAMoverDeletesIt(t *testing.T) {
	refused := func(s *store, err error) {
		require.Equal(s.t, command.CodeReplicaLocked, command.CodeOf(err))
		require.ErrorContains(s.t, err, "s:a on RSE THERE is being deleted by a mover")
	}
	for name, interfere := range map[string]func(s *store){
		"delete":        func(s *store) { refused(s, s.deleteThere()) },
		"available":     func(s *store) { refused(s, s.setThere(command.StateAvailable)) },
		"copying":       func(s *store) { refused(s, s.setThere(command.StateCopying)) },
		"unavailable":   func(s *store) { refused(s, s.setThere(command.StateUnavailable)) },
		"being deleted": func(s *store) { require.NoError(s.t, s.setThere(command.StateBeingDeleted)) },
		"attach":        func(s *store) { require.Equal(s.t, command.CodeReplicaExists, command.CodeOf(s.attachThere())) },
		"tombstone":     func(s *store) { s.obsolete("THERE", "a") },
		"declare bad":   func(s *store) { require.Equal(s.t, []string{"s:a Being deleted"}, s.declareBad("THERE")) },
	} {
		t.Run(name, func(t *testing.T) {
			s, held := newReaping(t, kv.Level9)
			before := *s.replica("a", "THERE")
			interfere(s)
			require.Equal(t, before, *s.replica("a", "THERE"))
			require.Empty(t, s.doomed(&command.LeaseDeletions{}))
			s.reportDeleted(command.JobDone, held)
			require.Nil(t, s.replica("a", "THERE"))
			s.want("a", 3)
			require.Len(t, s.lease(1), 1)
		})
	}
}

// A storage that is gone, or a mover that has died, does not keep a replica in the catalogue.
func TestClientsDeleteWhatNoMoverHas(t *testing.T) {
	for name, end := range map[string]func(*store, *command.Job){
		"failed":   func(s *store, held *command.Job) { s.reportDeleted(command.JobFailed, held) },
		"returned": func(s *store, held *command.Job) { s.reportDeleted(command.JobReturned, held) },
		"over":     func(s *store, _ *command.Job) { s.now += 60 * second },
	} {
		t.Run(name, func(t *testing.T) {
			s, held := newReaping(t, kv.Level9)
			end(s, held)
			require.NoError(t, s.deleteThere())
			require.Nil(t, s.replica("a", "THERE"))
		})
	}
}

func TestLostFileKeepsTheLeaseOfItsDeletion(t *testing.T) {
	s, held := newReaping(t, kv.Level9)
	done(s, catalogue.SetSetting, &command.SetSetting{Setting: &command.Setting{Name: catalogue.SettingLostGrace, Value: "0s"}})
	require.Empty(t, s.declareBad("HERE"))
	s.issuer = ""
	done(s, rule.LoseFiles, &command.LoseFiles{Limit: 10})
	s.issuer = "root"
	require.Equal(t, command.StateUnavailable, s.replica("a", "HERE").State)
	require.Empty(t, s.doomedThere())
	require.Equal(t, command.CodeReplicaLocked, command.CodeOf(s.setThere(command.StateAvailable)))
	s.reportDeleted(command.JobDone, held)
	require.Nil(t, s.replica("a", "THERE"))
}

func TestEarlierLevelsLetClientsDeleteLeasedReplicas(t *testing.T) {
	s, _ := newReaping(t, kv.Level8)
	require.NoError(t, s.deleteThere())
}

// Only a copy that never arrived may be the file of another RSE, however often its deletion is tried.
func TestDeletionsSayWhatIsUnproven(t *testing.T) {
	s := newStore(t, "a", "b")
	s.want("a", 3)
	s.endRule(1)
	s.obsolete("HERE", "b")
	for range 2 {
		jobs := s.doomed(&command.LeaseDeletions{Limit: 10})
		deletions, err := job.GuardedDeletions(s.tx, jobs, nil)
		require.NoError(t, err)
		unproven := map[string]bool{}
		for _, d := range deletions {
			unproven[d.Job.Name] = d.Unproven
		}
		require.Equal(t, map[string]bool{"a": true, "b": false}, unproven)
		s.reportDeleted(command.JobReturned, jobs...)
	}
}

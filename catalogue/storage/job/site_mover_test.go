package job_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/damage"
	"github.com/dapple-catalogue/dapple/catalogue/storage/job"
	"github.com/dapple-catalogue/dapple/catalogue/storage/transfer"
	"github.com/dapple-catalogue/dapple/command"
)

// actAsMoverOf makes joe the mover of one RSE, and the issuer of the next commands.
func (s *store) actAsMoverOf(element string) {
	done(s, rse.SetAttribute, &command.SetRSEAttribute{Rse: element, Key: account.AttributeMoverAccounts, Value: "other,joe"})
	s.issuer = "joe"
}

func denied[C any](s *store, run func(changes.Tx, kv.Stamp, C) ([]byte, error), c C) {
	s.t.Helper()
	_, err := try(s, run, c)
	require.Equal(s.t, command.CodeAccessDenied, command.CodeOf(err), "%v", err)
}

func TestSiteMoverWorksAtItsRSE(t *testing.T) {
	s := newStore(t, "a", "b")
	s.want("a", 3)
	s.want("b", 3)
	s.actAsMoverOf("THERE")
	jobs := s.lease(10)
	require.Len(t, s.jobs(done(s, job.RenewLeases, &command.RenewLeases{Jobs: jobs, Seconds: 60})), 2)
	s.report(command.JobDone, jobs...)
	require.Equal(t, command.RuleOK, s.rule(1).State)
	movers, err := transfer.Movers(s.tx)
	require.NoError(t, err)
	require.Equal(t, "THERE", movers[0].Expression, "it does not count as a mover of other RSEs")

	done(s, damage.Declare, &command.DeclareDamaged{Rse: "THERE", Scope: "s", Name: "b", Reason: "checksum"})
	done(s, rse.SetUsage, &command.SetRSEUsage{Rse: "THERE", Source: "storage"})
	done(s, catalogue.Quarantine, &command.Quarantine{Rse: "THERE", Files: []*command.Quarantine_File{{Path: "/dark"}}})
	done(s, catalogue.ReleaseQuarantined, &command.ReleaseQuarantined{Rse: "THERE", Paths: []string{"/dark"}})
	done(s, catalogue.SetSetting, &command.SetSetting{Options: []*command.Setting{{Name: "scrub/THERE", Value: "1"}}})

	s.issuer = "root"
	s.endRule(1)
	s.issuer = "joe"
	denied(s, catalogue.DeleteReplicas, &command.DeleteReplicas{Rse: "THERE", Files: []*command.ReplicaName{{Scope: "s", Name: "a"}}})
	s.reportDeleted(command.JobDone, s.doomed(&command.LeaseDeletions{Greedy: true})...)
	require.Nil(t, s.replica("a", "THERE"))
}

func TestSiteMoverHasNoPowerElsewhere(t *testing.T) {
	s := newStore(t, "a", "b")
	s.want("a", 3)
	s.want("b", 3)
	jobs := s.lease(1)
	reports := []*command.JobReport{{Job: jobs[0], Outcome: uint32(command.JobDone)}}
	s.actAsMoverOf("HERE")
	require.Empty(t, s.lease(10))
	require.Empty(t, s.jobs(done(s, job.LeaseCopies, &command.LeaseTransfers{RseExpression: "HERE|THERE", Limit: 10})))
	denied(s, job.LeaseCopies, &command.LeaseTransfers{RseExpression: "THERE"})
	denied(s, job.LeaseDeletions, &command.LeaseDeletions{RseExpression: "THERE", Greedy: true})
	denied(s, job.RenewLeases, &command.RenewLeases{Jobs: append([]*command.Job{{Rse: "HERE"}}, jobs...)})
	denied(s, job.ReportCopies, &command.ReportTransfers{Reports: reports})
	denied(s, job.ReportDeletions, &command.ReportDeletions{Reports: reports})
	denied(s, damage.Declare, &command.DeclareDamaged{Rse: "THERE", Scope: "s", Name: "a"})
	denied(s, rse.SetUsage, &command.SetRSEUsage{Rse: "THERE", Source: "storage"})
	denied(s, catalogue.Quarantine, &command.Quarantine{Rse: "THERE", Files: []*command.Quarantine_File{{Path: "/dark"}}})
	denied(s, catalogue.ReleaseQuarantined, &command.ReleaseQuarantined{Rse: "THERE", Paths: []string{"/dark"}})
	denied(s, catalogue.UpdateReplicaStates, &command.UpdateReplicaStates{
		Rse: "THERE", Files: []*command.ReplicaChange{{Scope: "s", Name: "a", State: uint32(command.StateAvailable)}},
	})
	denied(s, rse.SetAttribute, &command.SetRSEAttribute{Rse: "HERE", Key: "k", Value: "v"})
	for _, option := range []string{"scrub/THERE", "scrub/", "scrub/NOWHERE", "other/HERE"} {
		denied(s, catalogue.SetSetting, &command.SetSetting{Options: []*command.Setting{{Name: "scrub/HERE", Value: "1"}, {Name: option, Value: "1"}}})
	}
}

func TestSiteMoverDoesNotLoseAnUnfinishedUpload(t *testing.T) {
	s := newStore(t)
	done(s, catalogue.AddReplicas, &command.AddReplicas{Rse: "HERE", Files: []*command.NewFile{
		{Scope: "s", Name: "a", Bytes: 10, State: uint32(command.StateCopying)},
	}})
	s.want("a", 3)
	for _, element := range []string{"HERE", "THERE"} {
		s.actAsMoverOf(element)
		denied(s, catalogue.DeclareBad, &command.DeclareBad{ByDids: true, Reason: "x", Replicas: []*command.ReplicaAt{{Scope: "s", Name: "a", Rse: element}}})
		denied(s, catalogue.UpdateReplicaStates, &command.UpdateReplicaStates{
			Rse: element, Files: []*command.ReplicaChange{{Scope: "s", Name: "a", State: uint32(command.StateBad)}},
		})
		s.issuer = "root"
	}
	require.Empty(t, s.declareBad("HERE"))
}

func TestAccountWithoutRSEIsNoMover(t *testing.T) {
	s := newStore(t, "a")
	s.issuer = "joe"
	denied(s, job.LeaseCopies, &command.LeaseTransfers{})
	denied(s, job.LeaseCopies, &command.LeaseTransfers{RseExpression: "(("})
	denied(s, job.ReportCopies, &command.ReportTransfers{})
	denied(s, job.RenewLeases, &command.RenewLeases{Jobs: []*command.Job{{Rse: "NOWHERE"}}})
}

func TestSiteMoversNeedLevel10(t *testing.T) {
	s := newStore(t)
	kv.PutFeatureLevel(s.tx, kv.Level9)
	_, err := try(s, catalogue.SetSetting, &command.SetSetting{Setting: &command.Setting{Name: "permission/move_files", Value: "admin"}})
	require.ErrorContains(t, err, "there is no permission 'move_files'")
	require.NotContains(t, err.Error(), "back_up")
	s.actAsMoverOf("THERE")
	denied(s, job.LeaseCopies, &command.LeaseTransfers{})
	denied(s, rse.SetUsage, &command.SetRSEUsage{Rse: "THERE", Source: "storage"})
}

func TestSiteMoverIsAskedOnlyForItsStorage(t *testing.T) {
	s := newStore(t)
	for _, name := range []string{"HERE", "THERE"} {
		done(s, rse.SetLimit, &command.SetRSELimit{Rse: name, Name: "MinFreeSpace", Value: 1})
	}
	count := func() int {
		due, err := job.DueStoragesOf(s.tx, "joe", "")
		require.NoError(t, err)
		return len(due)
	}
	require.Equal(t, 2, count(), "every account may read the list")
	s.actAsMoverOf("THERE")
	require.Equal(t, 1, count())
}

package job_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/job"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/catalogue/storage/transfer"
	"github.com/dapple-catalogue/dapple/catalogue/txtest"
	"github.com/dapple-catalogue/dapple/command"
)

func TestUrgentCopiesAreLeasedFirst(t *testing.T) {
	s := newStore(t, "a", "b", "c", "d")
	s.want("a", 3)
	s.want("b", 5)
	s.want("c", 3)
	s.want("d", 1000)
	require.Equal(t, []string{"d", "b"}, names(s.lease(2)))
	require.Equal(t, []string{"a", "c"}, names(s.lease(10)), "the others are with another mover")
	require.Empty(t, s.lease(10))
}

func TestCopyThatIsDoneSatisfiesTheRule(t *testing.T) {
	s := newStore(t, "a")
	s.want("a", 3)
	jobs := s.lease(1)
	s.report(command.JobDone, jobs...)
	require.Equal(t, command.StateAvailable, s.replica("a", "THERE").State)
	require.Equal(t, command.RuleOK, s.rule(1).State)
	require.Empty(t, s.lease(1))

	s.report(command.JobDone, jobs...)
	s.report(command.JobFailed, jobs...)
	require.Equal(t, command.StateAvailable, s.replica("a", "THERE").State, "a late report changes nothing")
}

func TestLeaseEndsByItself(t *testing.T) {
	s := newStore(t, "a")
	s.want("a", 3)
	first := s.lease(1)
	s.now += 60 * second
	other := s.lease(1)
	require.Equal(t, []string{"a"}, names(other), "the first mover has died")
	require.NotEqual(t, first[0].Lease, other[0].Lease)

	s.report(command.JobFailed, first...)
	require.Empty(t, s.lease(1), "only the mover with the lease can fail")
	s.report(command.JobDone, first...)
	require.Equal(t, command.StateCopying, s.replica("a", "THERE").State, "the other mover is writing it")
	s.now += 60 * second
	s.report(command.JobDone, other...)
	require.Equal(t, command.StateAvailable, s.replica("a", "THERE").State, "no other mover has leased it since")
}

// A file that a mover has copied for a rule that has ended is deleted. It must not count as the copy that the
// next rule waits for.
func TestOldCopyDoesNotSatisfyANewRule(t *testing.T) {
	s := newStore(t, "a")
	s.want("a", 3)
	old := s.lease(1)
	s.endRule(1)
	s.now += 60 * second
	s.reportDeleted(command.JobDone, s.doomed(&command.LeaseDeletions{RseExpression: "THERE"})...)
	s.want("a", 3)
	s.report(command.JobDone, old...)
	require.Equal(t, command.StateCopying, s.replica("a", "THERE").State)
	require.Len(t, s.lease(1), 1)
}

func TestLeaseIsRenewed(t *testing.T) {
	s := newStore(t, "a", "b")
	s.want("a", 3)
	s.want("b", 3)
	jobs := s.lease(2)
	s.report(command.JobDone, jobs[1])
	s.now += 50 * second
	kept := s.jobs(done(s, job.RenewLeases, &command.RenewLeases{Jobs: jobs, Seconds: 60}))
	require.Equal(t, []string{"a"}, names(kept), "the other one has ended")
	s.now += 50 * second
	require.Empty(t, s.lease(1))
	s.now += 10 * second
	require.Len(t, s.lease(1), 1)
	require.Empty(t, s.jobs(done(s, job.RenewLeases, &command.RenewLeases{Jobs: jobs, Seconds: 60})), "another mover has it")
}

func TestFailuresMakeTheRuleStuck(t *testing.T) {
	s := newStore(t, "a")
	s.want("a", 3)
	for pause := int64(60 * second); command.RuleReplicating == s.rule(1).State; pause *= 2 {
		jobs := s.lease(1)
		require.Len(t, jobs, 1)
		s.report(command.JobFailed, jobs...)
		s.report(command.JobFailed, jobs...)
		require.Empty(t, s.lease(1), "it waits before it is tried again")
		s.now += pause
	}
	require.Equal(t, command.StateUnavailable, s.replica("a", "THERE").State)
	require.Equal(t, command.RuleStuck, s.rule(1).State)
	require.Equal(t, "disk full", s.rule(1).Error)
	require.Empty(t, s.lease(1))
}

func TestReturnedCopyIsLeasedAtOnce(t *testing.T) {
	s := newStore(t, "a")
	s.want("a", 3)
	s.report(command.JobReturned, s.lease(1)...)
	jobs := s.lease(1)
	require.Len(t, jobs, 1)
	r, found, err := transfer.Load(s.tx, s.rule(1).DID, s.replica("a", "THERE").RSE)
	require.NoError(t, err)
	require.True(t, found)
	require.Zero(t, r.Attempts)
}

func TestLeasesNeedWorkAndPermission(t *testing.T) {
	s := newStore(t, "a")
	s.want("a", 3)
	require.Empty(t, s.jobs(done(s, job.LeaseCopies, &command.LeaseTransfers{RseExpression: "HERE", Limit: 1})))
	_, err := try(s, job.LeaseCopies, &command.LeaseTransfers{RseExpression: "NOWHERE"})
	require.Equal(t, command.CodeInvalidRSEExpression, command.CodeOf(err))

	done(s, rse.Update, &command.UpdateRSE{Name: "THERE", Settings: &command.RSESettings{AvailabilityWrite: new(bool)}})
	require.Empty(t, s.lease(1), "nothing can be written there")

	s.issuer = "joe"
	for _, err := range []error{
		refusal(try(s, job.LeaseCopies, &command.LeaseTransfers{})),
		refusal(try(s, job.ReportCopies, &command.ReportTransfers{})),
		refusal(try(s, job.RenewLeases, &command.RenewLeases{})),
		refusal(try(s, job.LeaseDeletions, &command.LeaseDeletions{})),
		refusal(try(s, job.ReportDeletions, &command.ReportDeletions{})),
	} {
		require.Equal(t, command.CodeAccessDenied, command.CodeOf(err))
	}
}

func refusal(_ []byte, err error) error { return err }

// Reports name what a client sent: nothing of it needs to exist.
func TestUnknownJobsAreIgnored(t *testing.T) {
	s := newStore(t, "a")
	for _, unknown := range []*command.Job{nil, {}, {Scope: "s", Name: "a", Rse: "NOWHERE"}, {Scope: "no", Name: "a", Rse: "HERE"}, {Scope: "s", Name: "a", Rse: "HERE"}} {
		s.report(command.JobDone, unknown)
		done(s, job.ReportDeletions, &command.ReportDeletions{Reports: []*command.JobReport{{Job: unknown, Outcome: uint32(command.JobDone)}}})
	}
	require.Equal(t, command.StateAvailable, s.replica("a", "HERE").State)
}

func TestCopiesOfOneFileAreReportedTogether(t *testing.T) {
	s := newStore(t, "a")
	done(s, rse.Add, &command.AddRSE{Name: "ELSEWHERE", Uuid: txtest.UUID(3)})
	done(s, rule.Add, &command.AddRules{
		Dids: []*command.DIDName{{Scope: "s", Name: "a"}}, Ids: txtest.UUID(1), Options: &command.RuleOptions{RseExpression: "*", Copies: 3},
	})
	jobs := s.lease(10)
	require.Len(t, jobs, 2)
	s.report(command.JobDone, jobs...)
	require.Equal(t, command.RuleOK, s.rule(1).State)
}

// A copy counts once, however often it is reported.
func TestCopiesCountAsTraffic(t *testing.T) {
	s := newStore(t, "a", "b", "c")
	for _, name := range []string{"a", "b", "c"} {
		s.want(name, 3)
	}
	jobs := s.lease(3)
	from := func(i int, source string) *command.JobReport {
		return &command.JobReport{Job: jobs[i], Outcome: uint32(command.JobDone), Source: source}
	}
	reports := &command.ReportTransfers{Reports: []*command.JobReport{from(0, "HERE"), from(0, "HERE"), from(1, "HERE"), from(2, "NOWHERE")}}
	done(s, job.ReportCopies, reports)
	done(s, job.ReportCopies, reports)
	all, err := kv.Collect(transfer.AllTraffic(s.tx))
	require.NoError(t, err)
	require.Len(t, all, 2)
	for i, want := range []rse.Tally{{Files: 1, Bytes: 10}, {Files: 2, Bytes: 20}} {
		require.Equal(t, transfer.Link{Source: uint32(i), Destination: 2}, all[i].Link)
		require.Equal(t, []transfer.TrafficWeek{{Start: rse.WeekOf(s.now), Tally: want}}, all[i].Weeks)
		require.Equal(t, want, s.lastDays()[i].Copied)
		require.Zero(t, s.lastDays()[i].Failed)
	}
}

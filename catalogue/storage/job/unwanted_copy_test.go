package job_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/storage/job"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/catalogue/storage/transfer"
	"github.com/dapple-catalogue/dapple/catalogue/txtest"
	"github.com/dapple-catalogue/dapple/command"
)

// endRule ends a rule at once.
func (s *store) endRule(id byte) {
	s.t.Helper()
	done(s, rule.Update, &command.UpdateRule{Id: txtest.UUID(id), Lifetime: new(int64)})
}

// doomedThere returns the names of the files that a reaper gets to delete at THERE.
func (s *store) doomedThere() []string {
	s.t.Helper()
	return names(s.doomed(&command.LeaseDeletions{RseExpression: "THERE", Greedy: true}))
}

// If the file were deleted first, the mover would write it afterwards, and no replica would tell that it is there.
func TestCopyIsNotDeletedBeforeItsMoverHasEnded(t *testing.T) {
	for _, outcome := range []command.JobOutcome{command.JobDone, command.JobFailed, command.JobReturned} {
		t.Run(fmt.Sprint(outcome), func(t *testing.T) {
			s := newStore(t, "a")
			s.want("a", 3)
			jobs := s.lease(1)
			s.endRule(1)
			require.Equal(t, command.StateUnavailable, s.replica("a", "THERE").State)
			require.Empty(t, s.doomedThere())
			require.Empty(t, s.jobs(done(s, job.RenewLeases, &command.RenewLeases{Jobs: jobs, Seconds: 60})), "the mover is to give up")
			require.Empty(t, s.doomedThere())

			s.report(outcome, jobs[0], jobs[0])
			require.Equal(t, outcome == command.JobDone, s.replica("a", "THERE").State == command.StateAvailable)
			require.Equal(t, []string{"a"}, s.doomedThere())
		})
	}
}

func TestCanceledCopyStaysUnavailableAtLevel12(t *testing.T) {
	s := newStore(t, "a")
	kv.PutFeatureLevel(s.tx, kv.Level12)
	s.want("a", 3)
	jobs := s.lease(1)
	s.endRule(1)
	s.report(command.JobDone, jobs...)
	require.Equal(t, command.StateUnavailable, s.replica("a", "THERE").State)
}

func TestCopyOfADeadMoverIsDeletedAfterItsLease(t *testing.T) {
	s := newStore(t, "a")
	s.want("a", 3)
	s.lease(1)
	s.endRule(1)
	s.now += 60 * second
	require.Equal(t, []string{"a"}, s.doomedThere())
}

func TestWaitingCopyIsDeletedAtOnce(t *testing.T) {
	s := newStore(t, "a")
	s.want("a", 3)
	s.report(command.JobReturned, s.lease(1)...)
	s.endRule(1)
	require.Equal(t, []string{"a"}, s.doomedThere())
}

// Two movers never write the same file.
func TestNewRuleWaitsForTheMoverOfTheOldOne(t *testing.T) {
	s := newStore(t, "a")
	s.want("a", 3)
	old := s.lease(1)
	s.endRule(1)
	s.want("a", 3)
	require.Empty(t, s.lease(1))
	s.report(command.JobDone, old...)
	require.Equal(t, command.StateCopying, s.replica("a", "THERE").State)
	s.now += 60 * second
	s.report(command.JobDone, s.lease(1)...)
	require.Equal(t, command.RuleOK, s.rule(2).State)
}

// A client may delete the replica, and with it the file, while the mover is at work.
func TestUnwantedCopyOfAFileThatIsGone(t *testing.T) {
	s := newStore(t, "a")
	s.want("a", 3)
	jobs := s.lease(1)
	s.endRule(1)
	for _, element := range []string{"HERE", "THERE"} {
		done(s, catalogue.DeleteReplicas, &command.DeleteReplicas{Rse: element, Files: []*command.ReplicaName{{Scope: "s", Name: "a"}}})
	}
	s.report(command.JobDone, jobs...)
	require.Empty(t, s.lease(1))
}

// Unwanted copies are no requests for clients, do not wait for a mover, and are forgotten once their lease is over.
func TestUnwantedCopiesAreNotListed(t *testing.T) {
	s := newStore(t, "a")
	r := s.want("a", 3)
	s.lease(1)
	there := s.replica("a", "THERE").RSE
	s.endRule(1)
	s.clock()
	_, found, err := transfer.Load(s.tx, r.DID, there)
	require.NoError(t, err)
	require.False(t, found)
	listed, err := kv.Collect(transfer.Leased(s.tx, func(uint32) bool { return true }))
	require.NoError(t, err)
	require.Empty(t, listed)

	s.now += 60 * second
	queue, err := transfer.LoadQueueState(s.tx, there, s.now)
	require.NoError(t, err)
	require.Zero(t, queue.ReadySince)
	require.Empty(t, s.lease(1))
	_, found, err = transfer.LoadAny(s.tx, r.DID, there)
	require.NoError(t, err)
	require.False(t, found)
}

func TestEarlierLevelsDeleteCopiesAtOnce(t *testing.T) {
	s := newStore(t, "a")
	kv.PutFeatureLevel(s.tx, kv.Level8)
	s.want("a", 3)
	s.lease(1)
	s.endRule(1)
	require.Equal(t, []string{"a"}, s.doomedThere())
}

// A job that a mover leased before an upgrade has a different format.
func TestCopyFromBeforeTheUpgradeIsNotDeletedEarly(t *testing.T) {
	s := newStore(t, "a")
	kv.PutFeatureLevel(s.tx, kv.Level8)
	s.want("a", 3)
	old := s.lease(1)
	require.Len(t, old, 1)
	kv.PutFeatureLevel(s.tx, kv.Level9)
	s.endRule(1)
	require.Empty(t, s.doomedThere())
	s.report(command.JobReturned, old...)
	require.Equal(t, []string{"a"}, s.doomedThere())
}

func TestCopyOfARuleThatEndsTwiceIsNotDeletedEarly(t *testing.T) {
	s := newStore(t, "a")
	s.want("a", 3)
	s.lease(1)
	s.endRule(1)
	s.want("a", 3)
	s.endRule(2)
	require.Empty(t, s.doomedThere())
	s.now += 60 * second
	require.Equal(t, []string{"a"}, s.doomedThere())
}

func TestSourceThatComesBackBringsNoSecondMover(t *testing.T) {
	s := newStore(t, "a")
	s.want("a", 3)
	require.Len(t, s.lease(1), 1)
	s.endRule(1)
	s.want("a", 3)
	for _, state := range []command.ReplicaState{command.StateTemporarilyUnavailable, command.StateAvailable} {
		done(s, catalogue.UpdateReplicaStates, &command.UpdateReplicaStates{Rse: "HERE", Files: []*command.ReplicaChange{{Scope: "s", Name: "a", State: uint32(state)}}})
	}
	require.Empty(t, s.lease(1))
}

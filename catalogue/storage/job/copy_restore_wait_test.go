package job_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/storage/job"
	"github.com/dapple-catalogue/dapple/command"
)

// newRestoringStore has the file a at THERE. A rule has waited for days for its copy at HERE, whose restore was just requested.
func newRestoringStore(t *testing.T, level uint64, olderEntries int) *store {
	s := newTrashStore(t, "a")
	kv.PutFeatureLevel(s.tx, level)
	s.registerAt("THERE", "a")
	for range olderEntries {
		s.trashFile("a")
		s.registerAt("HERE", "a")
	}
	id := s.trashFile("a")

	s.keep("a", &command.RuleOptions{RseExpression: "HERE"})
	s.now += 2 * day
	done(s, job.RestoreTrash, &command.RestoreTrash{Ids: []uint64{id}})
	return s
}

func TestCopyWaitsForARestoreFromLevel19(t *testing.T) {
	require.Len(t, newRestoringStore(t, kv.Level18, 0).lease(10), 1)
	require.Empty(t, newRestoringStore(t, kv.Level19, 0).lease(10))
	require.Empty(t, newRestoringStore(t, kv.Level19, 25).lease(10))
}

func TestCopyStopsWaitingForARestoreThatNoMoverTakes(t *testing.T) {
	s := newRestoringStore(t, kv.Level19, 0)
	s.now += 3601 * second
	require.Len(t, s.lease(10), 1)
}

func TestCopyWaitsForARestoreThatAMoverHasReturned(t *testing.T) {
	s := newRestoringStore(t, kv.Level19, 0)
	s.reportTrash(s.leaseTrash(s.now), command.JobReturned)
	require.Empty(t, s.lease(10))

	returnedAgain := s.leaseTrash(s.now)
	require.Len(t, returnedAgain.Ids, 1, "the next mover gets the restore at once")
	s.reportTrash(returnedAgain, command.JobReturned)

	s.now += 3601 * second
	require.Len(t, s.lease(10), 1)
}

func TestCopyWaitsForALeasedRestoreUntilItFails(t *testing.T) {
	s := newRestoringStore(t, kv.Level19, 0)
	s.now += day
	leased := s.leaseTrash(s.now)
	require.Empty(t, s.lease(10))

	s.reportTrash(leased, command.JobFailed)
	require.Len(t, s.lease(10), 1)
}

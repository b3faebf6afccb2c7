package job_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/storage/job"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/catalogue/txtest"
	"github.com/dapple-catalogue/dapple/command"
)

// newMovedStore returns a store whose file a has a copy at THERE, and the entry of its copy in the trash of HERE.
func newMovedStore(t *testing.T, level uint64) (*store, uint64) {
	s := newTrashStore(t, "a", "other")
	kv.PutFeatureLevel(s.tx, level)
	done(s, catalogue.AddReplicas, &command.AddReplicas{Rse: "THERE", Files: []*command.NewFile{{Scope: "s", Name: "a", Bytes: 10}}})
	return s, s.trashFile("a")
}

func TestReportSinceTheDeletionHoldsBackThePurge(t *testing.T) {
	for _, c := range []struct {
		level    uint64
		reporter string
		purges   int
	}{{kv.Level11, "root", 1}, {kv.Level12, "root", 0}, {kv.Level12, "joe", 1}} {
		s, _ := newMovedStore(t, c.level)
		s.issuer = c.reporter
		s.suspect("a", "THERE", "a download has failed")
		s.issuer = "root"
		s.now += 100 * day
		for range 5 { // new reports prune the history
			s.suspect("other", "HERE", "a download has failed")
		}
		require.Len(t, s.leaseTrash(s.now).Ids, c.purges, "%+v", c)
	}
}

func TestSightingAfterTheEntryIsDueCountsFor25Hours(t *testing.T) {
	for _, c := range []struct {
		level       uint64
		seen, later int64 // in hours
		purges      int
	}{{kv.Level11, 169, 2, 0}, {kv.Level12, 169, 24, 1}, {kv.Level12, 169, 26, 0}, {kv.Level12, 167, 2, 0}} {
		s, _ := newMovedStore(t, c.level)
		s.now += c.seen * day / 24
		done(s, job.ReportTrash, &command.ReportTrash{Markers: []*command.MarkerReport{{Rse: "THERE", Id: "0123456789abcdef0123456789abcdef"}}})
		s.now += c.later * day / 24
		require.Len(t, s.leaseTrash(s.now).Ids, c.purges, "%+v", c)
	}
}

func TestFileThatAMoverKeepsFreesNoSpace(t *testing.T) {
	s, kept := newMovedStore(t, kv.Level12)
	next := s.trashFile("other")
	s.limit("MaxSpaceAvailable", 40)
	s.limit("MinFreeSpace", 25)
	s.now += 2 * day
	leased := s.leaseTrash(s.now)
	require.Equal(t, []uint64{kept}, leased.Ids)
	s.reportTrash(leased, command.JobFailed)
	require.Equal(t, []uint64{next}, s.leaseTrash(s.now).Ids)
}

func TestRestoreFillsTheReplicaOfALaterRule(t *testing.T) {
	for _, ended := range []bool{false, true} {
		s, id := newMovedStore(t, kv.Level11)
		done(s, rule.Add, &command.AddRules{
			Dids: []*command.DIDName{{Scope: "s", Name: "a"}}, Ids: txtest.UUID(9), Options: &command.RuleOptions{RseExpression: "HERE", Copies: 1},
		})
		if ended {
			s.endRule(9)
		}
		restore := &command.RestoreTrash{Ids: []uint64{id}}
		refusedWith(t, command.CodeReplicaExists, "the name is in use")(try(s, job.RestoreTrash, restore))
		kv.PutFeatureLevel(s.tx, kv.Level12)
		done(s, job.RestoreTrash, restore)
		require.Empty(t, s.doomed(&command.LeaseDeletions{}), "a deletion would take the restored file")
		s.reportTrash(s.leaseTrash(s.now), command.JobDone)
		require.Equal(t, command.StateAvailable, s.replica("a", "HERE").State)
		require.Empty(t, s.lease(10), "the copy is no longer needed")
		require.Empty(t, s.doomed(&command.LeaseDeletions{Greedy: true}))
	}
}

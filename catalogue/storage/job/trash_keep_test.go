package job_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/job"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/catalogue/storage/trash"
	"github.com/dapple-catalogue/dapple/command"
)

const hereID = 1

// timedView returns the catalogue with its log time, as a node reads it.
func (s *store) timedView() kv.View {
	v := s.tx.Clone()
	kv.PutClock(v, s.revision, s.now)
	return v
}

// leaseAsKeeper leases trash jobs as a node does for a mover that keeps last copies.
func (s *store) leaseAsKeeper(limit uint32) *command.TrashJobs {
	s.t.Helper()
	elements, _, err := rse.OfMover(s.tx, "root", "test", "")
	require.NoError(s.t, err)
	c := &command.LeaseTrash{Limit: limit, Seconds: 60, Purge: true, MoverTime: s.now, KeepsLastCopies: true}
	c.Retry, err = job.FindRetries(s.timedView(), elements)
	require.NoError(s.t, err)
	return s.trashJobs(done(s, job.LeaseTrash, c))
}

// termsOf returns the terms for the purge of the only leased entry.
func (s *store) termsOf(leased *command.TrashJobs) *job.Remaining {
	s.t.Helper()
	jobs, err := job.TrashJobs(s.timedView(), leased, nil)
	require.NoError(s.t, err)
	require.Len(s.t, jobs, 1)
	return jobs[0].Remaining
}

func (s *store) trashSize() rse.TrashSize {
	size, err := rse.TrashSizeOf(s.tx, hereID)
	require.NoError(s.t, err)
	return size
}

// newKeepingStore returns a store whose RSE HERE keeps last copies, and the due entry of the file a.
func newKeepingStore(t *testing.T, others ...string) (*store, uint64) {
	s := newTrashStore(t, append(others, "a")...)
	id := s.trashFile("a")
	s.mark("HERE", rse.AttributeKeepLastCopies, "True")
	s.now += 8 * day
	return s, id
}

func TestKeepLastCopiesNeedsLevel14(t *testing.T) {
	s := newTrashStore(t, "a")
	unclear := &command.SetRSEAttribute{Rse: "THERE", Key: rse.AttributeKeepLastCopies, Value: "yes"}
	refusedWith(t, command.CodeInvalidValue, "must be true or false")(try(s, rse.SetAttribute, unclear))
	kv.PutFeatureLevel(s.tx, kv.Level13)
	done(s, rse.SetAttribute, unclear)
	s.mark("HERE", rse.AttributeKeepLastCopies, "true")
	id := s.trashFile("a")
	s.now += 8 * day
	require.Equal(t, []uint64{id}, s.leaseTrash(s.now).Ids)
}

func TestEarlierMoversDestroyNothingWhereLastCopiesAreKept(t *testing.T) {
	s, id := newKeepingStore(t, "b")
	earlier := &command.LeaseTrash{Limit: 100, Seconds: 60, Purge: true, MoverTime: s.now}
	require.Empty(t, s.trashJobs(done(s, job.LeaseTrash, earlier)).Ids)
	done(s, job.EmptyTrash, &command.EmptyTrash{Ids: []uint64{id}})
	require.Empty(t, s.trashJobs(done(s, job.LeaseTrash, earlier)).Ids)
	require.Nil(t, s.termsOf(s.leaseAsKeeper(10)), "a person has emptied it")

	s.mark("HERE", rse.AttributeTrashDays, "0")
	s.obsolete("HERE", "b")
	require.Empty(t, s.doomedForEarlierMover(&command.LeaseDeletions{}))
	jobs := s.doomedForEarlierMover(&command.LeaseDeletions{Mover: &command.Mover{Schemes: []string{"davs"}, Sha256: true}})
	deletions, err := job.GuardedDeletions(s.tx, jobs, nil)
	require.NoError(t, err)
	require.False(t, deletions[0].Purge)
	require.Zero(t, s.entry(s.discard(jobs[0])).Keep)
}

func TestPauseOfAKeptEntryDoublesUpToADay(t *testing.T) {
	s, id := newKeepingStore(t)
	for _, minutes := range []int64{10, 20, 40, 80, 160, 320, 640, 1280, 1440, 1440} {
		leased := s.leaseAsKeeper(10)
		require.Equal(t, &job.Remaining{KeepsLastCopies: true}, s.termsOf(leased))
		s.reportTrash(leased, command.JobFailed)
		require.EqualValues(t, 10, s.trashSize().KeptBytes)
		s.now += (minutes*60 - 1) * second
		require.Empty(t, s.leaseAsKeeper(10).Ids)
		s.now += second
	}
	s.restore(id)
	require.Zero(t, s.trashSize())
}

func TestNewCopyOrRemovedAttributeEndsThePause(t *testing.T) {
	s, id := newKeepingStore(t)
	s.mark("THERE", rse.AttributeKeepLastCopies, "true")
	s.reportTrash(s.leaseAsKeeper(10), command.JobFailed)
	done(s, catalogue.AddReplicas, &command.AddReplicas{Rse: "THERE", Files: []*command.NewFile{{Scope: "s", Name: "a", Bytes: 10}}})
	leased := s.leaseAsKeeper(10)
	require.Len(t, s.termsOf(leased).Copies, 1)
	s.reportTrash(leased, command.JobFailed)
	require.Empty(t, s.leaseAsKeeper(10).Ids, "the copy is no longer new")

	s.mark("HERE", rse.AttributeKeepLastCopies, "false")
	require.False(t, s.termsOf(s.leaseAsKeeper(10)).KeepsLastCopies)
	require.False(t, s.entry(id).IsKept())
}

func (s *store) mayBeLastCopy(v kv.View, id uint64) bool {
	s.t.Helper()
	element, err := rse.Get(s.tx, "HERE")
	require.NoError(s.t, err)
	last, err := job.MayBeLastCopy(v, s.entry(id), element)
	require.NoError(s.t, err)
	return last
}

func TestOnlyAProtectedReplicaReplacesAnEntry(t *testing.T) {
	type steps []func(*store)
	locked := func(s *store) { s.keep("a", &command.RuleOptions{RseExpression: "THERE"}) }
	keeps := func(s *store) { s.mark("THERE", rse.AttributeKeepLastCopies, "true") }
	scratch := func(s *store) { s.scratch("THERE") }
	volatile := func(s *store) {
		done(s, rse.Update, &command.UpdateRSE{Name: "THERE", Settings: &command.RSESettings{Volatile: new(true)}})
	}
	folder := func(s *store) { s.mark("THERE", "in_place", "true") }
	suspect := func(s *store) { s.suspect("a", "THERE", "wrong") }
	noDeletions := func(s *store) {
		done(s, rse.Update, &command.UpdateRSE{Name: "THERE", Settings: &command.RSESettings{AvailabilityDelete: new(false)}})
	}
	withdrawn := func(s *store) {
		done(s, catalogue.SetMetadata, &command.SetMetadata{Dids: []*command.DIDMetadata{{Scope: "s", Name: "a", Set: map[string]string{"availability": `"WITHDRAWN"`}}}})
	}

	// The columns say whether the copy at THERE counts if HERE has keep_last_copies=true, no attribute, and false.
	for name, c := range map[string]struct {
		steps                      steps
		atTrue, atDefault, atFalse bool
	}{
		"scratch":               {steps{scratch}, false, false, false},
		"rule at scratch":       {steps{scratch, locked}, false, false, true},
		"default":               {nil, false, true, true},
		"keeps":                 {steps{keeps}, true, true, true},
		"volatile":              {steps{volatile}, false, false, false},
		"volatile that keeps":   {steps{volatile, keeps}, false, false, false},
		"volatile folder":       {steps{volatile, folder, noDeletions}, false, false, false},
		"suspect":               {steps{keeps, locked, suspect}, false, false, false},
		"withdrawn":             {steps{keeps, withdrawn}, false, false, false},
		"no deletions":          {steps{scratch, noDeletions}, false, false, false},
		"folder":                {steps{scratch, folder, noDeletions}, true, true, true},
		"folder with deletions": {steps{scratch, folder}, false, false, false},
	} {
		s, id := newKeepingStore(t)
		s.cache("THERE", "a")
		for _, step := range c.steps {
			step(s)
		}

		require.Equal(t, c.atTrue, !s.mayBeLastCopy(s.timedView(), id), name)
		leased := s.leaseAsKeeper(10)
		require.Equal(t, c.atTrue, len(s.termsOf(leased).Copies) == 1, name)

		done(s, rse.DeleteAttribute, &command.DeleteRSEAttribute{Rse: "HERE", Key: rse.AttributeKeepLastCopies})
		require.Equal(t, c.atDefault, !s.mayBeLastCopy(s.timedView(), id), name)
		require.Equal(t, c.atDefault, len(s.termsOf(leased).Copies) == 1, name)

		s.scratch("HERE")
		require.Equal(t, c.atFalse, !s.mayBeLastCopy(s.timedView(), id), name)
	}
}

// countingView counts lookups and scans.
type countingView struct {
	kv.View
	reads int
}

func (v *countingView) Get(key []byte) ([]byte, bool, error) {
	v.reads++
	return v.View.Get(key)
}

func (v *countingView) Scan(low, high []byte, visit func(key, value []byte) (bool, error)) error {
	v.reads++
	return v.View.Scan(low, high, visit)
}

func TestListOfTheTrashReadsNoCollections(t *testing.T) {
	readsBelow := func(containers int) int {
		s := newTrashStore(t, "a")
		s.cache("THERE", "a")
		datasets := s.addCollections("s", command.TypeDataset, 1, child("s", "a"))
		s.keep(datasets[0].File.Name, &command.RuleOptions{RseExpression: "THERE"})
		id := s.trashFile("a")
		s.addCollections("s", command.TypeContainer, containers, datasets...)
		v := &countingView{View: s.timedView()}
		require.False(t, s.mayBeLastCopy(v, id))
		return v.reads
	}
	require.Equal(t, readsBelow(1), readsBelow(100))
}

func TestLastCopiesAreNotEvictedForSpace(t *testing.T) {
	for level, evicted := range map[uint64][]string{kv.Level14: {"only", "plain", "suspect"}, kv.Level15: {"spare"}} {
		s := newStore(t)
		kv.PutFeatureLevel(s.tx, level)
		s.holder("PLAIN", 3, nil)
		s.cache("HERE", "only", "plain", "suspect", "spare")
		s.cache("PLAIN", "plain")
		s.cache("THERE", "suspect", "spare")
		s.suspect("suspect", "THERE", "wrong")
		s.mark("HERE", rse.AttributeKeepLastCopies, "true")
		s.mark("THERE", rse.AttributeKeepLastCopies, "true")
		s.limit("MinFreeSpace", 100)
		s.say(900, 70)
		lease := &command.LeaseDeletions{Limit: 100, KeepsLastCopies: true}
		require.Equal(t, evicted, names(s.doomed(lease)))
		require.Empty(t, s.doomed(lease))
		s.mark("HERE", "greedyDeletion", "true")
		require.Len(t, s.doomed(lease), 4-len(evicted))
	}
}

func TestFailedRestoreOfAKeptEntryKeepsItsReason(t *testing.T) {
	s, id := newKeepingStore(t)
	s.reportTrash(s.leaseAsKeeper(10), command.JobFailed)
	done(s, job.RestoreTrash, &command.RestoreTrash{Ids: []uint64{id}})
	s.reportTrash(s.leaseAsKeeper(10), command.JobFailed)
	require.Empty(t, s.leaseAsKeeper(10).Ids)
	s.restore(id)
	require.Zero(t, s.trashSize())
}

func TestFileThatARestoreLeavesStaysUntilItIsEmptied(t *testing.T) {
	for _, keeps := range []string{"true", "false"} {
		s := newTrashStore(t, "a", "b")
		s.cache("THERE", "b")
		ids := []uint64{s.trashFile("a"), s.trashFile("b")}
		s.keep("b", &command.RuleOptions{RseExpression: "HERE"})
		s.mark("HERE", rse.AttributeKeepLastCopies, keeps)
		done(s, job.RestoreTrash, &command.RestoreTrash{Ids: ids})
		report, lease := &command.ReportTrash{Unmoved: ids}, s.leaseAsKeeper(10).Lease
		for _, id := range ids {
			report.Reports = append(report.Reports, &command.TrashReport{Entry: id, Lease: lease, Outcome: uint32(command.JobDone)})
		}
		done(s, job.ReportTrash, report)

		s.now += 400 * day
		s.limit("MinFreeSpace", 100)
		s.say(1000, 0)
		require.Empty(t, s.leaseAsKeeper(10).Ids)
		require.Len(t, s.allEntries(), 2)
		for _, e := range s.allEntries() {
			require.Greater(t, e.ID, lease)
			require.Equal(t, command.StateAvailable, s.replica(e.File.Name, "HERE").State)
			require.True(t, s.mayBeLastCopy(s.timedView(), e.ID))
			done(s, job.EmptyTrash, &command.EmptyTrash{Ids: []uint64{e.ID}})
		}
		s.reportTrash(s.leaseAsKeeper(10), command.JobDone)
		require.Empty(t, s.allEntries())
	}
}

func TestLeaseOfAPurgeGrowsWithItsFile(t *testing.T) {
	s, id := newKeepingStore(t)
	for bytes, seconds := range map[uint64]int64{10: 60, 5 << 30: 60 + 2048, 1 << 50: day / second} {
		e := s.entry(id)
		e.Bytes, e.Until = bytes, 0
		require.NoError(t, trash.Put(s.tx, e))
		s.leaseAsKeeper(10)
		require.Equal(t, s.now+seconds*second, s.entry(id).Until)
	}
}

// There are more kept entries than a command examines, and all are older and due.
func TestKeptEntriesDelayNoOtherDeletion(t *testing.T) {
	s, expired := newKeepingStore(t)
	add := func(age, pause int64) uint64 {
		s.revision++
		path := fmt.Sprint("dark/", s.revision)
		require.NoError(t, trash.Put(s.tx, &trash.Entry{
			ID: s.revision, RSE: hereID, Path: path, TrashPath: path, Bytes: 10, Release: did.Release{Cause: command.DeletedAsDark},
			Deleted: s.now - age, MoverTime: s.now - age, Keep: 7 * day, Pause: pause,
		}))
		return s.revision
	}
	const kept = 5001
	s.revision += 1_000_000
	for range kept {
		add(9*day, day)
	}
	old := add(2*day, 0)
	add(day/2, 0)
	s.cache("HERE", "cached")
	s.cache("THERE", "cached")
	s.mark("THERE", rse.AttributeKeepLastCopies, "true")
	s.limit("MaxSpaceAvailable", 10*kept+50)
	s.limit("MinFreeSpace", 100)
	require.Equal(t, []uint64{expired, old}, s.leaseAsKeeper(3).Ids[:2])
	require.Equal(t, []string{"cached"}, names(s.doomed(&command.LeaseDeletions{KeepsLastCopies: true})), "kept files are no free space")
}

func TestPresentNameIsFoundAmongTheOwnersFiles(t *testing.T) {
	for _, owner := range []string{"root", "joe"} {
		s := newTrashStore(t, "a").scratch("HERE", "THERE")
		done(s, catalogue.AddReplicas, &command.AddReplicas{Rse: "THERE", Files: []*command.NewFile{{Scope: "s", Name: "a", Bytes: 10}}})
		s.trashFile("a") // before the rename, so without a GUID
		done(s, account.SetAttribute, &command.SetAccountAttribute{Account: "joe", Key: "admin", Value: "true"})
		s.as(owner, func() {
			done(s, catalogue.AddReplicas, &command.AddReplicas{Rse: "THERE", Files: []*command.NewFile{{Scope: "s", Name: "c", Bytes: 10}}})
		})
		guid := map[string]string{"guid": `"0123456789abcdef0123456789abcdef"`}
		done(s, catalogue.SetMetadata, &command.SetMetadata{Dids: []*command.DIDMetadata{{Scope: "s", Name: "a", Set: guid}, {Scope: "s", Name: "c", Set: guid}}})
		s.obsolete("THERE", "a")
		s.discard(s.doomed(&command.LeaseDeletions{})[0])
		s.now += 8 * day
		if terms := s.termsOf(s.leaseAsKeeper(10)); owner == "root" {
			require.Equal(t, "c", terms.Name.Name)
			require.Len(t, terms.Copies, 1)
		} else {
			require.Nil(t, terms)
		}
	}
}

// The new name's GUID is still in the long queue of a bulk registration.
func TestPurgeFindsTheNewNameDuringABulkRegistration(t *testing.T) {
	s := newTrashStore(t, "old")
	guid := map[string]string{"guid": `"0123456789abcdef0123456789abcdef"`}
	done(s, catalogue.SetMetadata, &command.SetMetadata{Dids: []*command.DIDMetadata{{Scope: "s", Name: "old", Set: guid}}})
	for batch := range 17 {
		added := &command.AddReplicas{Rse: "THERE"}
		for i := range 32 {
			own := map[string]string{"guid": fmt.Sprintf(`"%032x"`, 1+100*batch+i)}
			added.Files = append(added.Files, &command.NewFile{Scope: "s", Name: fmt.Sprint(batch, "-", i), Bytes: 10, Meta: own})
		}
		if batch == 0 {
			added.Files[0].Meta = guid
		}
		done(s, catalogue.AddReplicas, added)
	}
	id := s.trashFile("old")
	element, err := rse.Get(s.tx, "HERE")
	require.NoError(t, err)
	last, err := job.MayBeLastCopy(s.timedView(), s.entry(id), element)
	require.NoError(t, err)
	require.True(t, last, "a list gives up, and errs on the safe side")
	s.now += 8 * day
	require.Equal(t, "0-0", s.termsOf(s.leaseAsKeeper(10)).Name.Name)
}

func TestOldNameStaysIfItsNewNameIsLost(t *testing.T) {
	s := newTrashStore(t, "old")
	s.mark("HERE", rse.AttributeTrashDays, "0")
	done(s, catalogue.AddReplicas, &command.AddReplicas{Rse: "THERE", Files: []*command.NewFile{{Scope: "s", Name: "a", Bytes: 10}}})
	s.want("a", 0)
	guid := map[string]string{"guid": `"0123456789abcdef0123456789abcdef"`}
	done(s, catalogue.SetMetadata, &command.SetMetadata{Dids: []*command.DIDMetadata{{Scope: "s", Name: "old", Set: guid}, {Scope: "s", Name: "a", Set: guid}}})
	s.declareBad("THERE")
	s.now += 30 * day
	s.as("", func() { done(s, rule.LoseFiles, &command.LoseFiles{Limit: 10}) })
	require.True(t, s.file("a").Lost)

	s.obsolete("HERE", "old")
	jobs := s.doomed(&command.LeaseDeletions{RseExpression: "HERE"})
	deletions, err := job.GuardedDeletions(s.timedView(), jobs, nil)
	require.NoError(t, err)
	require.False(t, deletions[0].Purge)
	s.discard(jobs[0])
	require.Empty(t, s.termsOf(s.leaseAsKeeper(10)).Copies)
}

func TestDeletionSparesTheOutdatedCopyOfALostFile(t *testing.T) {
	s := newCopiedStore(t)
	s.mustRegister("HERE", s.newContent(25, newMD5))
	s.issuer = "root"
	done(s, catalogue.DeclareBad, &command.DeclareBad{Reason: "x", Replicas: []*command.ReplicaAt{{Scope: "s", Name: "f", Rse: "HERE"}}})
	s.now += 30 * day
	s.as("", func() { done(s, rule.LoseFiles, &command.LoseFiles{Limit: 10}) })
	require.True(t, s.file("f").Lost)
	s.now += 30 * day
	deletions, err := job.GuardedDeletions(s.tx, s.doomed(&command.LeaseDeletions{Limit: 10, Greedy: true}), nil)
	require.NoError(t, err)
	shared := map[string]string{}
	for _, d := range deletions {
		shared[d.Job.Rse] = d.SharedWith
		require.Equal(t, d.Job.Rse == "THERE", d.NeverArrived)
	}
	require.Equal(t, map[string]string{"HERE": "", "THERE": "the trash"}, shared)
}

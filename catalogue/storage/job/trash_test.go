package job_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/did/didtest"
	"github.com/dapple-catalogue/dapple/catalogue/invariants"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/limit"
	"github.com/dapple-catalogue/dapple/catalogue/rewind"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/job"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/catalogue/storage/trash"
	"github.com/dapple-catalogue/dapple/command"
)

// newTrashStore is newStore with a protocol at HERE.
func newTrashStore(t *testing.T, files ...string) *store {
	s, one := newStore(t, files...), new(int32(1))
	done(s, rse.AddProtocol, &command.AddProtocol{Rse: "HERE", Protocol: &command.ProtocolSettings{
		Scheme: new("davs"), Hostname: new("here.example"), Port: new(int32(443)), Prefix: new("/x"), Impl: new("rucio.rse.protocols.gfal.Default"),
		Wan: &command.ProtocolPriorities{Read: one, Write: one, Delete: one},
	}})
	return s
}

func (s *store) trashJobs(answer []byte) *command.TrashJobs {
	s.t.Helper()
	jobs := &command.TrashJobs{}
	require.NoError(s.t, proto.Unmarshal(answer, jobs))
	return jobs
}

func (s *store) reportTrash(jobs *command.TrashJobs, outcome command.JobOutcome) {
	s.t.Helper()
	c := &command.ReportTrash{}
	for _, id := range jobs.Ids {
		report := &command.TrashReport{Entry: id, Lease: jobs.Lease, Outcome: uint32(outcome), Reason: "refused"}
		if e := s.entry(id); e != nil && outcome == command.JobFailed { // as a node does
			wait, err := job.WaitOf(s.timedView(), e)
			require.NoError(s.t, err)
			report.Awaits = uint32(wait)
		}
		c.Reports = append(c.Reports, report)
	}
	done(s, job.ReportTrash, c)
}

// discard does what a mover does with a deletion whose file goes to the trash, and returns the entry.
func (s *store) discard(deletion *command.Job) uint64 {
	s.t.Helper()
	added := s.trashJobs(done(s, job.AddTrash, &command.AddTrash{Job: deletion, Bytes: 10, MoverTime: s.now, Seconds: 60}))
	s.reportTrash(added, command.JobDone)
	done(s, job.ReportDeletions, &command.ReportDeletions{Reports: []*command.JobReport{{Job: deletion, Outcome: uint32(command.JobDone)}}})
	return added.Ids[0]
}

// trashFile sends the replica at HERE to the trash.
func (s *store) trashFile(name string) uint64 {
	s.t.Helper()
	s.obsolete("HERE", name)
	return s.discard(s.doomed(&command.LeaseDeletions{})[0])
}

func (s *store) leaseTrash(moverTime int64) *command.TrashJobs {
	s.t.Helper()
	c := &command.LeaseTrash{Limit: 100, Seconds: 60, Purge: true, MoverTime: moverTime, KeepsLastCopies: true}
	return s.trashJobs(done(s, job.LeaseTrash, c))
}

// scratch makes RSEs scratch space, which keeps no last copies.
func (s *store) scratch(elements ...string) *store {
	s.t.Helper()
	for _, element := range elements {
		s.mark(element, rse.AttributeKeepLastCopies, "false")
	}
	return s
}

func (s *store) restore(ids ...uint64) {
	s.t.Helper()
	done(s, job.RestoreTrash, &command.RestoreTrash{Ids: ids})
	s.reportTrash(s.leaseTrash(s.now), command.JobDone)
}

func (s *store) entry(id uint64) *trash.Entry {
	s.t.Helper()
	e, err := trash.Load(s.tx, id)
	require.NoError(s.t, err)
	return e
}

func refusedWith(t *testing.T, code command.Code, text string) func([]byte, error) {
	return func(_ []byte, err error) {
		t.Helper()
		require.ErrorContains(t, err, text)
		require.Equal(t, code, command.CodeOf(err))
	}
}

func TestRestoreBringsBackDIDMetadataAndDatasets(t *testing.T) {
	s := newTrashStore(t, "a")
	done(s, catalogue.SetMetadata, &command.SetMetadata{Dids: []*command.DIDMetadata{{Scope: "s", Name: "a", Set: map[string]string{"events": "5", "k": `"v"`}}}})
	done(s, catalogue.AddDIDs, &command.AddDIDs{Dids: []*command.NewCollection{
		{Scope: "s", Name: "set", Type: uint32(command.TypeDataset), Children: []*command.Child{{File: &command.NewFile{Scope: "s", Name: "a"}}}},
	}})
	done(s, catalogue.SetDIDStatus, &command.SetDIDStatus{Scope: "s", Name: "set"})
	before, err := did.Get(s.tx, "s", "a")
	require.NoError(t, err)

	id := s.trashFile("a")
	require.Equal(t, "root set a tombstone", s.entry(id).Reason("root"))
	_, err = did.Get(s.tx, "s", "a")
	require.Equal(t, command.CodeDIDNotFound, command.CodeOf(err))
	s.restore(id)

	after, err := did.Get(s.tx, "s", "a")
	require.NoError(t, err)
	require.Equal(t, before.Created, after.Created)
	require.Equal(t, command.StateAvailable, s.replica("a", "HERE").State)
	meta, err := didtest.Metadata(s.tx, "s", "a")
	require.NoError(t, err)
	require.Equal(t, []did.MetadataEntry{{Key: "events", Value: "5"}, {Key: "k", Value: `"v"`}}, meta)
	set, err := did.Get(s.tx, "s", "set")
	require.NoError(t, err)
	require.False(t, set.Open)
	require.EqualValues(t, 1, set.Length)
	require.Nil(t, s.entry(id))
	require.Empty(t, s.doomed(&command.LeaseDeletions{Greedy: true}), "it is not deleted again")
}

func TestRestoreOntoANameInUseIsRefused(t *testing.T) {
	s := newTrashStore(t, "a", "b")
	a, b := s.trashFile("a"), s.trashFile("b")
	register := func(name string) {
		done(s, catalogue.AddReplicas, &command.AddReplicas{Rse: "THERE", Files: []*command.NewFile{{Scope: "s", Name: name, Bytes: 10}}})
	}
	register("a")
	refusedWith(t, command.CodeDIDExists, "the name s:a is in use")(try(s, job.RestoreTrash, &command.RestoreTrash{Ids: []uint64{b, a}}))
	require.Equal(t, "KEPT", s.entry(b).State(), "all or none")

	done(s, job.RestoreTrash, &command.RestoreTrash{Ids: []uint64{b}})
	leased := s.leaseTrash(s.now)
	register("b")
	s.reportTrash(leased, command.JobDone)
	require.Contains(t, s.entry(b).Error, "the file is back at its path, but")
	require.Nil(t, s.replica("b", "HERE"))
}

func TestWhoMayRestoreAndEmpty(t *testing.T) {
	s := newTrashStore(t, "a")
	ids := []uint64{s.trashFile("a")}
	s.issuer = "joe"
	refusedWith(t, command.CodeAccessDenied, "can not restore")(try(s, job.RestoreTrash, &command.RestoreTrash{Ids: ids}))
	refusedWith(t, command.CodeAccessDenied, "joe")(try(s, job.LeaseTrash, &command.LeaseTrash{}))
	s.issuer = "root"
	done(s, account.SetScopeOwner, &command.SetScopeOwner{Name: "s", Account: "joe"})
	done(s, limit.Set, &command.SetAccountLimit{Account: "joe", Rse: "HERE", Bytes: 100})
	s.issuer = "joe"
	refusedWith(t, command.CodeAccessDenied, "can not empty")(try(s, job.EmptyTrash, &command.EmptyTrash{Ids: ids}))
	done(s, job.RestoreTrash, &command.RestoreTrash{Ids: ids})
	s.issuer = "root"
	restoring := s.leaseTrash(s.now)
	refusedWith(t, command.CodeStateForbidden, "is being restored")(try(s, job.EmptyTrash, &command.EmptyTrash{Ids: ids}))

	s.reportTrash(restoring, command.JobFailed)
	require.Equal(t, "refused", s.entry(ids[0]).Error)
	done(s, job.EmptyTrash, &command.EmptyTrash{Ids: ids})
	leased := s.leaseTrash(s.now)
	refusedWith(t, command.CodeStateForbidden, "is purging")(try(s, job.RestoreTrash, &command.RestoreTrash{Ids: ids}))
	s.reportTrash(leased, command.JobDone)
	refusedWith(t, command.CodeReplicaNotFound, "has no entry")(try(s, job.RestoreTrash, &command.RestoreTrash{Ids: ids}))
}

func TestTrashExpiresByBothClocks(t *testing.T) {
	s := newTrashStore(t, "a")
	began := s.now
	id := s.trashFile("a")
	require.Empty(t, s.leaseTrash(began+400*day).Ids, "the mover's clock has jumped")
	s.now += 400 * day
	require.Empty(t, s.leaseTrash(began+6*day).Ids, "the log time has jumped")
	s.now += day
	require.Equal(t, []uint64{id}, s.leaseTrash(began+7*day+second).Ids)
}

func TestRewindKeepsTheTrashRestorable(t *testing.T) {
	s := newTrashStore(t)
	s.now = 20_000 * day
	right := s.now
	s.now += 400 * day
	done(s, catalogue.AddReplicas, &command.AddReplicas{Rse: "HERE", Files: []*command.NewFile{{Scope: "s", Name: "a", Bytes: 10}}})
	id := s.trashFile("a")
	require.NoError(t, rewind.Records(s.tx.Clone(), s.tx, right, func() error { return nil }))
	require.NoError(t, invariants.Check(s.tx))
	require.Equal(t, right+7*day, s.entry(id).Expires())
	s.now = right
	s.restore(id)
	require.Equal(t, right, s.replica("a", "HERE").Created)
}

func TestEntryOfACrashedMoverIsLookedFor(t *testing.T) {
	s := newTrashStore(t, "a")
	s.obsolete("HERE", "a")
	add := &command.AddTrash{Job: s.doomed(&command.LeaseDeletions{})[0], Bytes: 10, MoverTime: s.now, Seconds: 60}
	first := s.trashJobs(done(s, job.AddTrash, add))
	require.Empty(t, s.leaseTrash(s.now).Ids)
	s.now += day
	refusedWith(t, command.CodeStateForbidden, "does not have the lease")(try(s, job.AddTrash, add))
	second := s.leaseTrash(s.now)
	require.Equal(t, first.Ids, second.Ids)
	s.reportTrash(first, command.JobDone)
	require.Equal(t, "MOVING", s.entry(first.Ids[0]).State(), "an old lease counts for nothing")
	done(s, job.ReportTrash, &command.ReportTrash{Reports: []*command.TrashReport{
		{Entry: first.Ids[0], Lease: second.Lease, Outcome: uint32(command.JobDone), Missing: true},
	}})
	require.Nil(t, s.entry(first.Ids[0]))
}

func TestTrashCountsAsAboutToBeFreed(t *testing.T) {
	s := newTrashStore(t).scratch("HERE")
	for i := range 6 {
		done(s, catalogue.AddReplicas, &command.AddReplicas{Rse: "HERE", Files: []*command.NewFile{{Scope: "s", Name: fmt.Sprint(i), Bytes: 10, Tombstone: s.now}}})
	}
	s.limit("MinFreeSpace", 100)
	s.say(900, 80)
	var ids []uint64
	for _, deletion := range s.doomed(&command.LeaseDeletions{Limit: 10}) {
		ids = append(ids, s.discard(deletion))
	}
	require.Len(t, ids, 2)
	require.Equal(t, command.DeletedForSpace, s.entry(ids[0]).Release.Cause)
	for range 5 {
		s.now += 3 * 3600 * second
		s.say(900, 80)
		require.Empty(t, s.doomed(&command.LeaseDeletions{}), "eviction does not run away")
		require.Empty(t, s.leaseTrash(s.now).Ids, "no file goes in its first day")
	}
	_, alarm, err := rse.TrashExcess(s.tx, s.entry(ids[0]).RSE, s.now)
	require.NoError(t, err)
	require.True(t, alarm)

	s.now += day / 2
	s.say(890, 90)
	require.Empty(t, s.leaseTrash(s.now-day).Ids, "the mover's clock disagrees")
	require.Equal(t, ids[:1], s.leaseTrash(s.now).Ids, "the oldest file makes enough room")
	require.Empty(t, s.leaseTrash(s.now).Ids)
}

func TestRSEWithTrashStays(t *testing.T) {
	s := newTrashStore(t, "a")
	id := s.trashFile("a")
	refusedWith(t, command.CodeRSENotEmpty, "1 files in its trash")(try(s, rse.Delete, &command.DeleteRSE{Name: "HERE"}))
	refusedWith(t, command.CodeRSENotEmpty, "in its trash")(
		try(s, rse.Update, &command.UpdateRSE{Name: "HERE", Settings: &command.RSESettings{Deterministic: new(false)}}))
	for _, days := range []string{"-1", "NaN", "week", ""} {
		refusedWith(t, command.CodeInvalidValue, "must be a number")(try(s, rse.SetAttribute, &command.SetRSEAttribute{Rse: "HERE", Key: "trash_days", Value: days}))
	}
	done(s, rse.Update, &command.UpdateRSE{Name: "HERE", NewName: "RENAMED", Settings: &command.RSESettings{}})
	s.restore(id)
	require.NotNil(t, s.replica("a", "RENAMED"))
}

func TestSurvivorIsHeldUntilTheReport(t *testing.T) {
	s := newTrashStore(t, "a")
	done(s, catalogue.AddReplicas, &command.AddReplicas{Rse: "THERE", Files: []*command.NewFile{{Scope: "s", Name: "a", Bytes: 10}}})
	s.obsolete("HERE", "a")
	first := s.doomed(&command.LeaseDeletions{})
	require.Len(t, first, 1)

	refusedWith(t, command.CodeReplicaLocked, "must stay while a mover deletes")(
		try(s, catalogue.DeleteReplicas, &command.DeleteReplicas{Rse: "THERE", Files: []*command.ReplicaName{{Scope: "s", Name: "a"}}}))
	s.obsolete("THERE", "a")
	require.Empty(t, s.doomed(&command.LeaseDeletions{}))
	s.discard(first[0])
	require.Len(t, s.doomed(&command.LeaseDeletions{}), 1)
	require.Zero(t, s.replica("a", "THERE").Survivor)
}

func TestNothingIsHeldAtLevel9(t *testing.T) {
	s := newTrashStore(t, "a")
	kv.PutFeatureLevel(s.tx, kv.Level9)
	done(s, catalogue.AddReplicas, &command.AddReplicas{Rse: "THERE", Files: []*command.NewFile{{Scope: "s", Name: "a", Bytes: 10}}})
	s.obsolete("HERE", "a")
	require.Len(t, s.doomed(&command.LeaseDeletions{}), 1)
	require.Zero(t, s.replica("a", "HERE").Survivor)
	require.Zero(t, s.replica("a", "HERE").Release)
}

// The purge of an expired entry fails at first. Before the next attempt, the file loses its other copy.
func TestEachLeaseOfAPurgeIsGuarded(t *testing.T) {
	s := newTrashStore(t, "a").scratch("HERE")
	done(s, catalogue.AddReplicas, &command.AddReplicas{Rse: "THERE", Files: []*command.NewFile{{Scope: "s", Name: "a", Bytes: 10}}})
	id := s.trashFile("a")
	s.now += 8 * day
	require.Equal(t, []uint64{id}, s.leaseTrash(s.now).Ids)
	done(s, rse.Update, &command.UpdateRSE{Name: "THERE", Settings: &command.RSESettings{AvailabilityRead: new(false)}})
	s.now += day
	require.Empty(t, s.leaseTrash(s.now).Ids)
	require.Equal(t, "KEPT", s.entry(id).State())
	done(s, job.EmptyTrash, &command.EmptyTrash{Ids: []uint64{id}})
	require.Equal(t, []uint64{id}, s.leaseTrash(s.now).Ids)
}

// No supported server reports its free space.
func TestTrashYieldsToTheLimitOfTheRSE(t *testing.T) {
	s := newTrashStore(t, "a", "b", "c").scratch("HERE")
	ids := []uint64{s.trashFile("a"), s.trashFile("b"), s.trashFile("c")}
	s.limit("MaxSpaceAvailable", 40)
	s.limit("MinFreeSpace", 25)
	_, alarm, err := rse.TrashExcess(s.tx, s.entry(ids[0]).RSE, s.now)
	require.NoError(t, err)
	require.True(t, alarm)
	require.Empty(t, s.leaseTrash(s.now).Ids)
	s.now += day + second
	require.Equal(t, ids[:2], s.leaseTrash(s.now).Ids)
}

func TestEntryOfLevel10IsRestored(t *testing.T) {
	s := newTrashStore(t, "a", "b")
	kv.PutFeatureLevel(s.tx, kv.Level10)
	old := s.trashFile("a")
	kv.PutFeatureLevel(s.tx, kv.Level11)
	named := s.entry(s.trashFile("b"))
	require.Regexp(t, `^\.dapple-trash/[0-9a-f]{2}/\d+-\d+$`, s.entry(old).TrashPath)
	require.Regexp(t, `^\.dapple-trash/\d{8}T\d{6}Z-\d+/`+named.Path+`$`, named.TrashPath)
	s.restore(old)
	require.NotNil(t, s.replica("a", "HERE"))
}

func TestTrashIsNotEmptiedWhereNoMoverDeletes(t *testing.T) {
	s := newTrashStore(t, "a")
	id := s.trashFile("a")
	done(s, rse.Update, &command.UpdateRSE{Name: "HERE", Settings: &command.RSESettings{AvailabilityDelete: new(false)}})
	refusedWith(t, command.CodeStateForbidden, "deletions are disabled at HERE")(try(s, job.EmptyTrash, &command.EmptyTrash{Ids: []uint64{id}}))
}

func TestPurgeNeedsAMarkerThatWasSeenWithinTheHour(t *testing.T) {
	const marker = "0123456789abcdef0123456789abcdef"
	s := newTrashStore(t, "a", "b").scratch("HERE")
	report := func(name, id string, missing bool) {
		done(s, job.ReportTrash, &command.ReportTrash{Markers: []*command.MarkerReport{{Rse: name, Id: id, Missing: missing}}})
	}
	done(s, catalogue.AddReplicas, &command.AddReplicas{Rse: "THERE", Files: []*command.NewFile{{Scope: "s", Name: "a", Bytes: 10}, {Scope: "s", Name: "b", Bytes: 10}}})
	report("THERE", marker, false)
	report("HERE", marker, false)
	here, err := rse.Get(s.tx, "HERE")
	require.NoError(t, err)
	require.Empty(t, here.Marker(), "two RSEs have no common marker")
	id := s.trashFile("a")

	s.now += 8 * day
	require.Empty(t, s.leaseTrash(s.now).Ids, "the sighting is old")
	report("THERE", marker, true)
	s.obsolete("HERE", "b")
	require.Empty(t, s.doomed(&command.LeaseDeletions{}), "a copy that is away is not good")
	s.now += day
	report("THERE", "ffff"+marker[4:], false)
	require.Empty(t, s.leaseTrash(s.now).Ids, "that is another disk")
	s.now += day
	report("THERE", marker, false)
	require.Equal(t, []uint64{id}, s.leaseTrash(s.now).Ids)
	require.Len(t, s.doomed(&command.LeaseDeletions{}), 1)

	refusedWith(t, command.CodeInvalidValue, "32 hexadecimal digits")(try(s, job.ReportTrash, &command.ReportTrash{Markers: []*command.MarkerReport{{Rse: "HERE"}}}))
	s.issuer = "joe"
	refusedWith(t, command.CodeAccessDenied, "joe")(try(s, job.ReportTrash, &command.ReportTrash{Markers: []*command.MarkerReport{{Rse: "THERE", Id: marker}}}))
}

// A replica that was not available may have had the intact file. One that a mover has read after the loss did not.
func TestPurgeKeepsWhatWasTrashedBeforeTheFileWasLost(t *testing.T) {
	s := newTrashStore(t, "a").scratch("HERE")
	done(s, catalogue.AddReplicas, &command.AddReplicas{Rse: "THERE", Files: []*command.NewFile{{Scope: "s", Name: "a", Bytes: 10}}})
	done(s, catalogue.SetSetting, &command.SetSetting{Setting: &command.Setting{Name: catalogue.SettingLostGrace, Value: "0s"}})
	done(s, catalogue.UpdateReplicaStates, &command.UpdateReplicaStates{
		Rse: "HERE", Files: []*command.ReplicaChange{{Scope: "s", Name: "a", State: uint32(command.StateUnavailable)}},
	})
	before := s.trashFile("a")
	done(s, catalogue.AddReplicas, &command.AddReplicas{Rse: "HERE", Files: []*command.NewFile{{Scope: "s", Name: "a", Bytes: 10}}})
	require.Empty(t, s.declareBad("THERE"))
	require.Empty(t, s.declareBad("HERE"))
	s.issuer = ""
	done(s, rule.LoseFiles, &command.LoseFiles{Limit: 10})
	s.issuer = "root"
	after := s.discard(s.doomed(&command.LeaseDeletions{RseExpression: "HERE"})[0])
	s.now += 8 * day
	require.Equal(t, []uint64{after}, s.leaseTrash(s.now).Ids)
	require.Contains(t, s.entry(before).Error, "not purged")
}

package job_test

import (
	"fmt"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/query"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/job"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/catalogue/txtest"
	"github.com/dapple-catalogue/dapple/command"
)

func didNames(names ...string) (dids []*command.DIDName) {
	for _, name := range names {
		dids = append(dids, &command.DIDName{Scope: "s", Name: name})
	}
	return dids
}

func attachmentOf(scope, collection string, children ...string) *command.AttachDIDs {
	attachment := &command.Attachment{Scope: scope, Name: collection}
	for _, name := range children {
		attachment.Children = append(attachment.Children, &command.Child{File: &command.NewFile{Scope: "s", Name: name}})
	}
	return &command.AttachDIDs{Attachments: []*command.Attachment{attachment}}
}

func (s *store) addCollection(scope, name string, kind command.DIDType, children ...string) {
	s.t.Helper()
	done(s, catalogue.AddDIDs, &command.AddDIDs{Dids: []*command.NewCollection{{Scope: scope, Name: name, Type: uint32(kind), Account: s.issuer}}})
	if len(children) > 0 {
		done(s, catalogue.AttachDIDs, attachmentOf(scope, name, children...))
	}
}

// keepHere adds a rule for a copy at HERE, and returns the number of its id.
func (s *store) keepHere(name string) byte {
	s.t.Helper()
	s.ids++
	done(s, rule.Add, &command.AddRules{Dids: didNames(name), Ids: txtest.UUID(s.ids), Options: &command.RuleOptions{RseExpression: "HERE", Copies: 1}})
	return s.ids
}

// newDatasetStore returns a store with default settings whose files are in the dataset set. Its rule has the id 1.
func newDatasetStore(t *testing.T, files ...string) *store {
	s := newTrashStore(t, files...)
	s.addCollection("s", "set", command.TypeDataset, files...)
	s.keepHere("set")
	return s
}

func lifetimeOf(scope, name string, seconds int, isDeliberate bool) *command.SetMetadata {
	lifetime := &command.DIDMetadata{Scope: scope, Name: name, Set: map[string]string{"lifetime": strconv.Itoa(seconds)}}
	return &command.SetMetadata{Dids: []*command.DIDMetadata{lifetime}, Deliberate: isDeliberate}
}

func (s *store) expireDue(limit uint32) {
	s.t.Helper()
	s.as("", func() { done(s, catalogue.ExpireDIDs, &command.ExpireDIDs{Limit: limit}) })
	done(s, rule.CarryOut, &command.CarryOutRules{Limit: 100})
}

func (s *store) deleteCollections(names ...string) {
	s.t.Helper()
	for _, name := range names {
		done(s, catalogue.SetMetadata, lifetimeOf("s", name, 0, true))
	}
	s.expireDue(1000)
}

// discardAll moves the replicas that a mover gets to the trash, and returns their entries.
func (s *store) discardAll(greedy bool) (ids []uint64) {
	s.t.Helper()
	for _, deletion := range s.doomed(&command.LeaseDeletions{Limit: 100, Greedy: greedy, KeepsLastCopies: true}) {
		ids = append(ids, s.discard(deletion))
	}
	return ids
}

// purgeAfter lets time pass, and acts as a mover that finds no other copy. It returns the names of the destroyed files.
func (s *store) purgeAfter(wait int64) (destroyed []string) {
	s.t.Helper()
	s.now += wait
	leased := s.leaseAsKeeper(100)
	jobs, err := job.TrashJobs(s.timedView(), leased, nil)
	require.NoError(s.t, err)

	for _, purge := range jobs {
		outcome := command.JobFailed
		if purge.Remaining == nil {
			outcome, destroyed = command.JobDone, append(destroyed, purge.File.Name)
		}
		s.reportTrash(&command.TrashJobs{Ids: []uint64{purge.ID}, Lease: leased.Lease}, outcome)
	}
	return destroyed
}

func (s *store) isMarked(name string) bool {
	s.t.Helper()
	d, err := did.Get(s.tx, "s", name)
	require.NoError(s.t, err)
	return d.Deleted
}

func TestDeletedDatasetExpiresAfterItsFullTime(t *testing.T) {
	for name, prepare := range map[string]func(*store){
		"with its rule":  func(*store) {},
		"after its rule": func(s *store) { s.endRule(1) },
		"under a container's rule": func(s *store) {
			s.addCollection("s", "box", command.TypeContainer, "set")
			s.keepHere("box")
			s.endRule(1)
		},
		"at a greedy RSE": func(s *store) { s.mark("HERE", "greedyDeletion", "true") },
	} {
		t.Run(name, func(t *testing.T) {
			s := newDatasetStore(t, "a", "b")
			prepare(s)

			s.deleteCollections("set")
			require.Len(t, s.discardAll(false), 2)

			require.Empty(t, s.purgeAfter(6*day))
			require.Equal(t, []string{"a", "b"}, s.purgeAfter(2*day))
		})
	}
}

func TestFailedPurgeOfADeletedFileWaitsAlsoOnAFullDisk(t *testing.T) {
	s := newDatasetStore(t, "a", "b")
	s.deleteCollections("set")
	ids := s.discardAll(false)
	s.now += 2 * day
	s.limit(rse.LimitTotal, 20)
	s.limit(rse.LimitMinFree, 5)

	for _, id := range ids {
		leased := s.leaseAsKeeper(100)
		require.Equal(t, []uint64{id}, leased.Ids)
		s.reportTrash(leased, command.JobFailed)
	}

	require.Empty(t, s.purgeAfter(0))
	require.Equal(t, []string{"a"}, s.purgeAfter(day))
}

func TestOnlyAStatedDeletionExpires(t *testing.T) {
	for name, end := range map[string]func(*store){
		"plain lifetime": func(s *store) { done(s, catalogue.SetMetadata, lifetimeOf("s", "set", 0, false)) },
		"changed lifetime": func(s *store) {
			done(s, catalogue.SetMetadata, lifetimeOf("s", "set", 60, true))
			done(s, catalogue.SetMetadata, lifetimeOf("s", "set", 0, false))
		},
		"stated at level 19": func(s *store) {
			kv.PutFeatureLevel(s.tx, kv.Level19)
			done(s, catalogue.SetMetadata, lifetimeOf("s", "set", 0, true))
			kv.PutFeatureLevel(s.tx, kv.Level20)
		},
		"keep_last_copies": func(s *store) {
			s.mark("HERE", rse.AttributeKeepLastCopies, "true")
			done(s, catalogue.SetMetadata, lifetimeOf("s", "set", 0, true))
		},
		"purge_replicas": func(s *store) {
			deletion := lifetimeOf("s", "set", 0, true)
			deletion.Dids[0].Set["purge_replicas"] = "false"
			done(s, catalogue.SetMetadata, deletion)
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newDatasetStore(t, "a")
			end(s)
			s.expireDue(1000)

			require.Len(t, s.discardAll(true), 1)
			require.Empty(t, s.purgeAfter(30*day))
		})
	}
}

func TestDeletionNeedsALifetimeAndACollection(t *testing.T) {
	s := newDatasetStore(t, "a")
	refusedWith(t, command.CodeInvalidValue, "is a file")(try(s, catalogue.SetMetadata, lifetimeOf("s", "a", 0, true)))

	endless := lifetimeOf("s", "set", 0, true)
	endless.Dids[0].Set["lifetime"] = "null"
	refusedWith(t, command.CodeInvalidValue, "needs a lifetime")(try(s, catalogue.SetMetadata, endless))
}

func TestDeletionSparesHeldFiles(t *testing.T) {
	s := newDatasetStore(t, "alone", "shared", "twice", "ruled", "permanent")
	s.addCollection("s", "other", command.TypeDataset, "shared")
	s.addCollection("s", "second", command.TypeDataset, "twice")
	s.keepHere("second")
	s.keepHere("ruled")
	done(s, catalogue.AddReplicas, &command.AddReplicas{Rse: "THERE", Files: []*command.NewFile{{Scope: "s", Name: "permanent", Bytes: 10}}})

	s.deleteCollections("set", "second")

	for name, isMarked := range map[string]bool{"alone": true, "twice": true, "shared": false, "ruled": false, "permanent": false} {
		require.Equal(t, isMarked, s.isMarked(name), name)
	}
}

func TestStrangersDatasetDeletesNoFile(t *testing.T) {
	s := newDatasetStore(t, "a")
	done(s, account.AddScope, &command.AddScope{Name: "joe", Account: "joe"})
	s.as("joe", func() { s.addCollection("joe", "mine", command.TypeDataset, "a") })
	s.deleteCollections("set")

	s.as("joe", func() { done(s, catalogue.SetMetadata, lifetimeOf("joe", "mine", 0, true)) })
	s.expireDue(1000)

	require.Len(t, s.discardAll(true), 1)
	require.Empty(t, s.purgeAfter(30*day))
}

func TestPreviewNamesOnlyTrashedFilesThatTheAccountMayList(t *testing.T) {
	s := newDatasetStore(t, "a")
	s.endRule(1)
	require.Len(t, s.discardAll(true), 1)

	for issuer, files := range map[string]int{"root": 1, "joe": 0} {
		preview, err := query.PreviewDeletion(s.tx, issuer, []did.FullName{{Scope: "s", Name: "set"}})
		require.NoError(t, err)

		named := len(preview.Trashed.Names)
		for _, group := range preview.ByHold {
			named += len(group.Names)
		}
		require.Equal(t, files, named, issuer)
	}
}

func TestMoversMayOvertakeTheExpiryOfALargeDataset(t *testing.T) {
	var files []string
	for i := range 9 {
		files = append(files, fmt.Sprint("f", i))
	}
	s := newDatasetStore(t, files...)
	done(s, catalogue.SetMetadata, lifetimeOf("s", "set", 0, true))

	for range 2 * len(files) {
		s.discardAll(true)
		s.expireDue(1)
	}

	require.ElementsMatch(t, files, s.purgeAfter(8*day))
}

// newStoreWithKeptEntry returns newDatasetStore for the file a, whose earlier copy at HERE is a kept entry.
func newStoreWithKeptEntry(t *testing.T) (*store, uint64) {
	s := newTrashStore(t, "a")
	replicaAt := func(element string) *command.AddReplicas {
		return &command.AddReplicas{Rse: element, Files: []*command.NewFile{{Scope: "s", Name: "a", Bytes: 10}}}
	}
	done(s, catalogue.AddReplicas, replicaAt("THERE"))
	s.obsolete("HERE", "a")
	id := s.discardAll(false)[0]
	done(s, catalogue.AddReplicas, replicaAt("HERE"))
	done(s, catalogue.DeleteReplicas, &command.DeleteReplicas{Rse: "THERE", Files: []*command.ReplicaName{{Scope: "s", Name: "a"}}})

	require.Empty(t, s.purgeAfter(8*day))
	require.True(t, s.entry(id).IsKept())
	s.addCollection("s", "set", command.TypeDataset, "a")
	s.keepHere("set")
	return s, id
}

func TestDeletionCoversOlderEntries(t *testing.T) {
	s, _ := newStoreWithKeptEntry(t)
	s.now += day
	running := s.leaseAsKeeper(100) // its mover never reports
	require.Len(t, running.Ids, 1)

	s.deleteCollections("set")
	s.discardAll(false)

	require.Empty(t, s.purgeAfter(6*day))
	require.Equal(t, []string{"a", "a"}, s.purgeAfter(2*day))
}

func TestDeletionSparesEarlierFilesWithTheName(t *testing.T) {
	s := newTrashStore(t)
	register := &command.AddReplicas{Rse: "HERE", Files: []*command.NewFile{{Scope: "s", Name: "a", Bytes: 10}}}
	const namesakes = 25
	for range namesakes {
		done(s, catalogue.AddReplicas, register)
		s.obsolete("HERE", "a")
		s.discardAll(false)
	}

	// The entry exists before the statement, as if another mover had been quicker.
	done(s, catalogue.AddReplicas, register)
	s.obsolete("HERE", "a")
	deletion := s.doomed(&command.LeaseDeletions{KeepsLastCopies: true})[0]
	s.reportTrash(s.trashJobs(done(s, job.AddTrash, &command.AddTrash{Job: deletion, Bytes: 10, MoverTime: s.now, Seconds: 60})), command.JobDone)
	done(s, catalogue.SetTombstones, &command.SetTombstones{Replicas: []*command.ReplicaAt{{Scope: "s", Name: "a", Rse: "HERE"}}, Deliberate: true})
	s.reportDeleted(command.JobDone, deletion)

	require.Equal(t, []string{"a"}, s.purgeAfter(8*day))
	require.EqualValues(t, namesakes, s.trashSize().Files)
}

func TestTombstonesMarkOnlyAFileThatNothingHolds(t *testing.T) {
	s := newTrashStore(t, "alone", "attached", "copied")
	s.addCollection("s", "set", command.TypeDataset, "attached")
	done(s, catalogue.AddReplicas, &command.AddReplicas{Rse: "THERE", Files: []*command.NewFile{{Scope: "s", Name: "copied", Bytes: 10}}})

	for _, name := range []string{"alone", "attached", "copied"} {
		done(s, catalogue.SetTombstones, &command.SetTombstones{Replicas: []*command.ReplicaAt{{Scope: "s", Name: name, Rse: "HERE"}}, Deliberate: true})
		require.Equal(t, name == "alone", s.isMarked(name), name)
	}

	done(s, catalogue.DeleteReplicas, &command.DeleteReplicas{Rse: "THERE", Files: []*command.ReplicaName{{Scope: "s", Name: "copied"}}, Deliberate: true})
	require.True(t, s.isMarked("copied"))
}

func TestWantingAFileAgainProtectsItsEntries(t *testing.T) {
	file := &command.NewFile{Scope: "s", Name: "a", Bytes: 10}
	resurrect := func(s *store, _ uint64) {
		done(s, catalogue.ResurrectDIDs, &command.ResurrectDIDs{Dids: didNames("set"), Limit: 100})
	}
	restoreInVain := func(s *store, id uint64) {
		done(s, job.RestoreTrash, &command.RestoreTrash{Ids: []uint64{id}})
		s.reportTrash(s.leaseAsKeeper(100), command.JobFailed)
	}

	for name, c := range map[string]struct {
		isTrashed bool
		want      func(s *store, entry uint64)
	}{
		"rule":       {want: func(s *store, _ uint64) { s.endRule(s.keepHere("a")) }},
		"attachment": {want: func(s *store, _ uint64) { s.addCollection("s", "new", command.TypeDataset, "a") }},
		"registration": {want: func(s *store, _ uint64) {
			done(s, catalogue.AddReplicas, &command.AddReplicas{Rse: "HERE", Files: []*command.NewFile{file}})
		}},
		"content": {want: func(s *store, _ uint64) {
			content := &command.NewFile{Scope: "s", Name: "a", Bytes: 10, Adler32: "0cc737eb", Replace: true, IfVersion: s.replica("a", "HERE").Revision}
			done(s, rule.Registrar().Add, &command.AddReplicas{Rse: "HERE", Files: []*command.NewFile{content}})
		}},
		"no tombstone": {want: func(s *store, _ uint64) {
			done(s, catalogue.SetTombstones, &command.SetTombstones{Replicas: []*command.ReplicaAt{{Scope: "s", Name: "a", Rse: "HERE"}}, Times: []int64{0}})
		}},
		"dataset's restore":          {want: resurrect},
		"dataset's restore, trashed": {isTrashed: true, want: resurrect},
		"entry's restore":            {isTrashed: true, want: restoreInVain},
	} {
		t.Run(name, func(t *testing.T) {
			s, id := newStoreWithKeptEntry(t)
			s.deleteCollections("set")
			require.True(t, s.entry(id).Deliberate)
			if c.isTrashed {
				s.discardAll(false)
			}

			c.want(s, id)

			s.discardAll(true)
			require.Empty(t, s.purgeAfter(30*day))
		})
	}
}

func TestRestoredDatasetKeepsItsCachedReplicas(t *testing.T) {
	s := newDatasetStore(t, "a")
	s.endRule(1)
	s.deleteCollections("set")

	done(s, catalogue.ResurrectDIDs, &command.ResurrectDIDs{Dids: didNames("set"), Limit: 100})

	require.Empty(t, s.discardAll(false))
}

// leaseAndDelete returns a store whose file a was deleted after a mover had leased the purge of its last copy.
func leaseAndDelete(t *testing.T) (*store, *command.TrashJobs) {
	s := newDatasetStore(t, "a")
	s.abandon()
	s.now += day
	leased := s.leaseAsKeeper(100)
	require.Len(t, leased.Ids, 1)

	s.deleteCollections("set")
	return s, leased
}

func TestDeletionBetweenALeaseAndItsResponseGetsItsFullTime(t *testing.T) {
	s, leased := leaseAndDelete(t)

	jobs, err := job.TrashJobs(s.timedView(), leased, nil)

	require.NoError(t, err)
	require.Empty(t, jobs)
	require.Empty(t, s.purgeAfter(6*day))
	require.Equal(t, []string{"a"}, s.purgeAfter(2*day))
}

func TestEntryThatIsDeletedDuringAnAttemptIsNotKept(t *testing.T) {
	s, leased := leaseAndDelete(t)

	s.reportTrash(leased, command.JobFailed)

	require.Zero(t, s.trashSize().KeptFiles)
	require.Empty(t, s.purgeAfter(6*day))
	require.Equal(t, []string{"a"}, s.purgeAfter(2*day))
}

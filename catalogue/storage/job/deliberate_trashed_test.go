package job_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/query"
	"github.com/dapple-catalogue/dapple/command"
)

// abandon ends the rule of newDatasetStore, and lets its files go to the trash, which keeps them. It returns their entries.
func (s *store) abandon() []uint64 {
	s.t.Helper()
	s.endRule(1)
	ids := s.discardAll(true)
	require.NotEmpty(s.t, ids)
	require.Empty(s.t, s.purgeAfter(8*day))
	return ids
}

func (s *store) restoreCollection(name string) {
	s.t.Helper()
	done(s, catalogue.ResurrectDIDs, &command.ResurrectDIDs{Dids: didNames(name), Limit: 100})
}

func TestDeletedDatasetTakesItsFilesInTheTrash(t *testing.T) {
	s := newDatasetStore(t, "a", "b", "c")
	s.abandon()

	done(s, catalogue.SetMetadata, lifetimeOf("s", "set", 0, true))
	for range 6 {
		s.expireDue(1)
	}

	require.Empty(t, s.purgeAfter(6*day))
	require.Equal(t, []string{"a", "b", "c"}, s.purgeAfter(2*day))
}

func TestTrashedFileGoesWithItsLastDataset(t *testing.T) {
	s := newDatasetStore(t, "a")
	s.addCollection("s", "other", command.TypeDataset, "a")
	entry := s.abandon()[0]

	s.deleteCollections("set")
	require.False(t, s.entry(entry).Deliberate)

	s.restoreCollection("set")
	s.deleteCollections("other")
	require.Empty(t, s.purgeAfter(8*day), "the restored dataset holds it again")

	s.deleteCollections("set")
	require.Equal(t, []string{"a"}, s.purgeAfter(8*day))
}

func TestTrashedFileStaysUnlessItsDatasetIsDeleted(t *testing.T) {
	for name, act := range map[string]func(s *store, entry uint64){
		"plain lifetime, and a namesake of the dataset": func(s *store, _ uint64) {
			done(s, catalogue.SetMetadata, lifetimeOf("s", "set", 0, false))
			s.expireDue(1000)
			s.addCollection("s", "set", command.TypeDataset)
			s.deleteCollections("set")
		},
		"restored dataset": func(s *store, _ uint64) {
			s.deleteCollections("set")
			s.restoreCollection("set")
		},
		"restored and detached file": func(s *store, entry uint64) {
			s.restore(entry)
			done(s, catalogue.DetachDIDs, &command.DetachDIDs{Scope: "s", Name: "set", Children: didNames("a")})
			s.obsolete("HERE", "a")
			require.Len(t, s.discardAll(false), 1)
			s.deleteCollections("set")
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newDatasetStore(t, "a")
			act(s, s.abandon()[0])
			require.Empty(t, s.purgeAfter(30*day))
		})
	}
}

func TestStrangersDatasetMarksNoFileInTheTrash(t *testing.T) {
	s := newDatasetStore(t, "a")
	done(s, account.AddScope, &command.AddScope{Name: "joe", Account: "joe"})
	s.as("joe", func() { s.addCollection("joe", "inputs", command.TypeDataset, "a") })
	s.abandon()
	s.deleteCollections("set")

	s.as("joe", func() { done(s, catalogue.SetMetadata, lifetimeOf("joe", "inputs", 0, true)) })
	s.expireDue(1000)
	require.Empty(t, s.purgeAfter(30*day))
}

func TestFileThatLeftAtLevel19StaysAndIsCounted(t *testing.T) {
	s := newDatasetStore(t, "a")
	kv.PutFeatureLevel(s.tx, kv.Level19)
	s.endRule(1)
	require.Len(t, s.discardAll(true), 1)
	kv.PutFeatureLevel(s.tx, kv.Level20)

	preview, err := query.PreviewDeletion(s.timedView(), "root", []did.FullName{{Scope: "s", Name: "set"}})
	require.NoError(t, err)
	require.EqualValues(t, 1, preview.Trashed.Files)

	s.deleteCollections("set")
	require.Empty(t, s.purgeAfter(30*day))
}

// The file's oldest entry is from before it joined the restored dataset.
func TestRestoredDatasetHoldsAllEntriesOfItsFile(t *testing.T) {
	s, _ := newStoreWithKeptEntry(t)
	s.addCollection("s", "other", command.TypeDataset, "a")
	s.deleteCollections("other")
	s.endRule(1)
	require.Len(t, s.discardAll(true), 1)
	s.restoreCollection("other")

	s.deleteCollections("set")
	require.Empty(t, s.purgeAfter(8*day))

	s.deleteCollections("other")
	require.Equal(t, []string{"a", "a"}, s.purgeAfter(8*day))
}

func TestRestoredDatasetProtectsBothFilesThatHadOneName(t *testing.T) {
	s := newDatasetStore(t, "a")
	s.abandon()
	done(s, catalogue.AddReplicas, &command.AddReplicas{Rse: "HERE", Files: []*command.NewFile{{Scope: "s", Name: "a", Bytes: 10}}})
	done(s, catalogue.AttachDIDs, attachmentOf("s", "set", "a"))
	s.trashFile("a")

	s.deleteCollections("set")
	s.restoreCollection("set")

	require.Empty(t, s.purgeAfter(30*day))
}

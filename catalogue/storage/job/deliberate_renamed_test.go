package job_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/storage/job"
	"github.com/dapple-catalogue/dapple/command"
)

const (
	sharedGUID  = "0123456789abcdef0123456789abcdef"
	sharedAdler = "0cc737eb"
)

// addWithGUID registers a file at HERE.
func (s *store) addWithGUID(name, guid, adler32 string) {
	s.t.Helper()
	done(s, catalogue.AddReplicas, &command.AddReplicas{Rse: "HERE", Files: []*command.NewFile{{Scope: "s", Name: name, Bytes: 10, Adler32: adler32}}})
	done(s, catalogue.SetMetadata, &command.SetMetadata{Dids: []*command.DIDMetadata{{Scope: "s", Name: name, Set: map[string]string{"guid": `"` + guid + `"`}}}})
}

// rename does what did rename does to the files of addWithGUID, and returns the entry of the former name.
func (s *store) rename(from, to string) uint64 {
	s.t.Helper()
	s.addWithGUID(to, sharedGUID, sharedAdler)
	return s.trashFile(from)
}

// deleteFile deletes a file at HERE deliberately, and returns its entry.
func (s *store) deleteFile(name string) uint64 {
	s.t.Helper()
	done(s, catalogue.SetTombstones, &command.SetTombstones{Replicas: []*command.ReplicaAt{{Scope: "s", Name: name, Rse: "HERE"}}, Deliberate: true})
	return s.discardAll(false)[0]
}

// purgeAllAfter is purgeAfter for a mover that asks for jobs a second time.
func (s *store) purgeAllAfter(wait int64) []string {
	s.t.Helper()
	return append(s.purgeAfter(wait), s.purgeAfter(0)...)
}

func TestFormerNamesGoWithTheDeletedFile(t *testing.T) {
	s := newTrashStore(t)
	s.addWithGUID("first", sharedGUID, sharedAdler)
	s.rename("first", "second")
	s.rename("second", "third")
	s.now += 3 * day

	s.deleteFile("third")

	require.Empty(t, s.purgeAllAfter(6*day))
	require.Equal(t, []string{"third", "first", "second"}, s.purgeAllAfter(2*day))
}

func TestOnlyAFormerNameGoesWithTheDeletedFile(t *testing.T) {
	for name, prepare := range map[string]func(*store){
		"another GUID": func(s *store) {
			s.addWithGUID("old", "f"+sharedGUID[1:], sharedAdler)
			s.rename("old", "new")
		},
		"other content": func(s *store) {
			s.addWithGUID("old", sharedGUID, "0cc737ec")
			s.rename("old", "new")
		},
		"no checksum": func(s *store) {
			s.addWithGUID("old", sharedGUID, "")
			s.rename("old", "new")
		},
		"a later name": func(s *store) {
			s.addWithGUID("new", sharedGUID, sharedAdler)
			s.addWithGUID("later", sharedGUID, sharedAdler)
			s.trashFile("later")
		},
		"a twin whose rule has ended": func(s *store) {
			s.addWithGUID("old", sharedGUID, sharedAdler)
			s.addWithGUID("new", sharedGUID, sharedAdler)
			s.endRule(s.keepHere("old"))
			require.Len(s.t, s.discardAll(true), 1)
		},
		"a twin that has left a dataset": func(s *store) {
			s.addWithGUID("old", sharedGUID, sharedAdler)
			s.addCollection("s", "set", command.TypeDataset, "old")
			s.rename("old", "new")
		},
		"a twin in the catalogue": func(s *store) {
			s.addWithGUID("old", sharedGUID, sharedAdler)
			s.cache("THERE", "old")
			s.rename("old", "new")
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newTrashStore(t)
			prepare(s)

			s.deleteFile("new")

			require.Equal(t, []string{"new"}, s.purgeAllAfter(8*day))
			require.Empty(t, s.purgeAllAfter(30*day))
		})
	}
}

func TestFormerNameStaysUnlessTheFileIsDeleted(t *testing.T) {
	s := newTrashStore(t)
	s.addWithGUID("old", sharedGUID, sharedAdler)
	s.rename("old", "new")
	s.restore(s.deleteFile("new"))

	done(s, job.EmptyTrash, &command.EmptyTrash{Ids: []uint64{s.trashFile("new")}})

	require.Equal(t, []string{"new"}, s.purgeAllAfter(8*day))
	require.Empty(t, s.purgeAllAfter(30*day))
}

func TestFormerNameStaysAsLongAsTheDeletedFile(t *testing.T) {
	s := newTrashStore(t)
	s.addWithGUID("old", sharedGUID, sharedAdler)
	former := s.rename("old", "new")
	done(s, catalogue.AddReplicas, &command.AddReplicas{Rse: "THERE", Files: []*command.NewFile{{Scope: "s", Name: "new", Bytes: 10, Adler32: sharedAdler}}})
	evicted := s.trashFile("new")
	s.addWithGUID("new", sharedGUID, sharedAdler)
	done(s, catalogue.DeleteReplicas, &command.DeleteReplicas{Rse: "THERE", Files: []*command.ReplicaName{{Scope: "s", Name: "new"}}})
	s.deleteFile("new")

	done(s, job.EmptyTrash, &command.EmptyTrash{Ids: []uint64{evicted}})
	s.reportTrash(s.leaseAsKeeper(100), command.JobDone)

	require.Nil(t, s.entry(evicted))
	require.False(t, s.entry(former).Deliberate)
	require.Equal(t, []string{"new", "old"}, s.purgeAllAfter(8*day))
}

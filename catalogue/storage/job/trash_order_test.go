package job_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/storage/job"
	"github.com/dapple-catalogue/dapple/command"
)

// runUndo runs steps on the dataset set with the files a, b and c, and returns the files that it has at the end.
// The steps concern the dataset and the file a.
func runUndo(t *testing.T, level uint64, steps string) (files []string) {
	s, set := newTrashStore(t, "a", "b", "c"), []*command.DIDName{{Scope: "s", Name: "set"}}
	kv.PutFeatureLevel(s.tx, level)
	create := func(names ...string) {
		dataset := &command.NewCollection{Scope: "s", Name: "set", Type: uint32(command.TypeDataset)}
		for _, name := range names {
			dataset.Children = append(dataset.Children, &command.Child{File: &command.NewFile{Scope: "s", Name: name}})
		}
		done(s, catalogue.AddDIDs, &command.AddDIDs{Dids: []*command.NewCollection{dataset}})
	}
	expire := func(limit uint32) {
		s.issuer = ""
		done(s, catalogue.ExpireDIDs, &command.ExpireDIDs{Limit: limit, Dids: set})
		s.issuer = "root"
	}
	remove := func(limit uint32) {
		done(s, catalogue.SetMetadata, &command.SetMetadata{Dids: []*command.DIDMetadata{{Scope: "s", Name: "set", Set: map[string]string{"lifetime": "0"}}}})
		expire(limit)
	}
	var (
		entry    uint64
		deletion *command.Job
	)
	actions := map[string]func(){
		"delete":        func() { remove(100) },
		"begin-delete":  func() { remove(1) },
		"restore":       func() { done(s, catalogue.ResurrectDIDs, &command.ResurrectDIDs{Limit: 100, Dids: set}) },
		"begin-restore": func() { done(s, catalogue.ResurrectDIDs, &command.ResurrectDIDs{Limit: 1, Dids: set}) },
		"continue":      func() { expire(100) },
		"create":        func() { create("b") },
		"register": func() {
			done(s, catalogue.AddReplicas, &command.AddReplicas{Rse: "HERE", Files: []*command.NewFile{{Scope: "s", Name: "a", Bytes: 10}}})
		},
		"attach": func() {
			done(s, catalogue.AttachDIDs, &command.AttachDIDs{Attachments: []*command.Attachment{
				{Scope: "s", Name: "set", Children: []*command.Child{{File: &command.NewFile{Scope: "s", Name: "a"}}}},
			}})
		},
		"unregister": func() {
			done(s, catalogue.DeleteReplicas, &command.DeleteReplicas{Rse: "HERE", Files: []*command.ReplicaName{{Scope: "s", Name: "a"}}})
		},
		"trash": func() { entry = s.trashFile("a") },
		"begin-trash": func() {
			s.obsolete("HERE", "a")
			deletion = s.doomed(&command.LeaseDeletions{})[0]
			added := s.trashJobs(done(s, job.AddTrash, &command.AddTrash{Job: deletion, Bytes: 10, MoverTime: s.now, Seconds: 60}))
			s.reportTrash(added, command.JobDone)
			entry = added.Ids[0]
		},
		"end-trash": func() {
			done(s, job.ReportDeletions, &command.ReportDeletions{Reports: []*command.JobReport{{Job: deletion, Outcome: uint32(command.JobDone)}}})
		},
		"untrash": func() { s.restore(entry) },
	}
	create("a", "b", "c")
	for step := range strings.FieldsSeq(steps) {
		actions[step]()
	}
	for child, err := range did.Children(s.tx, "s", "set") {
		require.NoError(t, err)
		files = append(files, child.Name)
	}
	slices.Sort(files)
	return files
}

func TestDatasetAndFileAreRestoredInAnyOrder(t *testing.T) {
	for _, steps := range []string{
		"delete trash untrash restore",
		"delete trash restore untrash",
		"trash delete untrash restore",
		"trash delete restore untrash",
		"delete begin-trash restore end-trash untrash",
		"delete trash begin-restore untrash continue",
		"trash begin-delete untrash continue restore",
		"delete trash restore delete untrash restore",
		"delete trash restore delete restore untrash",
	} {
		require.Equal(t, []string{"a", "b", "c"}, runUndo(t, kv.Level11, steps), steps)
	}
}

func TestRestoreTellsNamesakesApart(t *testing.T) {
	for _, steps := range []string{
		"trash delete create delete untrash restore",                            // the file was in an earlier dataset
		"delete trash create register attach delete unregister restore untrash", // the dataset had a later file
		"delete create delete trash restore untrash",
	} {
		require.Equal(t, []string{"b"}, runUndo(t, kv.Level11, steps), steps)
	}
}

func TestOldLogLosesTheAttachmentAsBefore(t *testing.T) {
	for _, steps := range []string{"delete trash restore untrash", "trash delete untrash restore"} {
		require.Equal(t, []string{"b", "c"}, runUndo(t, kv.Level10, steps), steps)
	}
}

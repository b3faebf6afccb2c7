package job_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/limit"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/job"
	"github.com/dapple-catalogue/dapple/catalogue/storage/trash"
	"github.com/dapple-catalogue/dapple/command"
)

func TestDeletedRSEForgetsItsTrash(t *testing.T) {
	s := newTrashStore(t, "a", "b")
	here := &command.DeleteRSE{Name: "HERE"}
	s.trashFile("a")
	refusedWith(t, command.CodeRSENotEmpty, "is not empty")(try(s, limit.DeleteRSE, here))
	refusedWith(t, command.CodeRSENotFound, "")(try(s, limit.DeleteRSE, &command.DeleteRSE{Name: "NOWHERE"}))
	s.trashFile("b")

	element, err := rse.Get(s.tx, "HERE")
	require.NoError(t, err)
	full := s.tx.Clone()
	rse.PutTrashSize(full, element.ID, rse.TrashSize{Files: 10_001})
	_, err = limit.DeleteRSE(full, kv.Stamp{Issuer: "root"}, here)
	require.ErrorContains(t, err, "10001 files in its trash")

	done(s, limit.DeleteRSE, here)
	entries, err := kv.Collect(trash.All(s.tx))
	require.NoError(t, err)
	require.Empty(t, entries)
}

func TestRSEWithALastCopyInItsTrashStays(t *testing.T) {
	here := &command.DeleteRSE{Name: "HERE"}
	change := func(s *store, id uint64, edit func(*trash.Entry)) {
		e := s.entry(id)
		edit(e)
		require.NoError(t, trash.Put(s.tx, e))
	}
	deliberate := func(e *trash.Entry) { e.Deliberate = true }

	for name, c := range map[string]struct {
		prepare func(s *store, id uint64)
		stays   bool
	}{
		"by default":     {func(*store, uint64) {}, true},
		"after its time": {func(s *store, _ uint64) { s.now += 8 * day }, true},
		"during an attempt": {func(s *store, _ uint64) {
			s.now += 8 * day
			require.Len(t, s.leaseAsKeeper(1).Ids, 1)
		}, true},
		"emptied":        {func(s *store, id uint64) { done(s, job.EmptyTrash, &command.EmptyTrash{Ids: []uint64{id}}) }, false},
		"scratch space":  {func(s *store, _ uint64) { s.mark("HERE", rse.AttributeKeepLastCopies, "false") }, false},
		"below level 20": {func(s *store, _ uint64) { kv.PutFeatureLevel(s.tx, kv.Level19) }, false},
		"deliberate":     {func(s *store, id uint64) { change(s, id, deliberate) }, true},
		"deliberate and expired": {func(s *store, id uint64) {
			change(s, id, deliberate)
			s.now += 8 * day
		}, false},
		"deliberate and expired, but kept until emptied": {func(s *store, id uint64) {
			change(s, id, deliberate)
			s.mark("HERE", rse.AttributeKeepLastCopies, "true")
			s.now += 8 * day
		}, true},
		"held in scratch space": {func(s *store, id uint64) {
			change(s, id, func(e *trash.Entry) { e.Keep = trash.UntilEmptied })
			s.mark("HERE", rse.AttributeKeepLastCopies, "false")
		}, true},
	} {
		t.Run(name, func(t *testing.T) {
			s := newTrashStore(t, "a")
			s.mark("HERE", rse.AttributeKeepLastCopies, "false") // so that the store's mover gets the deletion
			id := s.trashFile("a")
			done(s, rse.DeleteAttribute, &command.DeleteRSEAttribute{Rse: "HERE", Key: rse.AttributeKeepLastCopies})
			c.prepare(s, id)

			if c.stays {
				refusedWith(t, command.CodeRSENotEmpty, "may be last copies")(try(s, job.DeleteRSE, here))
			} else {
				require.Empty(t, done(s, job.DeleteRSE, here))
			}
			require.Equal(t, c.stays, s.entry(id) != nil)
		})
	}
}

func TestLargeEmptiedTrashIsForgottenInParts(t *testing.T) {
	s, here := newTrashStore(t), &command.DeleteRSE{Name: "HERE"}
	put := func(id uint64, task trash.Task) {
		e := &trash.Entry{ID: id, RSE: hereID, Path: fmt.Sprint(id), TrashPath: fmt.Sprint("trash/", id), Task: task}
		e.Release.Cause = command.DeletedAsDark
		require.NoError(t, trash.Put(s.tx, e))
	}
	remove := func() ([]byte, error) {
		return job.DeleteRSE(s.tx, kv.Stamp{Issuer: "root", Revision: s.revision + 1, Time: s.now + 1}, here)
	}

	put(1, trash.TaskNone)
	for id := range uint64(limit.MaxForgotten) {
		put(id+2, trash.TaskPurge)
	}
	_, err := remove()
	require.ErrorContains(t, err, "10001 files in its trash")

	put(1, trash.TaskPurge)
	unfinished, err := remove()
	require.NoError(t, err)
	require.NotEmpty(t, unfinished)
	require.EqualValues(t, 1, s.trashSize().Files)

	unfinished, err = remove()
	require.NoError(t, err)
	require.Empty(t, unfinished)
	_, err = rse.Get(s.tx, "HERE")
	require.Error(t, err)
}

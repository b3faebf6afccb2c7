package job_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/limit"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/trash"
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

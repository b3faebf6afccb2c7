package job_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/command"
)

func TestTrashKeepsTheSHA256(t *testing.T) {
	s, sum := newTrashStore(t), strings.Repeat("5a", 32)
	done(s, catalogue.AddReplicas, &command.AddReplicas{Rse: "HERE", Files: []*command.NewFile{{Scope: "s", Name: "a", Bytes: 10, Sha256: sum}}})

	id := s.trashFile("a")
	require.Equal(t, sum, s.entry(id).SHA256)
	s.restore(id)

	d, err := did.Get(s.tx, "s", "a")
	require.NoError(t, err)
	require.Equal(t, sum, d.SHA256)
}

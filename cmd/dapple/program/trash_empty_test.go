package program

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

// newFilledTrash returns two sites with the entries s:north and s:south.
func newFilledTrash(t *testing.T) *twoSites {
	t.Helper()
	s := newTwoSites(t)
	for _, rse := range []string{"NORTH", "SOUTH"} {
		s.store(rse, strings.ToLower(rse))
		s.giveUp(rse, strings.ToLower(rse))
	}
	s.move("")
	return s
}

func TestEmptyAllSkipsAnRSEWithoutDeletions(t *testing.T) {
	s := newFilledTrash(t)
	require.NoError(t, s.root.UpdateRSE(t.Context(), "NORTH", client.RSEUpdate{Deletable: new(false)}))
	s.fails(cli.ExitConflict, "disabled at NORTH", "trash empty s:* --yes")
	s.fails(cli.ExitUsage, "to destroy 1 file (5 B) at SOUTH for good", "trash empty --all")
	require.Equal(t, "KEPT\nKEPT\n", s.prints("trash list -o {{.state}}"))

	for _, listed := range []string{"south\n", ""} {
		code, out, said := s.run("trash empty --all --yes -o {{.name}}")
		require.Equal(t, cli.ExitConflict, code, said)
		require.Equal(t, listed, out)
		require.Contains(t, said, "skipped 1 file (5 B) at NORTH: deletions are disabled there")
		s.move("")
		require.Equal(t, "north\n", s.prints("trash list -o {{.name}}"))
	}
}

func TestEmptyAllSkipsAnRSEWithoutPermission(t *testing.T) {
	s := newFilledTrash(t)
	password := writeFile(t, strings.TrimSpace(s.prints("account add-mover north NORTH")))
	s.prints("cluster setting permission/delete_replicas=rse:SOUTH")
	s.prints("login --url " + s.url + " --user north --account north --password-file " + password)

	code, _, said := s.run("trash empty --all --yes")
	require.Equal(t, cli.ExitDenied, code, said)
	require.Contains(t, said, "skipped 1 file (5 B) at NORTH: you lack the permission")
	require.Contains(t, said, "movers will destroy 1 file (5 B) at SOUTH")
	require.Equal(t, "KEPT\nPURGING\n", s.prints("trash list s:* -o {{.state}}"))
}

package program

import (
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

func TestAddReader(t *testing.T) {
	testrun.Slow(t)
	s := newTwoSites(t)
	s.store("NORTH", "f")
	reader := s.as("portal", "portal", strings.TrimSpace(s.prints("account add-reader portal")))
	dump, err := reader.DumpFiles(t.Context())
	require.NoError(t, err)
	defer dump.Close()
	text, err := io.ReadAll(dump)
	require.NoError(t, err)
	require.Contains(t, string(text), `"name":"f"`)
	require.ErrorIs(t, reader.AddDID(t.Context(), client.DIDName{Scope: "s", Name: "set"}, "DATASET"), client.ErrDenied)
	require.Regexp(t, `because: +the account is a reader`, s.prints("account may portal declare_suspicious_file_replicas"))

	s.prints("account add joe")
	s.fails(cli.ExitConflict, "only a new account can be a reader", "account add-reader joe")
	s.fails(cli.ExitConflict, "belongs to portal", "account add-reader portal")
	s.fails(cli.ExitConflict, "belongs to portal", "account add-reader second --identity portal")
	s.fails(cli.ExitConflict, "is a reader", "account add-mover portal NORTH --existing")

	_, closed := io.Pipe()
	require.NoError(t, closed.Close())
	var complaints strings.Builder
	require.NotZero(t, run(t.Context(), strings.Fields("account add-reader unseen"), closed, &complaints))
	require.Contains(t, complaints.String(), "its password was not printed")
}

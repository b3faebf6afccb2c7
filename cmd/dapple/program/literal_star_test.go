package program

import (
	"fmt"
	"hash/adler32"
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

const alsoAPattern = "is the name of a file, and as a pattern it also selects"

func TestTrashRefusesANameThatIsAlsoAPattern(t *testing.T) {
	testrun.Slow(t)
	s := newTwoSites(t)
	s.prints("scope add u --path-names")
	for name, rse := range map[string]string{"st*": "NORTH", "star": "NORTH", "stop": "SOUTH"} {
		require.NoError(t, os.MkdirAll(filepath.Join(s.folder, rse, "u"), 0o755))
		require.NoError(t, os.WriteFile(filepath.Join(s.folder, rse, "u", name), []byte(name), 0o644))
		s.prints(fmt.Sprintf("replica add %s u:%s %d --adler32 %08x", rse, name, len(name), adler32.Checksum([]byte(name))))

		body := map[string]any{"replicas": []map[string]string{{"scope": "u", "name": name, "rse": rse}}}
		require.NoError(t, s.root.Call(t.Context(), http.MethodPost, []string{"replicas", "tombstone"}, body, nil))
	}
	s.move("")

	for _, command := range []string{"trash empty --yes", "trash empty --yes --rse SOUTH", "trash restore"} {
		s.fails(cli.ExitUsage, alsoAPattern, command+" u:st*")
	}
	require.Equal(t, "KEPT\nKEPT\nKEPT\n", s.prints("trash list u:st* -o {{.state}}"))

	require.Equal(t, "stop\n", s.prints("trash empty --yes -o {{.name}} u:sto*"))
	require.Equal(t, "st*\nstar\n", s.prints("trash empty --yes -o {{.name}} --rse NORTH u:st* u:star"))
}

func TestReplicaRestoreRefusesANameThatIsAlsoAPattern(t *testing.T) {
	s := newListSite(t)
	s.importAt(0, "STORE", "path,size\nst*,5\nstar,5\n")
	for _, name := range []string{"lab:st*", "lab:star"} {
		s.do(0, "replica", "delete", "STORE", name)
	}

	_, said := s.do(cli.ExitUsage, "replica", "restore", "--since", "1h", "--yes", "lab:st*")
	require.Contains(t, said, alsoAPattern)
	require.Empty(t, s.replicas("STORE"))

	s.do(0, "replica", "restore", "--since", "1h", "--yes", "lab:st**")
	require.Equal(t, []string{"st* at st*: 5"}, s.replicas("STORE"))
	s.do(0, "replica", "restore", "--since", "1h", "--yes", "lab:st*", "lab:star")
	require.Len(t, s.replicas("STORE"), 2)
}

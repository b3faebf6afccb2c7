package program

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestOnlyLinksThatLeadOutFailAddAndPut(t *testing.T) {
	l := newLaboratory(t, map[string]string{"a": "1", "sub/b": "2"})
	l.write("other", map[string]string{"c": "3"})
	l.prints("rse add STORE store")
	commands := []string{"add data lab:all", "put data lab:uploads --rse STORE --prefix up"}

	for link, target := range map[string]string{
		"alias": "data", "data/latest": "a", "data/sub/top": "..", "data/by-alias": l.top + "/alias/a", "data/dangling": "gone", "data/loop": "loop",
	} {
		require.NoError(t, os.Symlink(target, link))
	}
	for _, command := range commands {
		l.prints(command)
	}

	for name, target := range map[string]string{"folder": "../other", "unmounted": l.top + "/disk/c", "detour": "sub/top/../other/c"} {
		require.NoError(t, os.Symlink(target, "data/out"))
		l.write("data", map[string]string{name: "new"})
		for _, command := range commands {
			l.fails(exitFailure, "symbolic link that leads out of the folder", command)
		}
		require.Contains(t, l.names("lab:all"), name)
		require.Contains(t, l.names("lab:uploads"), "up/"+name)

		for _, command := range commands {
			l.prints(command + " --exclude out")
			l.prints(command + " --ignore-skipped")
		}
		require.NoError(t, os.Remove("data/out"))
	}

	require.NoError(t, os.Symlink("../other", "data/out"))
	l.prints("put data other lab:uploads --rse STORE --prefix up")
	l.fails(exitFailure, "such as out, which is a symbolic link", "add data lab:all --dry-run")
	l.fails(exitFailure, "1 skipped file could not be added", "add data lab:all --accept")
}

func TestPutAcceptsALinkToAFileThatItUploads(t *testing.T) {
	l := newLaboratory(t, map[string]string{"top": "1", "k/b": "2"})
	l.prints("rse add STORE store")
	require.NoError(t, os.Symlink("../top", "data/k/link"))

	l.fails(exitFailure, "upload its target", "put data/top data/k lab:all --exclude top")
	l.prints("put data/top data/k lab:all")
	l.prints("put data/k data/top lab:all")
	require.Equal(t, []string{"b", "top"}, l.names("lab:all"))
}

func TestAddFailsForAnUnavailableReplica(t *testing.T) {
	l := newLaboratory(t, map[string]string{"a": "1", "b": "2"})
	l.prints("add data lab:all")
	l.prints("replica state DATA lab:a UNAVAILABLE")
	const remedy = "replica state DATA lab:a AVAILABLE"

	for _, words := range []string{"lab:all", "lab:all --dry-run", "lab:all --accept", "lab:second"} {
		l.expect("add data "+words, exitFailure, "dapple "+remedy)
	}

	l.prints(remedy)
	l.expect("add data lab:all", 0, "2 unchanged")
	l.expect("add data lab:second", 0, "added 1 file")
}

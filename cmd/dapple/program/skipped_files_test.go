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

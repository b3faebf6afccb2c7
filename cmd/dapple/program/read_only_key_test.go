package program

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// snapshot returns the content of each file below the folders, and the time of each file and folder. It first gives
// the folders an old time if backdate is set, so that even a temporary entry in one of them will show.
func (l *laboratory) snapshot(backdate bool, folders ...string) map[string]string {
	l.t.Helper()
	all := map[string]string{}
	for _, folder := range folders {
		require.NoError(l.t, filepath.WalkDir(folder, func(path string, entry fs.DirEntry, err error) error {
			require.NoError(l.t, err)
			if backdate && entry.IsDir() {
				require.NoError(l.t, os.Chtimes(path, time.Time{}, time.Unix(1e9, 0)))
			}
			info, err := os.Stat(path)
			require.NoError(l.t, err)
			content, _ := os.ReadFile(path) // a folder has none
			all[path] = fmt.Sprint(info.ModTime().UnixNano(), " ", string(content))
			return nil
		}))
	}
	return all
}

func TestReadOnlyKeyChangesNoStorage(t *testing.T) {
	testrun.Slow(t)
	l, _ := newKeptElsewhere(t, map[string]string{"a": "1", "edited": "2", "lost": "3", "deleted": "4", "old": "5"})
	l.writeAt("data/edited", "22", time.Minute)
	l.prints("add data lab:all --accept --yes")
	l.prints("rule wait lab:all")
	require.NoError(t, os.Remove("data/deleted"))
	l.prints("did delete lab:deleted")
	l.prints("did add lab:gone lab:a")
	l.prints("did delete lab:gone --yes")

	// A storage without a marker has a file, and a rule waits for another one there.
	l.write("bare", map[string]string{"lab/x": "x"})
	l.prints("rse add BARE --non-deterministic --protocol file://" + l.top + "/bare")
	l.prints("replica add BARE lab:x 1 --pfn file://" + l.top + "/bare/lab/x")
	l.prints("account quota root BARE=unlimited")
	l.prints("rule add lab:a 1 BARE")

	require.NoError(t, os.Remove("backup/lab/lost"))
	l.renameOnDisk("old", "new")

	withKey := func(words string) string {
		return " --password-file " + l.secretFile(strings.Fields(words)[0], l.addKey(testcluster.User, words))
	}
	readOnly, writing := withKey("reader --read-only"), withKey("writer")
	check := func(words string, code int, message string) {
		before := l.snapshot(true, "data", "backup", "bare")
		got, _, said := l.run(words)
		assert.Equal(t, before, l.snapshot(false, "data", "backup", "bare"), words)
		assert.Equal(t, code, got, "%s: %s", words, said)
		assert.Contains(t, said, message, words)
	}

	for _, words := range []string{
		"put data/lost lab:all --rse DISK2",
		"put data/a lab:all --replace",
		"free data/a --yes",
		"add data lab:all --accept --yes",
		"did rename lab:old lab:new --yes",
		"did delete lab:a --yes",
		"did restore lab:gone --wait",
		"trash restore lab:deleted --wait",
		"trash restore lab:edited --replace",
		"trash empty lab:deleted --yes",
		"rule add lab:edited 1 BARE --wait --folder bare",
		"rse mark DISK2 --declare-lost",
		"mover --once --named-folders --folder bare",
	} {
		check(words+readOnly, cli.ExitDenied, "is read-only")
	}
	check("rse add NEW new"+readOnly, cli.ExitDenied, "API key")
	require.NoDirExists(t, "new")
	check("rse mark DISK2 --declare-lost"+writing, cli.ExitDenied, "an API key cannot change an RSE")

	check("get lab:a copy"+readOnly, 0, "")
	check("verify lab:a"+readOnly, cli.ExitFindings, "")
	check("add data lab:all --accept --dry-run"+readOnly, cli.ExitFindings, "plan:")
	check("trash list"+readOnly, 0, "")
	check("rule wait lab:a --folder bare"+readOnly, cli.ExitFailure, "")

	l.prints("put data/lost lab:all --rse DISK2" + writing)
	require.Equal(t, "3", l.disk("backup")["lab/lost"])
}

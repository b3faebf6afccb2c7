//go:build unix

package filetree

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestWalkLeavesOutWhatIsNotData(t *testing.T) {
	top := t.TempDir()
	data := []string{"a.dat", "d/top.log", "d/cache", "d/raw/1.x", "raw/sub/1.x", "Thumbs.db.txt", "~notes", "_a"}
	excluded := []string{".DS_Store", "d/._a.dat", "d/Desktop.ini", "d/~$a.xlsx", ".~lock.a.ods#", "d/e/b.tmp", "bad\xff.tmp", "top.log", "raw/1.x", "a,b"}
	for _, name := range append(append([]string{"lost+found/1", "$RECYCLE.BIN/x/y", "d/e/cache/1"}, data...), excluded...) {
		write(t, filepath.Join(top, name), "")
	}
	patterns := Patterns{"*.tmp", "/top.log", "cache/", "./raw/*.x", "a,b"}
	require.NoError(t, patterns.Check())
	got := map[bool][]string{}
	for e := range Walk(t.Context(), top, patterns, nil) {
		require.NoError(t, e.Err)
		got[e.Excluded] = append(got[e.Excluded], e.Path)
	}
	require.ElementsMatch(t, data, got[false])
	require.ElementsMatch(t, append(excluded, "lost+found", "$RECYCLE.BIN", "d/e/cache"), got[true])
}

func TestPatternsThatCannotWorkAreRefused(t *testing.T) {
	for pattern, cause := range map[string]string{"a[": "not a valid", "**/tmp": "not supported", "": "nothing", "./": "nothing", "../x": "nothing"} {
		require.ErrorContains(t, Patterns{pattern}.Check(), cause, pattern)
	}
}

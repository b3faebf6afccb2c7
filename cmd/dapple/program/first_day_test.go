//go:build !windows

package program

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// The six commands of docs/start/quick-start.md need no other setup than a login.
func TestSixCommands(t *testing.T) {
	testrun.Slow(t)
	want := labFiles()
	l := newLaboratory(t, want)
	l.write(".", map[string]string{"results.csv": "a,b\n1,2\n"})
	want["results.csv"] = "a,b\n1,2\n"

	l.prints("add " + l.top + "/data lab:all")
	l.prints("rse add DISK2 " + l.top + "/mnt/backup")
	l.prints("rule add lab:all 2 * --wait")
	l.prints("put results.csv lab:all")
	l.prints("get lab:all ./copy")
	require.Contains(t, l.prints("verify lab:all"), "read 18 copies of 9 files")

	for _, folder := range []string{"data", "mnt/backup/lab", "copy"} {
		require.Equal(t, want, l.disk(folder), folder)
	}
}

package copycmd

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

func TestPutRefusesToUploadItsOwnUploads(t *testing.T) {
	l := newLab(t)
	store, link := t.TempDir(), t.TempDir()+"/link"
	require.NoError(t, os.Symlink(store, link))
	l.addRSEWith("FREE", "file://localhost"+link, client.RSESettings{Deterministic: new(false)})
	all := tree{"a": "1", "sub/b": "2"}
	work := all.write(t, store+"/lab/work")
	put := func(code int, args ...string) string {
		t.Helper()
		return l.dapple(code, append([]string{"put", work, "lab:all", "--folder", link}, args...)...)
	}
	require.Contains(t, put(cli.ExitConflict, "--prefix", "work", "--replace"), "its upload would lie within "+work)
	put(cli.ExitConflict, "--prefix", "work/copy")
	put(0, "--prefix", "work") // the files are at their paths already
	put(0, "--prefix", "work2", "--replace")
	all.requireOnDisk(t, work)
	put(0, "--prefix", "work/copy", "--exclude", "copy/")
	all.requireOnDisk(t, work+"/copy")
}

package compat

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// The files that 0.3.0 has catalogued, copied and trashed are usable today. The recorded folders lie at another path now,
// so the test first changes the prefixes of their RSEs.
func TestUsesFilesOfRelease(t *testing.T) {
	if testing.Short() {
		t.Skip("real processes are left out with -short")
	}
	t.Parallel()
	program, err := today()
	require.NoError(t, err)
	dir := t.TempDir()
	_, err = unpack(filepath.Join("testdata", fourth, "three.tar.gz"), dir)
	require.NoError(t, err)
	require.FileExists(t, filepath.Join(dir, "n1", "raft.journal"), "the nodes were killed with a journal in use")
	c, err := Start(t.Context(), program, dir, 3)
	require.NoError(t, err)
	c.nodes.CloseAfter(t)
	p, err := newPlayer(t.Context(), c.URLs[0], program, t.TempDir())
	require.NoError(t, err)
	p.node.token = p.tokens["root"]
	p.node.awaitUpgrade(t)
	require.NoError(t, os.Remove(p.variables["dir"]))
	require.NoError(t, os.Rename(filepath.Join(dir, filesFolder), p.variables["dir"]))

	for _, step := range []string{
		`PUT /rses/LAB/protocols/file/localhost/0 {"prefix": "${dir}/lab"}`,
		`PUT /rses/STORE/protocols/file/localhost/0 {"prefix": "${dir}/store"}`,
		`$ DAPPLE_PASSWORD=$password dapple login --user ddmlab`,
		`$ dapple trash restore lab:old1 lab:old2 && dapple mover --once --rses STORE --folder store`,
		`$ seq 300 | cmp - store/lab/old1 && seq 400 | cmp - store/lab/old2`,
		`$ dapple did meta lab:old1 | grep 'quality.*good'`,
		`$ dapple verify lab:all | grep 'read 4 copies of 2 files'`,
		`$ dapple add lab lab:all | grep 'added 0 files.* 2 unchanged'`,
	} {
		o, err := p.play(t.Context(), step)
		require.NoError(t, err, step)
		require.Contains(t, []int{0, 200}, o.Status, "%s\n%s\n%s", step, text(o.Values), o.stderr)
	}
}

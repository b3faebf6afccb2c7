package storage

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestNoLinkLeadsOutOfAFence(t *testing.T) {
	top, ctx := t.TempDir(), t.Context()
	for _, name := range []string{"other/f", "team/sub/f"} {
		require.NoError(t, os.MkdirAll(filepath.Dir(top+"/"+name), 0o755))
		require.NoError(t, os.WriteFile(top+"/"+name, []byte(name), 0o644))
	}
	for link, target := range map[string]string{"out": "../other", "file": "../other/f", "chain": "out", "in": "sub", "own": "sub/f"} {
		require.NoError(t, os.Symlink(target, top+"/team/"+link))
	}
	replicas, err := OpenReplicas([]string{top}, WebAccess{})
	require.NoError(t, err)
	defer replicas.Close()
	replicas.Fence(top + "/team")
	replicas.Fence(top + "/later")
	find := func(name string) Stored {
		file, err := replicas.Find([]string{"file://" + top + "/" + name})
		require.NoError(t, err)
		return file.(Stored)
	}
	content := Content{Open: func() (io.ReadCloser, error) { return io.NopCloser(strings.NewReader("new")), nil }}
	trashed := find(TrashFolder + "/20270101T000000Z-1/team/f")

	for _, name := range []string{"team/out/f", "team/file", "team/chain/f"} {
		_, err := find(name).Open(ctx, true)
		require.ErrorContains(t, err, "leads out of "+top+"/team")
		_, err = find(name).Stat(ctx)
		require.ErrorContains(t, err, "leads out of")
		require.Error(t, find(name).Rename(ctx, trashed))
	}
	for _, name := range []string{"team/out/f", "team/out/new", "team/chain/folder/new"} {
		require.Error(t, find(name).Write(ctx, content))
		require.Error(t, find(name).Delete(ctx))
		require.Error(t, find("team/sub/f").Rename(ctx, find(name)))
	}
	left, err := filepath.Glob(top + "/other/*")
	require.NoError(t, err)
	require.Equal(t, []string{top + "/other/f"}, left)
	data, err := os.ReadFile(left[0])
	require.NoError(t, err)
	require.Equal(t, "other/f", string(data))

	require.NoError(t, find("team/in/new").Write(ctx, content))
	require.NoError(t, find("later/a/new").Write(ctx, content))
	for _, name := range []string{"team/own", "team/in/new", "later/a/new"} {
		require.NoError(t, find(name).Rename(ctx, trashed))
		require.NoError(t, trashed.Rename(ctx, find(name)))
		require.NoError(t, find(name).Delete(ctx))
	}
	require.FileExists(t, top+"/team/sub/f")
}

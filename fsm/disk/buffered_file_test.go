package disk

import (
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
)

func TestSyncAndCloseWriteTheBuffer(t *testing.T) {
	fs := vfs.NewMem()
	created, err := fs.Create("table", flushWrites)
	require.NoError(t, err)
	file := newBufferedFile(created)
	syncTo := func() error {
		_, err := file.SyncTo(3)
		return err
	}
	for i, finish := range []func() error{file.Sync, file.SyncData, syncTo, file.Close} {
		_, err := file.Write([]byte{1})
		require.NoError(t, err)
		require.NoError(t, finish())
		info, err := fs.Stat("table")
		require.NoError(t, err)
		require.EqualValues(t, i+1, info.Size())
	}
}

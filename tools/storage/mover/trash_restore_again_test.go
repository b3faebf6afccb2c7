package mover

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// A restore across file systems copies the file, so a killed one leaves it in both places.
func TestRestoreFindsItsFileInPlace(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	folder := s.folder("LOCAL")
	file, place := s.put("LOCAL", folder, "f", "content"), filepath.Join(folder, "data", "f")
	s.end(s.want(file, "LOCAL"))
	require.Eventually(t, func() bool { return s.run().Deleted == 1 }, time.Minute, 10*time.Millisecond)
	entry := s.trash()[0]

	require.NoError(t, os.Symlink(filepath.Join("..", entry.TrashPath), place))
	require.NoError(t, s.RestoreTrash(t.Context(), []uint64{entry.ID}))
	require.EqualValues(t, 1, s.run().Failed, "a link to the trashed file is no second copy")
	requireText(t, "content", place)

	require.NoError(t, os.Remove(place))
	overwrite(t, place, "content", 0)
	require.NoError(t, s.RestoreTrash(t.Context(), []uint64{entry.ID}))
	require.Zero(t, s.run().Failed)
	requireText(t, "content", folder, entry.TrashPath)
	requireText(t, "content", place)
	require.Equal(t, map[string]string{"LOCAL": "AVAILABLE"}, s.states(file))
}

func TestFailedRestoreOfAKeptFileKeepsItsReason(t *testing.T) {
	s, one := newKeepingSite(t)
	s.giveUp("ONE", s.put("ONE", one, "f", "content"))
	s.run()
	store(t, one, "f", "another file", time.Now())
	require.NoError(t, s.RestoreTrash(t.Context(), []uint64{s.trash()[0].ID}))
	require.EqualValues(t, 1, s.run().Failed)
	s.run()
	require.Contains(t, s.reasons()["f"], "not restored: the path is in use")
}

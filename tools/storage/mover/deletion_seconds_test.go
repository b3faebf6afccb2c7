package mover

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// WebDAV tells whole seconds, so a copy that was written in the second of its request seems older than the request.
func TestUnreportedCopyInTheSecondOfItsRequestIsDeleted(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	one, two := s.folder("ONE"), s.folder("TWO")
	s.turnTrashOff("TWO")
	s.cfg.Copy = false
	earlier := time.Now().Add(-2 * time.Second)
	texts := map[string]string{"copy": "content", "older": "content", "other": "CONTENT"}
	for name, text := range texts {
		rule := s.want(s.put("ONE", one, name, "content"), "TWO")
		path, written := filepath.Join(two, "data", name), time.Now()
		if name == "older" {
			written = earlier
		}
		overwrite(t, path, text, 0)
		require.NoError(t, os.Chtimes(path, time.Time{}, written.Truncate(time.Second)))
		s.end(rule)
	}
	var ended int
	require.Eventually(t, func() bool {
		done := s.run()
		ended += int(done.Deleted + done.Failed)
		return ended >= len(texts)
	}, time.Minute, 10*time.Millisecond)
	left, err := filepath.Glob(filepath.Join(two, "data", "*"))
	require.NoError(t, err)
	require.Equal(t, []string{filepath.Join(two, "data", "older"), filepath.Join(two, "data", "other")}, left)
}

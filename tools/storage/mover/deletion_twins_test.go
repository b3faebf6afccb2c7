package mover

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// Two data servers have each name, and the redirector shows the first one.
func TestTwinThatDiffersStays(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	disks := []string{t.TempDir(), t.TempDir()}
	servers := []string{startWebDAV(t, disks[0]), startWebDAV(t, disks[1])}
	redirector := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		for i, disk := range disks {
			if _, err := os.Stat(filepath.Join(disk, r.URL.Path)); err == nil {
				http.Redirect(w, r, servers[i]+strings.TrimPrefix(r.URL.Path, "/"), http.StatusTemporaryRedirect)
				return
			}
		}
		http.NotFound(w, r)
	}))
	t.Cleanup(redirector.Close)
	s.addRSE("ONE", redirector.URL+"/")
	s.destroyAtOnce("ONE")
	overwrite(t, filepath.Join(disks[1], "data", "same"), "content", -time.Hour)
	overwrite(t, filepath.Join(disks[1], "data", "longer"), "other content", -time.Hour)
	overwrite(t, filepath.Join(disks[1], "data", "edited"), "CONTENT", time.Minute)
	for _, name := range []string{"same", "longer", "edited"} {
		s.giveUp("ONE", s.put("ONE", disks[0], name, "content"))
	}
	require.Equal(t, Progress{Deleted: 1, Failed: 2}, s.run())
	require.NoFileExists(t, filepath.Join(disks[1], "data", "same"))
	requireText(t, "other content", disks[1], "data", "longer")
	requireText(t, "CONTENT", disks[1], "data", "edited")
}

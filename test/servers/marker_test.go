//go:build linux

package servers

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

const markerPath = ".dapple-trash/marker"

// The files of a server vanish with its disk, and the server keeps running.
func TestMarkers(t *testing.T) {
	withServers(t)
	for _, kind := range []string{"nginx", "XRootD"} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			s := &suite{kind: kind, server: kinds[kind](site, t), catalogue: startCatalogue(t), stored: files{}, rules: map[string]string{}}
			s.addRSE(t, "THERE", s.server)
			s.store(t, files{"/kept": "kept", "/deleted": "deleted"})
			markers := s.server.Paths(t)[markerPath]
			require.Len(t, markers, 1)
			mountPoint, disk := strings.TrimSuffix(markers[0], markerPath), t.TempDir()
			moveAll := func(from, to string) {
				out, err := exec.Command("mv", filepath.Join(from, scope), filepath.Join(from, filepath.Dir(markerPath)), to).CombinedOutput()
				require.NoError(t, err, string(out))
			}
			fails := func(text string, args ...string) {
				t.Helper()
				out, err := s.dapple(t, args...)
				require.Error(t, err, out)
				require.Contains(t, out, text)
				require.Empty(t, s.server.Paths(t))
			}

			moveAll(mountPoint, disk)
			fresh := files{"/new": "new"}
			s.create(t, fresh)
			s.want(t, fresh, "THERE", "")
			s.end(t, s.rules["/deleted"])
			const away = "lacks the marker of THERE"
			fails(away, "put", filepath.Join(s.home, scope, "new"), "lab:all", "--rse", "THERE")
			fails(away, "mover", "--once", "--folder", s.home)
			fails(away, "verify", scope+":/kept")
			fails(away, "check", "--rse", "THERE", "--storage", s.server.URL, "--declare-lost")
			fails("lacks 2 of the 2 files", "rse", "mark", "THERE")

			moveAll(disk, mountPoint)
			s.move(t, "1 copied, 1 deleted, 0 failed")
			require.Len(t, requireOnly(t, s.server, files{"/kept": "kept", "/new": "new"}), 1)

			moveAll(mountPoint, disk) // for good
			out, err := s.dapple(t, "rse", "mark", "THERE", "--declare-lost")
			require.NoError(t, err, out)
			s.move(t, "2 copied")
			requireOnly(t, s.server, files{"/kept": "kept", "/new": "new"})
		})
	}
}

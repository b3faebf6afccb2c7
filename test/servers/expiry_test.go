//go:build linux

package servers

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testservers"
)

// The file has no copy at a second RSE, and some of its earlier contents equal the last one.
func TestOneVersionRemainsAfterReplacements(t *testing.T) {
	withServers(t)
	for _, kind := range []string{"folder", "nginx", "Swift"} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			c, source := startCatalogue(t), filepath.Join(t.TempDir(), "table.csv")
			listStored := c.addOutputRSE(t, kind)
			const replacements = 30
			var content string
			for i := range 1 + replacements {
				if i == replacements { // an equal copy from the same second could be a link to the earlier one
					time.Sleep(time.Second)
				}
				content = fmt.Sprint("version ", i%7)
				require.NoError(t, os.WriteFile(source, []byte(content), 0o644))
				out, err := c.dapple(t, "put", source, "lab:outputs", "--replace", "--rse", "OUT", "--folder", c.home, "--storage-token-hosts", "127.0.0.1")
				require.NoError(t, err, out)
			}
			require.Len(t, listStored(), 1+replacements)
			c.move(t, "0 failed")
			require.Equal(t, []string{describe(content)}, listStored())
			entries, err := client.Collect(c.ListTrash(t.Context(), client.TrashQuery{}))
			require.NoError(t, err)
			require.Empty(t, entries)
			out, err := c.dapple(t, "verify", "lab:outputs", "--folder", c.home, "--storage-token-hosts", "127.0.0.1")
			require.NoError(t, err, out)
		})
	}
}

// addOutputRSE adds the non-deterministic RSE OUT, which keeps last copies, and whose trash is due at once. It returns
// a function that describes the files on its disk.
func (c *catalogue) addOutputRSE(t *testing.T, kind string) func() []string {
	t.Helper()
	var server *testservers.Server
	if kind == "folder" {
		server = testservers.Folder(t)
		c.home = server.Disks[0]
	} else {
		server = kinds[kind](site, t)
	}
	c.addRSE(t, "OUT", server)
	require.NoError(t, c.Call(t.Context(), "PUT", []string{"rses", "OUT"}, map[string]bool{"deterministic": false}, nil))
	require.NoError(t, c.SetRSEAttribute(t.Context(), "OUT", client.AttributeKeepLastCopies, "true"))
	require.NoError(t, c.SetRSEAttribute(t.Context(), "OUT", "trash_days", "0.0000000001"))
	return func() []string {
		stored := onDisks(t, server)
		delete(stored, markerPath)
		return slices.Concat(slices.Collect(maps.Values(stored))...)
	}
}

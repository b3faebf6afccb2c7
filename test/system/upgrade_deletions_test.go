package system

import (
	"fmt"
	"hash/adler32"
	"io/fs"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	api "github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/environ"
)

// deleter has a site's movers delete files from the folders MAIN and CACHE. The content of each file is its name.
type deleter struct {
	t     *testing.T
	api   *api.Client
	urls  []string
	disks string
	// kept are the files that MAIN keeps, and deleted those whose only copy was deleted there.
	kept, deleted []string
}

func newDeleter(t *testing.T, c *cluster, root *client) *deleter {
	t.Helper()
	d, ctx := &deleter{t: t, disks: t.TempDir()}, t.Context()
	for _, p := range c.nodes {
		d.urls = append(d.urls, p.url())
	}
	var err error
	d.api, err = api.New(api.Config{URLs: d.urls, Account: "root", Token: root.token, Attempts: 100})
	require.NoError(t, err)
	t.Cleanup(d.api.Close)
	require.NoError(t, d.api.AddScope(ctx, "root", "s"))
	on := api.Priorities{Read: 1, Write: 1, Delete: 1}
	root.plainAccount(t, "site")
	rses := []string{"MAIN", "CACHE"}
	for i := range 15 {
		rses = append(rses, fmt.Sprint("SMALL", i))
	}
	for _, rse := range rses {
		require.NoError(t, os.MkdirAll(d.path(rse, ""), 0o755))
		require.NoError(t, d.api.AddRSE(ctx, rse, api.RSESettings{}))
		require.NoError(t, d.api.SetRSEAttribute(ctx, rse, "lfn2pfn_algorithm", "identity"))
		protocol := api.Protocol{Scheme: "file", Hostname: "localhost", Prefix: filepath.Join(d.disks, rse), Impl: "posix", LAN: on, WAN: on}
		require.NoError(t, d.api.AddProtocol(ctx, rse, protocol))
		require.NoError(t, d.api.SetRSEAttribute(ctx, rse, "mover_accounts", "site"))
	}
	// With these trashes, each lease costs enough to be stored as a debt. Their reports of free space do not count.
	for _, rse := range rses[2:] {
		root.must(t, http.MethodPut, "/rses/"+rse+"/limits", map[string]any{"name": "MinFreeSpace", "value": 1 << 52}, 200, 201)
		d.put(rse, rse, "1970-01-01T00:00:00")
	}
	require.NoError(t, d.api.SetRSEAttribute(ctx, "CACHE", "greedyDeletion", "true"))
	return d
}

func (d *deleter) path(rse, name string) string { return filepath.Join(d.disks, rse, "s", name) }

func (d *deleter) put(rse, name, tombstone string) {
	d.t.Helper()
	require.NoError(d.t, os.WriteFile(d.path(rse, name), []byte(name), 0o644))
	file := api.NewFile{Scope: "s", Name: name, Bytes: uint64(len(name)), Adler32: fmt.Sprintf("%08x", adler32.Checksum([]byte(name))), Tombstone: tombstone}
	require.NoError(d.t, d.api.AddReplicas(d.t.Context(), rse, []api.NewFile{file}))
}

// runMoverUntil runs the mover of a program until a condition holds. One run may meet an election, and end early.
func (d *deleter) runMoverUntil(program string, done func() bool) {
	d.t.Helper()
	for end := time.Now().Add(patience); ; {
		cmd := exec.CommandContext(d.t.Context(), program, "mover", "--once", "--folder", d.disks, "--url", strings.Join(d.urls, ","), "--user", "site", "--account", "site")
		cmd.Env = environ.Dapple("DAPPLE_PASSWORD="+rootPassword, "XDG_CONFIG_HOME="+d.t.TempDir())
		output, err := cmd.CombinedOutput()
		if done() {
			return
		}
		require.True(d.t, time.Now().Before(end), "%s: %v: %s", program, err, output)
	}
}

// deleteWith has the mover of a program delete the only copy of one file, and evict the second copy of another.
func (d *deleter) deleteWith(program string) {
	d.t.Helper()
	kept, deleted := fmt.Sprint("kept", len(d.kept)), fmt.Sprint("deleted", len(d.deleted))
	d.kept, d.deleted = append(d.kept, kept), append(d.deleted, deleted)
	d.put("MAIN", kept, "")
	d.put("CACHE", kept, "2020-01-01T00:00:00")
	d.put("MAIN", deleted, "1970-01-01T00:00:00")
	d.runMoverUntil(program, func() bool { return !d.has("MAIN", deleted) && !d.has("CACHE", kept) })

	onMain := map[string]bool{}
	require.NoError(d.t, filepath.WalkDir(filepath.Join(d.disks, "MAIN"), func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := os.ReadFile(path)
		onMain[string(content)] = true
		return err
	}))
	for i := range d.kept {
		require.True(d.t, d.has("MAIN", d.kept[i]), d.kept[i])
		require.True(d.t, onMain[d.deleted[i]], "%s is not in the trash", d.deleted[i])
	}
}

func (d *deleter) has(rse, name string) bool {
	content, _ := os.ReadFile(d.path(rse, name))
	return string(content) == name
}

// restoreAll has a mover bring back every file that was deleted at MAIN.
func (d *deleter) restoreAll(program string) {
	d.t.Helper()
	var ids []uint64
	for entry, err := range d.api.ListTrash(d.t.Context(), api.TrashQuery{}) {
		require.NoError(d.t, err)
		if entry.RSE == "MAIN" {
			ids = append(ids, entry.ID)
		}
	}
	require.Len(d.t, ids, len(d.deleted))
	require.NoError(d.t, d.api.RestoreTrash(d.t.Context(), ids))
	for _, name := range d.deleted {
		if !d.has("MAIN", name) {
			d.runMoverUntil(program, func() bool { return d.has("MAIN", name) })
		}
	}
}

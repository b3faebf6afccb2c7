package program

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// A node's default may be fresh or session, so every read of these commands must name its level.
func TestCommandsAskForFreshData(t *testing.T) {
	var named, unnamed atomic.Int64
	_, address := newProxy(t, func(*http.Request) {})
	target, err := url.Parse(address)
	require.NoError(t, err)
	forward := httputil.NewSingleHostReverseProxy(target)
	forward.ModifyResponse = func(r *http.Response) error {
		switch {
		case r.Header.Get("X-Dapple-Consistency") == "", strings.HasPrefix(r.Request.URL.Path, "/auth/"): // a write or a login
		case r.Request.Header.Get("X-Dapple-Consistency") == "":
			unnamed.Add(1)
		case r.Request.Header.Get("X-Dapple-Consistency") == "linearizable":
			named.Add(1)
		}
		return nil
	}
	proxy := httptest.NewServer(forward)
	defer proxy.Close()
	u := newUser(t)
	u.logIn([]string{proxy.URL}, "")
	dir := t.TempDir()
	list := filepath.Join(dir, "list.csv")
	require.NoError(t, os.WriteFile(list, []byte("name,size\nb,10\n"), 0o600))
	for _, line := range []string{"scope add s", "rse add ONE", "replica add ONE s:a 1000", "did add s:set"} {
		u.prints(line)
	}
	for _, line := range []string{
		"did show s:a", "did list s", "replica list s:a s:set", "rse show ONE", "rule list", "dump -", "changes", "cluster backup " + dir,
		"import --scope s --rse ONE --dry-run " + list, "import --scope s --rse ONE " + list,
		"rse add TWO " + t.TempDir(), "rse mark TWO " + t.TempDir(),
		"rse protocol ONE davs://se.example.org:443/data", "rse protocol ONE --delete davs://se.example.org:443/data",
		"rse release ONE --all", "rse delete TWO", "account add-mover mover ONE", "account identity root --delete joe",
		"rule wait s:a", "rule move 0 ONE", "rule delete 0", "did meta s:set lifetime=1d --yes", "did delete s:set",
		"trash restore --all", "trash empty --all --yes", "cluster check-upgrade",
	} {
		before := named.Load()
		code, _, problem := u.run(line)
		require.NotEqual(t, exitUsage, code, "%s: %s", line, problem)
		assert.Zero(t, unnamed.Swap(0), line)
		assert.Greater(t, named.Load(), before, "%s has read nothing", line)
	}
}

func TestChangesRefuseOldData(t *testing.T) {
	u := newUser(t)
	for _, line := range []string{
		"did meta s:a k=v", "rse attribute ONE k=v", "rse limit ONE --delete MinFreeSpace", "rse distance ONE TWO 1", "rse shares Test=1",
		"rse transfers ONE --max 1", "rse protocol ONE --delete davs://se.example.org:443/data", "account quota joe ONE=1TB",
		"account identity joe --delete joe", "cluster setting --reset pause-deletions", "get s:a folder --overwrite",
	} {
		u.fails(exitUsage, "a change must not rest on old data", line+" --consistency local")
	}
	for _, line := range []string{"did delete s:a", "trash empty --all", "verify s:a", "rule delete 0"} {
		u.fails(exitUsage, "unknown flag --consistency", line+" --consistency local")
	}
}

// The survivor has missed a write. It would fall back, as every node of release 0.12.0 does.
func TestLastSurvivorGivesOldDataOnlyOnRequest(t *testing.T) {
	testrun.Slow(t)
	cluster := testcluster.Start(t, 3, func(cfg *node.Config) { cfg.DefaultConsistency = "fresh" })
	u := newUser(t)
	u.logIn(cluster.URLs(), "")
	disk, backups := t.TempDir(), t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(disk, "a"), []byte("content"), 0o600))
	for _, line := range []string{"scope add old", "rse add DISK " + t.TempDir(), "put " + disk + " old:all --rse DISK"} {
		u.prints(line)
	}
	u.prints("scope list --url " + cluster.URLs()[0]) // the node has caught up

	cluster.StopNode(0)
	u.prints("scope add new")
	cluster.StopNode(1)
	cluster.StopNode(2)
	cluster.StartNode(0)

	u.logIn(cluster.URLs(), "")
	u.fails(cli.ExitUnhealthy, "no node says that writes are accepted", "cluster status")
	u.fails(cli.ExitBusy, "add --consistency local", "scope list")
	u.fails(cli.ExitBusy, "add --consistency local", "cluster backup "+backups)
	require.Empty(t, entriesOf(t, backups))

	scopes := u.prints("scope list --consistency local")
	require.Contains(t, scopes, "old")
	require.NotContains(t, scopes, "new")
	for _, line := range []string{"whoami", "ls old", "ls old --count", "did show old:all", "rse show DISK", "rse attribute DISK", "rule list", "dump -", "cluster setting"} {
		u.prints(line + " --consistency local")
	}
	u.prints("cluster backup --consistency local " + backups)
	require.Len(t, entriesOf(t, backups), 1)

	copies := t.TempDir()
	u.prints("get old:all " + copies + " --consistency local")
	require.NotEmpty(t, entriesOf(t, copies))
}

func entriesOf(t *testing.T, folder string) []os.DirEntry {
	t.Helper()
	entries, err := os.ReadDir(folder)
	require.NoError(t, err)
	return entries
}

package node_test

import (
	"bytes"
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/cluster/nodefile"
	"github.com/dapple-catalogue/dapple/cluster/recovery"
	"github.com/dapple-catalogue/dapple/fsm"
	"github.com/dapple-catalogue/dapple/internal/halt"
	"github.com/dapple-catalogue/dapple/internal/pinned"
	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/node/backup"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// TestRecoverOneOfThree makes one of three nodes a cluster of its own. Tokens of the old cluster are
// refused, the old members are kept out when they come back, and join with empty folders.
func TestRecoverOneOfThree(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	c3 := testcluster.Start(t, 3)
	c := &client{t: t, base: c3.URLs()[2]}
	c.login()
	c.must(http.MethodPost, "/accounts/root/scopes/before", nil)
	c.must(http.MethodGet, "/accounts/root/scopes", nil) // the other two are a majority, so only a read waits for this node
	dirs := make([]string, 3)
	for i := range dirs {
		c3.Configure(i, func(cfg *node.Config) { dirs[i] = cfg.DataDir })
	}
	c3.StopNode(2)
	_, err := node.Recover(t.Context(), dirs[2], false)
	require.ErrorIs(t, err, recovery.ErrOthersRun)
	c3.StopNode(0)
	c3.StopNode(1)

	r, err := node.SurveyRemains(t.Context(), dirs[2])
	require.NoError(t, err)
	require.Len(t, r.Others, 2)
	require.Equal(t, "node3", r.Node)
	require.GreaterOrEqual(t, r.Last.Index, r.Committed.Index)
	id, err := node.Recover(t.Context(), dirs[2], false)
	require.NoError(t, err)
	require.NotEqual(t, r.Cluster, id)

	c3.StartNode(2)
	c3.WaitReady()
	require.Equal(t, http.StatusUnauthorized, c.status(http.MethodGet, "/accounts/whoami", nil), "a token of the old cluster")
	c.login()
	require.Equal(t, http.StatusConflict, c.status(http.MethodPost, "/accounts/root/scopes/before", nil), "the scope exists")
	c.must(http.MethodPost, "/accounts/root/scopes/after", nil)

	for _, i := range []int{0, 1} {
		c3.StartNode(i)
	}
	for _, i := range []int{0, 1} {
		select {
		case <-c3.Node(i).Done():
		case <-time.After(2 * time.Minute):
			t.Fatal("an old member does not stop")
		}
		require.ErrorIs(t, c3.Node(i).Err(), halt.ErrReplaced)
		c3.StopNode(i)
		require.NoError(t, os.RemoveAll(dirs[i]))
	}
	for _, i := range []int{0, 1} {
		var made struct{ Token string }
		require.NoError(t, json.Unmarshal([]byte(c.must(http.MethodPost, "/cluster/join-tokens", map[string]any{})), &made))
		c3.Configure(i, func(cfg *node.Config) { cfg.JoinToken = made.Token })
		c3.StartNode(i)
	}
	c3.WaitReady()
	requireSameDigest(t, c, c3.URLs())
}

// TestRestore forms a cluster from a backup. Another node joins it, and the old cluster still runs.
func TestRestore(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	old := testcluster.Start(t, 1)
	c := &client{t: t, base: old.URLs()[0]}
	c.login()
	c.must(http.MethodPost, "/accounts/root/scopes/before", nil)
	response, text := c.do(http.MethodGet, "/cluster/backup", nil, nil)
	require.Equal(t, http.StatusOK, response.StatusCode)
	file := []byte(text)
	summary, err := node.CheckBackup(t.Context(), bytes.NewReader(file), t.TempDir())
	require.NoError(t, err)
	quick, err := node.CheckBackup(t.Context(), bytes.NewReader(file), "")
	require.NoError(t, err)
	require.Equal(t, summary, quick)

	dir := filepath.Join(t.TempDir(), "new")
	file[len(file)/2] ^= 1
	_, err = node.Restorer{}.Restore(t.Context(), bytes.NewReader(file), dir, "node1")
	require.ErrorIs(t, err, backup.ErrDamaged)
	entries, err := os.ReadDir(dir)
	require.NoError(t, err)
	require.Empty(t, entries)
	file[len(file)/2] ^= 1
	restored, err := node.Restorer{}.Restore(t.Context(), bytes.NewReader(file), dir, "node1")
	require.NoError(t, err)
	require.Equal(t, summary, restored.Backup)
	require.NotEqual(t, summary.Header.Cluster, restored.Cluster)
	_, err = node.Restorer{}.Restore(t.Context(), bytes.NewReader(file), dir, "node1")
	require.ErrorIs(t, err, node.ErrFolderNotEmpty)

	fresh := testcluster.Start(t, 2, func(cfg *node.Config) {
		if cfg.NodeID == "node1" {
			cfg.DataDir, cfg.ClusterInsecure = dir, true // the nodes start together, so nobody can make a join token
		}
	})
	at := &client{t: t, base: fresh.URLs()[1], token: c.token}
	require.Equal(t, http.StatusUnauthorized, at.status(http.MethodGet, "/accounts/whoami", nil), "a token of the old cluster")
	at.login()
	require.Equal(t, http.StatusConflict, at.status(http.MethodPost, "/accounts/root/scopes/before", nil), "the scope exists")
	at.must(http.MethodPost, "/accounts/root/scopes/after", nil)
	requireSameDigest(t, at, fresh.URLs())
	c.must(http.MethodPost, "/accounts/root/scopes/after", nil)
}

// TestInterruptedRecovery starts no node from a folder that a recovery has left half done, and the
// next recovery ends the work. Without Raft's log, what the state has is recovered.
func TestInterruptedRecovery(t *testing.T) {
	t.Parallel()
	one := testcluster.Start(t, 1)
	c := &client{t: t, base: one.URLs()[0]}
	c.login()
	c.must(http.MethodPost, "/accounts/root/scopes/before", nil)
	var cfg node.Config
	one.Configure(0, func(own *node.Config) { cfg = *own })
	for _, spoil := range []func(){
		func() {
			identity, err := nodefile.LoadIdentity(cfg.DataDir)
			require.NoError(t, err)
			identity.Unfinished = recovery.Command
			require.NoError(t, nodefile.SaveIdentity(pinned.Unchecked(cfg.DataDir), identity))
		},
		func() { require.NoError(t, os.Remove(filepath.Join(cfg.DataDir, "raft.db"))) },
	} {
		one.StopNode(0)
		spoil()
		_, err := node.Start(t.Context(), cfg)
		require.ErrorIs(t, err, halt.ErrFolderIncomplete)
		_, err = node.Recover(t.Context(), cfg.DataDir, false)
		require.NoError(t, err)
		one.StartNode(0)
		one.WaitReady()
		c.login()
		require.Equal(t, http.StatusConflict, c.status(http.MethodPost, "/accounts/root/scopes/before", nil), "the scope exists")
	}
	_, err := node.Recover(t.Context(), cfg.DataDir, false)
	require.ErrorIs(t, err, halt.ErrInUse)
	_, err = node.Recover(t.Context(), t.TempDir(), false)
	require.ErrorIs(t, err, os.ErrNotExist)
}

// The clients of an earlier release's cluster may be on other hosts, although its settings name no address.
func TestRestoredFolderIsAsOldAsItsBackup(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	for level, isLoopback := range map[uint64]bool{kv.Level19: false, kv.Level20: true} {
		atLevel := func(cfg *node.Config) { cfg.FeatureLevel, cfg.ServeOldLevels = new(level), true }
		c := &client{t: t, base: testcluster.Start(t, 1, atLevel).URLs()[0]}
		c.login()
		file, dir := c.must(http.MethodGet, "/cluster/backup", nil), t.TempDir()

		restored, err := node.Restorer{}.Restore(t.Context(), bytes.NewReader([]byte(file)), dir, "node1")
		require.NoError(t, err)
		require.Equal(t, level, restored.Backup.Header.Features)

		own, err := nodefile.LoadIdentity(dir)
		require.NoError(t, err)
		require.Equal(t, isLoopback, own.LoopbackByDefault, level)
	}
}

// TestUnfinishedRestore starts no node from a folder whose restore was interrupted, and lets the
// next restore have it.
func TestUnfinishedRestore(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	identity, err := nodefile.NewIdentity("node1")
	require.NoError(t, err)
	require.NoError(t, recovery.Begin(pinned.Unchecked(dir), identity, "restore"))
	_, err = node.Start(t.Context(), node.Config{
		NodeID: "node1", DataDir: dir, HTTPAddr: "127.0.0.1:0", ClusterAddr: "127.0.0.1:0", ClusterAdvertise: "127.0.0.1:1",
	})
	require.ErrorContains(t, err, "'dapple cluster restore' did not end here")
	_, err = node.Restorer{}.Restore(t.Context(), bytes.NewReader(nil), dir, "node1")
	require.ErrorIs(t, err, backup.ErrTruncated)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "mine"), nil, 0o600))
	one := testcluster.Start(t, 1)
	c := &client{t: t, base: one.URLs()[0]}
	c.login()
	text := c.must(http.MethodGet, "/cluster/backup", nil)
	_, err = node.Restorer{}.Restore(t.Context(), bytes.NewReader([]byte(text)), dir, "node1")
	require.ErrorIs(t, err, node.ErrFolderNotEmpty)
	require.FileExists(t, filepath.Join(dir, "mine"))
	require.NoError(t, os.Remove(filepath.Join(dir, "mine")))
	require.NoError(t, recovery.Begin(pinned.Unchecked(dir), identity, "restore"))
	running, err := fsm.Open(fsm.Config{Dir: filepath.Join(dir, "state")})
	require.NoError(t, err)
	_, err = node.Restorer{}.Restore(t.Context(), bytes.NewReader([]byte(text)), dir, "node1")
	require.ErrorIs(t, err, halt.ErrInUse, "another restore is at work there")
	require.FileExists(t, filepath.Join(dir, nodefile.IdentityName))
	require.NoError(t, running.Close())
	// A restore that was killed while it made the node file has left this.
	require.NoError(t, os.WriteFile(filepath.Join(dir, nodefile.IdentityName+".new"), []byte("{"), 0o600))
	_, err = node.Restorer{}.Restore(t.Context(), bytes.NewReader([]byte(text)), dir, "node1")
	require.NoError(t, err)
	_, err = node.Restorer{}.Restore(t.Context(), bytes.NewReader([]byte(text)), t.TempDir(), "not/a/name")
	require.ErrorContains(t, err, "node id")
}

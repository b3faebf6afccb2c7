package node_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/internal/storage"
	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/node/backup"
	"github.com/dapple-catalogue/dapple/node/backup/segment"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
)

// moment is a state that the cluster had.
type moment struct {
	Index  uint64
	Digest string
	seen   time.Time
}

// TestRestoreToAnyPoint restores the states that a cluster had after its last backup, over a change of
// the leader. Each has the digest that a live node had at that index, and the last one is the beginning
// of a new cluster.
func TestRestoreToAnyPoint(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	cluster := testcluster.Start(t, 3, func(cfg *node.Config) {
		cfg.Backups = node.BackupSchedule{To: dir, Interval: 20 * time.Second, Keep: 100, Archive: true, ArchiveInterval: 50 * time.Millisecond}
	})
	c := &client{t: t, base: cluster.URLs()[0]}
	c.login()
	require.Eventually(t, func() bool { return len(backupsIn(t, dir)) > 0 }, time.Minute, 10*time.Millisecond)
	c.must(http.MethodPost, "/rses/KEPT", map[string]any{"deterministic": true})
	var moments []moment
	for i := range 4 {
		scope := fmt.Sprintf("scope%d", i)
		c.must(http.MethodPost, "/accounts/root/scopes/"+scope, nil)
		for j := range 20 {
			c.must(http.MethodPost, "/replicas", map[string]any{"rse": "KEPT", "files": []map[string]any{
				{"scope": scope, "name": fmt.Sprint("f", j), "bytes": j, "adler32": "0cc737eb"},
			}})
		}
		var m moment
		require.NoError(t, json.Unmarshal([]byte(c.must(http.MethodGet, "/cluster/digest", nil)), &m))
		m.seen = time.Now()
		moments = append(moments, m)
		if i == 1 {
			c.must(http.MethodPut, "/cluster/leader", map[string]any{})
		}
	}
	place, err := storage.Open(dir, storage.S3{})
	require.NoError(t, err)
	last := moments[len(moments)-1]
	require.Eventually(t, func() bool {
		names, err := place.List(t.Context())
		require.NoError(t, err)
		id := backup.Clusters(names)[0]
		all := segment.Of(id, names)
		require.Len(t, all, len(names)-len(backup.Of(id, names)), "segments of no cluster: %v", names)
		_, end := segment.Chain(all)
		return end >= last.Index
	}, time.Minute, 10*time.Millisecond, "the log is not archived")

	parts := 0
	restore := func(to node.Point) (string, node.Restored) {
		dir := filepath.Join(t.TempDir(), "new")
		r, err := node.Restorer{}.RestoreTo(t.Context(), place, "", to, dir, "node1", func(float64) { parts++ })
		require.NoError(t, err)
		return dir, r
	}
	for _, m := range moments {
		_, r := restore(node.Point{Index: m.Index})
		require.Equal(t, m.Index, r.Index)
		require.Equal(t, m.Digest, r.Digest)
	}
	require.NotZero(t, parts, "the backups had everything")
	_, r := restore(node.Point{Time: moments[1].seen})
	require.GreaterOrEqual(t, r.Index, moments[1].Index)
	require.Less(t, r.Index, moments[2].Index)
	require.False(t, r.Written.After(moments[1].seen))

	fresh, r := restore(node.Point{Time: time.Now()})
	require.GreaterOrEqual(t, r.Index, last.Index)
	one := testcluster.Start(t, 1, func(cfg *node.Config) { cfg.DataDir = fresh })
	at := &client{t: t, base: one.URLs()[0]}
	at.login()
	require.Equal(t, http.StatusConflict, at.status(http.MethodPost, "/accounts/root/scopes/scope3", nil), "the scope exists")
	at.must(http.MethodPost, "/accounts/root/scopes/after", nil)
}

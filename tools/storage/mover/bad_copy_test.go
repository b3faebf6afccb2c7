package mover

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/node"
)

// A keeps a file without a rule, and is declared bad by mistake. Then the only other copy is given up. The trash is off.
func TestIntactBadReplicaOutlivesTheOtherCopy(t *testing.T) {
	var folders [2]string
	s := newSite(t)
	for i, rse := range []string{"A", "B"} {
		folders[i] = s.folder(rse)
		require.NoError(t, s.SetRSEAttribute(t.Context(), rse, "trash_days", "0"))
	}
	file := s.put("A", folders[0], "f", "the only content")
	rule := s.want(file, "B")
	require.EqualValues(t, 1, s.run().Copied)
	refused, err := s.DeclareBadAt(t.Context(), "A", []client.DIDName{file}, "by mistake")
	require.NoError(t, err)
	require.Empty(t, refused)
	s.end(rule)
	require.Eventually(t, func() bool { _, err := s.GetRule(t.Context(), rule); return err != nil }, DefaultStall, searchPause/50)
	s.giveUp("B", file) // the substitute has outlived its rule
	for range 2 {
		s.run()
	}
	require.NoFileExists(t, filepath.Join(folders[1], "data", "f"))
	content, err := os.ReadFile(filepath.Join(folders[0], "data", "f"))
	require.NoError(t, err)
	require.Equal(t, "the only content", string(content))
	replicas, err := client.Collect(s.ListReplicas(t.Context(), client.ReplicaQuery{DIDs: []client.DIDName{file}}))
	require.NoError(t, err)
	require.Contains(t, replicas[0].RSEs, "A")
}

// An object store's ETag looks like an MD5, but need not be one.
func TestWrongMD5CondemnsNoLastCopy(t *testing.T) {
	t.Parallel()
	s := newSite(t, func(cfg *node.Config) { cfg.ExpiryInterval = 20 * time.Millisecond })
	ctx, one, file := t.Context(), s.folder("ONE"), clientName("f")
	store(t, one, "f", genuine, time.Now().Add(-time.Hour))
	require.NoError(t, s.AddReplicas(ctx, "ONE", []client.NewFile{{
		Scope: "data", Name: "f", Bytes: uint64(len(genuine)), Adler32: checksumsOf(genuine).Adler32, MD5: checksumsOf("other").MD5,
	}}))
	require.NoError(t, s.Call(ctx, http.MethodPut, strings.Split("cluster/settings/"+catalogue.SettingLostGrace, "/"), map[string]string{"value": "0s"}, nil))
	s.declareBad("ONE", file)
	require.Eventually(t, func() bool { done := s.run(); return done.Failed+done.Deleted > 0 }, DefaultStall, searchPause/50)
	require.Equal(t, genuine, contentOf(t, one, "f"))
}

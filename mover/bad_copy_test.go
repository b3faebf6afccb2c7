package mover

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

// A keeps a file without a rule, and is declared bad by mistake. Then the rule of the only other copy ends. The trash is off.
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

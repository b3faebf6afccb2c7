package system

import (
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// A killed node has its latest writes only in the journal. Nothing starts on that folder without them.
func TestJournalOfAKilledNode(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1)
	c.start()
	node := c.nodes[0]
	journal := filepath.Join(node.dir, "raft.journal")
	root := login(t, node)
	root.prepare(t, "kept", "KEPT")
	root.must(t, http.MethodPost, "/replicas", registration("KEPT", "kept", "first"), http.StatusCreated)
	node.kill()
	require.FileExists(t, journal)
	killed := node.dir + ".killed"
	require.NoError(t, os.CopyFS(killed, os.DirFS(node.dir)))
	reset := func() {
		node.wipe()
		require.NoError(t, os.CopyFS(node.dir, os.DirFS(killed)))
	}

	require.NotContains(t, mustRun(t, "cluster", "verify", killed), "1970-")
	flip := func(b []byte) []byte { b[100] ^= 1; return b }
	node.requireDamage(t, killed, damage{"raft.journal", flip, exitLogDamaged, "raft.journal"}, "dapple cluster recover --data-dir "+node.dir)

	require.NoError(t, os.Remove(journal))
	node.start()
	code, said := node.ended(t)
	require.Equal(t, exitIncomplete, code, said)
	require.Contains(t, said, "raft.journal is lost")
	require.NotContains(t, mustRun(t, "cluster", "recover", "--data-dir", node.dir, "--yes"), "1970-")
	node.start()
	c.waitReady(node)
	node.terminate()
	require.NoFileExists(t, journal, "after an orderly stop")

	reset()
	node.extra = append(node.extra, "--no-log-journal")
	node.start()
	c.waitReady(node)
	root.must(t, http.MethodPost, "/replicas", registration("KEPT", "kept", "second"), http.StatusCreated)
	require.NoFileExists(t, journal)
	require.Len(t, root.existing(t, "kept", []string{"first", "second"}), 2)
}

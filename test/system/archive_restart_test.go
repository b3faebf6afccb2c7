package system

import (
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// A leader dies while the share is gone. No backup is due, so its successor reports only the archive's outage. When
// somebody creates the folder instead of mounting the share, the successor counts a gap.
func TestNewLeaderWithoutItsShare(t *testing.T) {
	t.Parallel()
	folder := t.TempDir()
	// The test follows one leader, whom a pause on a busy machine must not depose.
	c := newCluster(t, 3, "--backup-to", folder, "--archive", "--archive-interval", "200ms", "--heartbeat-timeout", "3s")
	c.start()
	a := &archiving{cluster: c, folder: folder, root: login(t, c.nodes[0])}
	a.root.prepare(t, "kept", "KEPT")
	c.waitVoters(a.root, 3)
	awaitFile(t, filepath.Join(folder, "*.backup"))
	a.await(a.register(c.nodes[0], 1, 1))
	statusAt := func(p *process) string {
		return string(a.root.at(p).must(t, http.MethodGet, "/cluster/status", nil, 200))
	}
	old := c.leader(a.root, c.nodes...)
	require.Eventually(t, func() bool { return strings.Contains(statusAt(old), "last_backup") }, patience, 50*time.Millisecond)
	rest := slices.DeleteFunc(slices.Clone(c.nodes), func(p *process) bool { return p == old })
	for _, p := range rest { // a follower learns of the backup and the archive's end when it polls the leader
		const polls = `dapple_transport_calls_total{method="poll",outcome="answered"}`
		require.Eventually(t, func() bool { // the first poll creates the counter
			return strings.Contains(string(a.root.at(p).must(t, http.MethodGet, "/metrics", nil, 200)), polls)
		}, patience, 50*time.Millisecond)
		before := p.metric(polls)
		require.Eventually(t, func() bool { return p.metric(polls) >= before+4 }, patience, 50*time.Millisecond)
	}
	require.NoError(t, os.Rename(folder, filepath.Join(t.TempDir(), "away")))
	old.kill()

	leader := c.leader(a.root, rest...)
	require.Eventually(t, func() bool {
		log, err := os.ReadFile(leader.dir + ".log")
		require.NoError(t, err)
		status := statusAt(leader)
		require.NotContains(t, status, "backup_failed")
		return strings.Contains(status, "archive_behind") && strings.Contains(string(log), "none is due yet")
	}, patience, 50*time.Millisecond)
	require.Zero(t, leader.metric("dapple_archive_gaps_total"))

	require.NoError(t, os.Mkdir(folder, 0o700))
	require.Eventually(t, func() bool { return leader.metric("dapple_archive_gaps_total") == 1 }, patience, 50*time.Millisecond)
}

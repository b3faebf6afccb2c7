package system

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// archiving is a cluster of three nodes with an archive, and with a log that is truncated all the time.
type archiving struct {
	*cluster
	root           *client
	folder, backup string   // the archive's folder, and its first backup
	names          []string // of the acknowledged files
}

func newArchiving(t *testing.T, interval string, flags ...string) *archiving {
	t.Helper()
	a := &archiving{folder: filepath.Join(t.TempDir(), "backups")}
	a.cluster = newCluster(t, 3, append(flags, "--backup-to", a.folder, "--backup-interval", "100s", "--archive", "--archive-interval", interval,
		"--log-bytes", "1", "--snapshot-interval", "200ms")...)
	a.start()
	a.root = login(t, a.nodes[0])
	a.root.prepare(t, "kept", "KEPT")
	require.NoError(t, os.Mkdir(a.folder, 0o700)) // only now, so that no write falls between the backup and the archive's start
	a.backup = awaitFile(t, filepath.Join(a.folder, "*.backup"))
	return a
}

// register registers files at a node, and returns an index that covers them.
func (a *archiving) register(p *process, requests, files int) (index uint64) {
	a.t.Helper()
	root := a.root.at(p)
	for range requests {
		for range files {
			a.names = append(a.names, fmt.Sprintf("%x", sha256.Sum256(fmt.Append(nil, len(a.names)))))
		}
		root.must(a.t, http.MethodPost, "/replicas", registration("KEPT", "kept", a.names[len(a.names)-files:]...), http.StatusCreated)
	}
	require.Equal(a.t, len(a.names), root.filesUsed(a.t, "KEPT"))
	return uint64(p.metric("dapple_fsm_applied_index"))
}

// reaches reports whether a file of the archive ends at an index or later.
func (a *archiving) reaches(index uint64) bool {
	files, _ := os.ReadDir(a.folder)
	return slices.ContainsFunc(files, func(file os.DirEntry) bool {
		var id, first, last uint64
		_, err := fmt.Sscanf(file.Name(), "dapple-%x-%d-%d.log", &id, &first, &last)
		return err == nil && last >= index
	})
}

func (a *archiving) await(index uint64) {
	a.t.Helper()
	require.Eventually(a.t, func() bool { return a.reaches(index) }, patience, 50*time.Millisecond, "index %d is not archived", index)
}

// requireRestore kills all nodes, and requires that the first backup and the archive have every file.
func (a *archiving) requireRestore() {
	a.t.Helper()
	for _, p := range a.nodes {
		require.Zero(a.t, p.metric("dapple_archive_gaps_total"), p.name)
	}
	for _, p := range a.nodes {
		p.kill()
	}
	restored := newCluster(a.t, 1)
	p := restored.nodes[0]
	dapple(a.t, "cluster", "restore", a.backup, "--to-time", time.Now().Format(time.RFC3339Nano), "--data-dir", p.dir, "--node-id", p.name)
	restored.start()
	require.Equal(a.t, len(a.names), len(login(a.t, p).existing(a.t, "kept", a.names)))
}

// No leader lives as long as the interval.
func TestArchiveSurvivesACrashLoop(t *testing.T) {
	t.Parallel()
	a := newArchiving(t, "20s")
	for range 3 {
		leader := a.leader(a.root, a.nodes...)
		index := a.register(leader, 40, 1)
		for kills := 0; !a.reaches(index); kills++ {
			require.Less(t, kills, 15, "the archive stands still")
			leader = a.leader(a.root, a.nodes...)
			leader.kill()
			time.Sleep(2 * time.Second) // as a service manager does
			leader.start()
			a.waitReady(a.nodes...)
		}
	}
	a.requireRestore()
}

// The preferred leader gets a snapshot in place of entries that are not archived yet.
func TestArchiveSurvivesARejoinedPreferredLeader(t *testing.T) {
	t.Parallel()
	onlyLong(t)
	a := newArchiving(t, "1h", "--preferred-leaders", "n1")
	preferred, others := a.nodes[0], a.nodes[1:]
	a.register(preferred, 40, 1)
	preferred.terminate()
	preferred.wipe()
	for _, p := range others {
		for end := time.Now().Add(patience); p.metric("dapple_raft_first_index") <= 1; a.register(p, 20, 1) {
			require.True(t, time.Now().Before(end), "the log of %s is not truncated", p.name)
		}
	}
	index := a.register(others[0], 200, 1)
	preferred.start()
	a.waitReady(preferred)
	preferred.awaitSnapshot()
	a.leader(a.root, preferred)
	a.await(index)
	a.requireRestore()
}

// During the outage, every node also crashes once, so the last leader has held its log as a follower and over a restart.
func TestArchiveSurvivesAnImportDuringAnOutage(t *testing.T) {
	t.Parallel()
	a := newArchiving(t, "200ms")
	a.await(a.register(a.nodes[0], 1, 1))
	require.NoError(t, os.Rename(a.folder, a.folder+".away"))
	var index uint64
	for _, p := range a.nodes {
		a.register(p, 50, 1)
		p.kill()
		p.start()
		a.waitReady(a.nodes...)
		index = a.register(p, 30, 100)
	}
	require.NoError(t, os.Rename(a.folder+".away", a.folder))
	a.await(index)
	for _, p := range a.nodes {
		for end := time.Now().Add(patience); p.metric("dapple_raft_first_index") < float64(index); a.await(a.register(p, 20, 1)) {
			require.True(t, time.Now().Before(end), "%s still holds archived entries", p.name)
		}
	}
	a.requireRestore()
}

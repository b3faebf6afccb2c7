package system

import (
	"crypto/rand"
	"fmt"
	"net/http"
	"os"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cluster/raftlog"
	"github.com/dapple-catalogue/dapple/internal/pinned"
)

// lostHistory is a stopped cluster in which only the keeper has 600 acknowledged writes. Another voter had them too,
// but its folder is an older copy.
type lostHistory struct {
	*cluster
	root      *client
	keeper    *process
	others    []*process
	term      uint64 // of the lost writes
	truncated bool
	kept      []string // the files that the others have registered since
}

// withRaftLog opens the Raft log of a stopped node.
func (p *process) withRaftLog(use func(*raftlog.Store) error) {
	p.t.Helper()
	store, err := raftlog.Open(pinned.Unchecked(p.dir), prometheus.ObserverFunc(func(float64) {}))
	require.NoError(p.t, err)
	require.NoError(p.t, use(store))
	require.NoError(p.t, store.Close())
}

// setTerm raises the term of a stopped node, as failed elections do.
func (p *process) setTerm(term uint64) {
	p.withRaftLog(func(s *raftlog.Store) error { return s.SetUint64([]byte("CurrentTerm"), term) })
}

func (p *process) lastIndex() (last uint64) {
	p.withRaftLog(func(s *raftlog.Store) (err error) {
		last, err = s.LastIndex()
		return err
	})
	return last
}

func (p *process) saveFolder() { require.NoError(p.t, os.CopyFS(p.dir+".saved", os.DirFS(p.dir))) }

func (p *process) restoreFolder() {
	p.wipe()
	require.NoError(p.t, os.CopyFS(p.dir, os.DirFS(p.dir+".saved")))
}

func loseHistory(t *testing.T, truncated bool) *lostHistory {
	t.Helper()
	var flags []string
	if truncated {
		flags = []string{"--snapshot-interval", "100ms", "--log-bytes", "1"}
	}
	c := newCluster(t, 3, flags...)
	c.start()
	h := &lostHistory{cluster: c, root: login(t, c.nodes[0]), keeper: c.nodes[0], others: c.nodes[1:], truncated: truncated}
	h.root.prepare(t, "fork", "FORK")
	c.waitVoters(h.root, 3)
	c.waitReady(c.nodes...)
	for _, p := range c.nodes {
		p.terminate()
		if p != h.keeper {
			p.saveFolder()
		}
	}
	h.keeper.setTerm(100) // far above the terms that the others reach by themselves
	both := []*process{h.keeper, h.others[0]}
	h.startAndWait(both...)
	h.write(h.keeper, "lost", 0, 600)
	h.term = uint64(h.keeper.metric("dapple_raft_term"))
	h.others[0].kill()
	h.keeper.terminate()
	h.keeper.saveFolder()
	return h
}

func (h *lostHistory) startAndWait(nodes ...*process) {
	for _, p := range nodes {
		p.start()
	}
	h.waitReady(nodes...)
}

// largeRegistration fills at least 2 KB of the log, also if it is compressed. A truncation keeps up to 32 KiB more than
// --log-bytes asks for, which would be over 200 small entries.
func largeRegistration(name string) map[string]any {
	padding := make([]byte, 2048)
	_, _ = rand.Read(padding) // it never fails
	return map[string]any{"rse": "FORK", "files": []map[string]any{{
		"scope": "fork", "name": name, "bytes": 10, "adler32": "0cc737eb", "meta": map[string]any{"padding": padding},
	}}}
}

// register repeats a registration after a failure of the cluster. Only two voters run, so a pause of either causes one.
func (h *lostHistory) register(root *client, name string) {
	body := largeRegistration(name)
	for end := time.Now().Add(patience); ; time.Sleep(20 * time.Millisecond) {
		status, answer, err := root.once(name).do(h.t.Context(), http.MethodPost, "/replicas", body)
		require.NoError(h.t, err)
		if status < http.StatusInternalServerError || time.Now().After(end) {
			require.Equal(h.t, http.StatusCreated, status, "%s", answer)
			return
		}
	}
}

// write registers files in one log entry each. If logs are truncated, it waits until the node's log lacks the first 100.
func (h *lostHistory) write(at *process, prefix string, from, to int) (names []string) {
	began, root := at.metric("dapple_raft_commit_index"), h.root.at(at)
	for i := from; i < to; i++ {
		names = append(names, fmt.Sprint(prefix, i))
		h.register(root, names[i-from])
	}
	if h.truncated {
		require.Eventually(h.t, func() bool { return at.metric("dapple_raft_first_index") > began+100 }, patience, 20*time.Millisecond)
	}
	return names
}

// continueWithoutKeeper starts the others from their older folders, in the term of the lost writes or in an earlier one.
func (h *lostHistory) continueWithoutKeeper(equalTerm bool) {
	for again := true; again; again = equalTerm && uint64(h.others[0].metric("dapple_raft_term")) != h.term { // an election may fail
		for _, p := range h.others {
			p.kill()
			p.restoreFolder()
			if equalTerm {
				p.setTerm(h.term - 1)
			}
		}
		h.startAndWait(h.others...)
	}
	h.kept = nil
}

// requireOnlyKeeperStops waits for the keeper's exit, and checks that the others still have all their writes.
func (h *lostHistory) requireOnlyKeeperStops() {
	t := h.t
	select {
	case <-h.keeper.exited:
	case <-time.After(patience):
		t.Fatal("the node with the lost writes keeps running")
	}
	require.Equal(t, 16, h.keeper.exitCode())
	h.waitReady(h.others...)
	for _, p := range h.others {
		require.Len(t, h.root.at(p).existing(t, "fork", h.kept), len(h.kept))
		require.Empty(t, h.root.at(p).existing(t, "fork", []string{"lost599"}))
	}
}

// After a voter was started from an older folder, the node that knew more stops when it returns. It neither serves
// its own history, nor replaces the cluster's.
func TestNodeWithAnotherHistoryStops(t *testing.T) {
	t.Parallel()
	for name, truncated := range map[string]bool{"truncated logs": true, "whole logs": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := loseHistory(t, truncated)
			last := h.keeper.lastIndex()
			for _, equalTerm := range []bool{true, false} {
				h.continueWithoutKeeper(equalTerm)
				for _, writes := range []int{300, 900} {
					t.Logf("equal term: %t, new writes: %d", equalTerm, writes)
					h.kept = append(h.kept, h.write(h.others[0], "kept", len(h.kept), writes)...)
					h.keeper.restoreFolder()
					h.keeper.start()
					h.requireOnlyKeeperStops()
					require.Equal(t, last, h.keeper.lastIndex())
				}
			}
		})
	}
}

// The node that knew more already runs Raft when it first meets the others, and has the best log for an election.
func TestRunningNodeWithAnotherHistoryStops(t *testing.T) {
	t.Parallel()
	h := loseHistory(t, true)
	h.continueWithoutKeeper(false)
	h.kept = h.write(h.others[0], "kept", 0, 300)
	for _, p := range h.others {
		p.terminate()
	}
	h.keeper.start()
	require.Eventually(t, func() bool {
		_, _, err := h.root.at(h.keeper).do(t.Context(), http.MethodGet, "/healthz", nil)
		return err == nil && h.keeper.metric("dapple_raft_term") > 0
	}, patience, 20*time.Millisecond, "Raft does not start")
	for _, p := range h.others {
		p.start()
	}
	h.requireOnlyKeeperStops()
}

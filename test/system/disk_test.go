package system

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// small gives a process a file system of its own of so many MiB.
func (p *process) small(mib int) {
	p.t.Helper()
	if os.Geteuid() != 0 {
		p.t.Skip("SKIPPED, needs root: a small file system must be mounted")
	}
	require.NoError(p.t, os.MkdirAll(p.dir, 0o700))
	out, err := exec.Command("mount", "-t", "tmpfs", "-o", fmt.Sprintf("size=%dm,mode=0700", mib), "tmpfs", p.dir).CombinedOutput()
	if err != nil {
		p.t.Skipf("SKIPPED, a small file system cannot be mounted: %v: %s", err, out)
	}
	p.t.Cleanup(func() {
		p.kill()
		out, err := exec.Command("umount", p.dir).CombinedOutput()
		require.NoError(p.t, err, string(out))
	})
}

// Before the disk is full, nodes refuse writes with 507 and still serve reads and deletes. Writes
// resume once there is room.
func TestDiskNearlyFull(t *testing.T) {
	t.Parallel()
	const mib = 1 << 20
	c := newCluster(t, 1, "--min-free-disk", fmt.Sprint(96*mib))
	p := c.nodes[0]
	p.small(256)
	c.start()
	root := login(t, p)
	root.must(t, http.MethodPost, "/accounts/root/scopes/full", nil, http.StatusCreated)
	root.must(t, http.MethodPost, "/rses/FULL", map[string]any{"deterministic": true}, http.StatusCreated)
	root.must(t, http.MethodPost, "/replicas", registration("FULL", "full", "kept", "deleted"), http.StatusCreated)

	free := int(p.metric("dapple_cluster_disk_free_bytes"))
	require.EqualValues(t, 96*mib, p.metric("dapple_cluster_disk_min_free_bytes"))
	ballast := filepath.Join(p.dir, "ballast")
	require.NoError(t, os.WriteFile(ballast, bytes.Repeat([]byte("x"), free-100*mib), 0o600))
	status, answer := http.StatusCreated, []byte(nil)
	for end := time.Now().Add(patience); status == http.StatusCreated; {
		require.True(t, time.Now().Before(end), "writes are never refused")
		names := make([]string, 500)
		for j := range names {
			names[j] = rand.Text() + rand.Text() // the node would compress regular names to almost nothing
		}
		var err error
		status, answer, err = root.do(t.Context(), http.MethodPost, "/replicas", registration("FULL", "full", names...))
		require.NoError(t, err)
	}
	require.Equal(t, http.StatusInsufficientStorage, status, string(answer))
	var refused struct{ ExceptionClass, ExceptionMessage string }
	require.NoError(t, json.Unmarshal(answer, &refused))
	require.Equal(t, "ResourceTemporaryUnavailable", refused.ExceptionClass)
	require.Contains(t, refused.ExceptionMessage, "the disk of n1 is nearly full")

	require.True(t, p.ready())
	require.EqualValues(t, 1, p.metric(`dapple_cluster_alarms{reason="disk_low"}`))
	root.must(t, http.MethodGet, "/replicas/full/kept", nil, http.StatusOK)
	root.must(t, http.MethodDelete, "/replicas", map[string]any{
		"rse": "FULL", "files": []any{map[string]any{"scope": "full", "name": "deleted"}},
	}, http.StatusOK)
	login(t, p)

	require.NoError(t, os.Remove(ballast))
	require.Eventually(t, func() bool {
		status, _, err := root.do(t.Context(), http.MethodPost, "/replicas", registration("FULL", "full", "after"))
		return err == nil && status == http.StatusCreated
	}, patience, 50*time.Millisecond, "writes are refused although there is room")
	log, err := os.ReadFile(p.dir + ".log")
	require.NoError(t, err)
	require.NotContains(t, string(log), "no space left")
}

// fillDisk writes to the file system of a process until it is full, and returns what makes room again.
func (p *process) fillDisk() (free func()) {
	p.t.Helper()
	name := filepath.Join(p.dir, "ballast")
	ballast, err := os.Create(name)
	require.NoError(p.t, err)
	defer ballast.Close()
	for block := make([]byte, 1<<20); err == nil; {
		_, err = ballast.Write(block)
	}
	require.ErrorIs(p.t, err, syscall.ENOSPC)
	return func() { require.NoError(p.t, os.Remove(name)) }
}

// waitWriting waits until writes are accepted and so many voters can write, as a node says.
func waitWriting(t *testing.T, root *client, want int) {
	t.Helper()
	require.Eventually(t, func() bool {
		var s struct {
			Writes struct{ Accepted bool }
			Voters struct{ Writing int }
		}
		code, answer, err := root.do(t.Context(), http.MethodGet, "/cluster/status", nil)
		return err == nil && code == http.StatusOK && json.Unmarshal(answer, &s) == nil && s.Writes.Accepted && s.Voters.Writing == want
	}, patience, 50*time.Millisecond, "not %d voters can write", want)
}

// revive starts the nodes that have stopped, by themselves or not.
func (c *cluster) revive() {
	c.t.Helper()
	for _, p := range c.nodes {
		select {
		case <-p.exited:
			p.exited = nil
		default:
		}
		if p.exited == nil {
			p.start()
		}
	}
}

// writeOn registers one file after another, at each node in turn and again until it is accepted. stop returns how long
// a write took at most, from the first attempt until it was accepted.
func writeOn(t *testing.T, root *client, nodes []*process) (stop func() (longest time.Duration)) {
	ctx, cancel := context.WithCancel(context.Background())
	var writer sync.WaitGroup
	var longest time.Duration
	done := 0
	writer.Go(func() {
		begun, refused := time.Now(), false
		for i := 0; ctx.Err() == nil; i++ {
			name := fmt.Sprintf("written-%d", done)
			code, answer, err := root.at(nodes[i%len(nodes)]).once(name).do(context.WithoutCancel(ctx), http.MethodPost, "/replicas", registration("FULL", "full", name))
			longest = max(longest, time.Since(begun))
			switch {
			case err == nil && code == http.StatusCreated:
				done++
				begun, refused = time.Now(), false
				continue
			case err == nil && (code == http.StatusInsufficientStorage || code == http.StatusServiceUnavailable):
				if !refused {
					t.Logf("refused: %s", answer)
				}
				refused = true
			case err == nil && code != http.StatusGatewayTimeout:
				t.Errorf("a write failed: %d %s", code, answer)
				return
			}
			time.Sleep(20 * time.Millisecond) // as a client does that was refused
		}
	})
	stop = func() time.Duration {
		cancel()
		writer.Wait()
		t.Logf("%d writes, accepted after %s at most", done, longest.Round(time.Millisecond))
		return longest
	}
	t.Cleanup(func() { stop() })
	return stop
}

// fullCluster starts nodes with small disks and a watermark in MiB, where the tests can write. The nodes have a reserve
// if three times the watermark is free.
func fullCluster(t *testing.T, n, minFree int) (*cluster, *client) {
	t.Helper()
	c := newCluster(t, n, "--min-free-disk", fmt.Sprint(minFree<<20))
	for _, p := range c.nodes {
		p.small(192)
	}
	c.start()
	root := login(t, c.nodes[0])
	root.prepare(t, "full", "FULL")
	waitWriting(t, root, n)
	return c, root
}

// A voter whose disk is full does not count: no change is accepted that needs it, and it does not lead.
func TestVoterWithAFullDiskDoesNotCount(t *testing.T) {
	t.Parallel()
	onlyLong(t)
	c, root := fullCluster(t, 3, 64)
	leader := c.leader(root, c.nodes...)
	others := slices.DeleteFunc(slices.Clone(c.nodes), func(p *process) bool { return p == leader })
	full, good := others[0], others[1]
	stop := writeOn(t, root, []*process{leader, good})
	free := full.fillDisk()
	root = root.at(good)
	waitWriting(t, root, 2)
	for method, body := range map[string]map[string]any{http.MethodPut: {"role": "learner", "force": true}, http.MethodDelete: {"force": true}} {
		answer := root.must(t, method, "/cluster/members/"+good.name, body, 409)
		require.Regexp(t, "3 voters, 2 .* leaves 2 voters of which 1 .* 2 are needed .*"+full.name, string(answer))
	}
	for range 3 { // without a name, it is never the full one
		require.Eventually(t, func() bool {
			code, _, err := root.do(t.Context(), http.MethodPut, "/cluster/leader", map[string]any{})
			return err == nil && code == http.StatusOK
		}, patience, 100*time.Millisecond, "no other leads")
		c.leader(root, leader, good)
	}
	c.leader(root, leader, good).terminate()
	next := c.leader(root, c.nodes...)
	require.NotEqual(t, full.name, next.name)
	free()
	c.revive()
	waitWriting(t, root.at(next), 3)
	stop()
}

// The disk of a follower is full, then that of the leader too, then both have room again: the leadership goes where
// there is room, and no write is refused for long.
func TestFullDisksOfFollowerAndLeader(t *testing.T) {
	t.Parallel()
	onlyLong(t)
	c, root := fullCluster(t, 5, 64)
	leader := c.leader(root, c.nodes...)
	others := slices.DeleteFunc(slices.Clone(c.nodes), func(p *process) bool { return p == leader })
	follower, good := others[0], others[1:]
	stop := writeOn(t, root, c.nodes)
	root = root.at(good[0])
	freeFollower := follower.fillDisk()
	waitWriting(t, root, 4)
	freeLeader := leader.fillDisk()
	waitWriting(t, root, 3)
	c.leader(root, good...)
	for _, p := range good {
		answer := root.must(t, http.MethodDelete, "/cluster/members/"+p.name, map[string]any{"force": true}, 409)
		require.Regexp(t, "removing "+p.name+" leaves 4 voters of which 2 .* 3 are needed", string(answer))
	}
	freeLeader()
	freeFollower()
	c.revive()
	waitWriting(t, root, 5)
	require.Less(t, stop(), 5*time.Second)
}

// The disks of two of three nodes are full, one after the other, then both have room again: the nodes use their reserves
// until then, and no write is refused for long.
func TestReservesOfFullDisks(t *testing.T) {
	t.Parallel()
	c, root := fullCluster(t, 3, 32)
	leader := c.leader(root, c.nodes...)
	follower := c.nodes[0]
	if follower == leader {
		follower = c.nodes[1]
	}
	stop := writeOn(t, root, c.nodes)
	freeFollower := follower.fillDisk()
	waitReserves(t, root, 1)
	freeLeader := leader.fillDisk()
	waitReserves(t, root, 2)
	waitWriting(t, root, 3)
	freeLeader()
	freeFollower()
	waitReserves(t, root, 0)
	waitWriting(t, root, 3)
	require.Less(t, stop(), 5*time.Second)
}

// waitReserves waits until so many nodes use their reserves, as the alarms say.
func waitReserves(t *testing.T, root *client, want int) {
	t.Helper()
	require.Eventually(t, func() bool {
		code, answer, err := root.do(t.Context(), http.MethodGet, "/cluster/status", nil)
		return err == nil && code == http.StatusOK && bytes.Count(answer, []byte("uses its reserve")) == want
	}, patience, 50*time.Millisecond, "not %d nodes use their reserves", want)
}

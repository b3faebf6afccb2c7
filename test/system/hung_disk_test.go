package system

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testdisk"
)

// mountDisk gives a process a file system of its own.
func (p *process) mountDisk() *testdisk.Disk {
	p.t.Helper()
	if os.Geteuid() != 0 {
		p.t.Skip("SKIPPED, needs root: a file system must be mounted")
	}
	disk, err := testdisk.Mount(p.dir)
	if err != nil {
		p.t.Skipf("SKIPPED, a file system cannot be mounted: %v", err)
	}
	p.t.Cleanup(func() {
		p.kill()
		require.NoError(p.t, disk.Close())
	})
	return disk
}

// freezable gives a process a file system of its own, which freeze makes hang: every write and sync waits until thaw.
func (p *process) freezable() (freeze, thaw func()) {
	p.t.Helper()
	disk := p.mountDisk()
	freeze, thaw = func() { require.NoError(p.t, disk.Freeze()) }, func() { require.NoError(p.t, disk.Thaw()) }
	p.t.Cleanup(thaw) // or the process could not even be killed
	return freeze, thaw
}

// A leader whose disk hangs gives way to another node within seconds. It ends when the disk hangs for longer, and comes back
// once it is started again.
func TestHungDisk(t *testing.T) {
	onlyLong(t)
	t.Parallel()
	c := newCluster(t, 3)
	hung := c.nodes[0]
	freeze, thaw := hung.freezable()
	c.start()
	root := login(t, c.nodes[1])
	c.waitVoters(root, 3)
	writes := startLoad(t, root, c.nodes[1:])
	c.lead(root, hung)
	writes.waitWrites(100)
	hasEnded := func() bool {
		log, err := os.ReadFile(hung.dir + ".log")
		require.NoError(t, err)
		return strings.Contains(string(log), "a write of the log has been stuck")
	}

	c.leader(root, hung)
	freeze()
	t.Logf("writes resumed after %s", writes.waitResumed(time.Now()))
	require.False(t, hasEnded(), "it gave way only by its end")
	c.leader(root, c.nodes[1:]...)
	require.Eventually(t, hasEnded, patience, 100*time.Millisecond)
	thaw()
	require.NotZero(t, hung.waitExit())

	hung.start()
	c.waitReady(hung)
	writes.stop()
	writes.verify(root)
	c.requireEqualDigests(root)
}

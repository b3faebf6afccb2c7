package cluster

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// Disks that become slow under a working leader must not prevent the election of the next one.
func TestElectionOnSlowDisks(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	f := newFleet(t, "a", "b", "c")
	var slow atomic.Bool
	f.tweak = func(c *Config) {
		c.RPCTimeout = 0
		c.BeforeSync = func() {
			if slow.Load() {
				time.Sleep(300 * time.Millisecond)
			}
		}
	}
	f.startAll()
	f.voters(3)
	old, others := f.leader(), f.followers()
	slow.Store(true)
	f.net.Isolate(old)
	eventually(t, func() bool {
		return f.nodes[others[0]].core.Leadership.Get().Ready || f.nodes[others[1]].core.Leadership.Get().Ready
	}, "a new leader")
	slow.Store(false)
	f.net.Rejoin(old)
}

// The state machine of these tests loses everything at a stop, as a real one may at a power cut.
func TestStartAppliesTheCommittedLog(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "a", "b", "c")
	f.startAll()
	f.voters(3)
	for range 20 {
		f.add("a", "files")
	}
	f.counted("b", "files", 20)
	for _, name := range []string{"b", "a", "c"} {
		f.stop(name)
	}
	alone := f.start("b")
	require.Equal(t, 20, alone.machine.counter("files"), "without a majority")

	f.start("a")
	f.ready("b")
	f.add("b", "files")
	f.counted("b", "files", 21)
}

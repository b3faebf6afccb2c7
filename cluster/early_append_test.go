package cluster

import (
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// Followers write a new entry while the leader still writes it. No node applies it before the leader has it on
// its disk, even if a majority has.
func TestAllDisksWriteAtOnce(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	f := newFleet(t, "a", "b", "c")
	disks := map[string]*slowDisk{"a": {}, "b": {}, "c": {}}
	f.tweak = func(c *Config) {
		patientElections(c)
		c.SilentAfter, c.StallLimit, c.RefuseAppend = patience, patience, disks[c.NodeID].write
	}
	f.startAll()
	f.voters(3)
	leader, followers := f.leader(), f.followers()
	f.add(leader, "x")
	for _, name := range followers {
		f.counted(name, "x", 1) // its pipeline is open
	}
	before := f.nodes[leader].core.Raft().LastIndex()
	goOn := sync.OnceFunc(disks[leader].hang())
	defer goOn()
	done := make(chan error, 1)
	go func() {
		_, err := proposeFor(f.nodes[leader], patience, "x")
		done <- err
	}()
	for _, name := range followers {
		eventually(t, func() bool { return f.nodes[name].core.Raft().LastIndex() > before }, "%s waits for the leader's disk", name)
		require.Equal(t, 1, f.nodes[name].machine.counter("x"))
	}
	require.Equal(t, 1, f.nodes[leader].machine.counter("x"))
	goOn()
	require.NoError(t, <-done)
	for _, name := range f.names {
		f.counted(name, "x", 2)
	}
}

// A leader that has no space for an entry which its followers have steps down. The command takes effect once.
func TestEntryThatOnlyFollowersWrote(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	f := newFleet(t, "a", "b", "c")
	disks := map[string]*fullDisk{"a": {}, "b": {}, "c": {}}
	f.tweak = func(c *Config) {
		patientElections(c)
		c.RefuseAppend = disks[c.NodeID].check
	}
	f.startAll()
	f.voters(3)
	leader, followers := f.leader(), f.followers()
	f.add(leader, "x")
	f.counted(followers[0], "x", 1)
	before := f.nodes[followers[0]].core.Raft().LastIndex()
	held := disks[leader].hold()
	done := make(chan error, 1)
	go func() {
		_, err := proposeFor(f.nodes[leader], patience, "once")
		done <- err
	}()
	refuse := receive(t, held, "the leader does not write")
	eventually(t, func() bool { return f.nodes[followers[0]].core.Raft().LastIndex() > before }, "the follower waits for the leader's disk")
	refuse(errFull)
	require.NoError(t, <-done)
	for _, name := range f.names {
		f.counted(name, "once", 1)
		f.add(name, "after")
		require.Equal(t, 1, f.nodes[name].machine.counter("once"))
	}
}

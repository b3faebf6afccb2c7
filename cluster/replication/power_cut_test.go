package replication

import (
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"
)

// simDisk has the log, term and vote of a node. A write takes a random time, and a power cut loses it if it is
// not over.
type simDisk struct {
	*raft.InmemStore // as Raft reads it
	rng              *rand.Rand
	writing          func([]*raft.Log) // nil writes before Raft sends
	// hasty, if set, tells whether a write counts before it is on disk.
	hasty func() bool

	mu     sync.Mutex
	synced map[uint64]*raft.Log
}

func (d *simDisk) StoreLog(l *raft.Log) error { return d.StoreLogs([]*raft.Log{l}) }

func (d *simDisk) StoreLogs(logs []*raft.Log) error {
	if d.writing != nil {
		d.writing(logs)
	}
	takes := time.Duration(d.rng.IntN(3000)) * time.Microsecond
	if d.hasty != nil && d.hasty() {
		time.AfterFunc(3*time.Millisecond, func() { d.sync(logs) })
	} else {
		time.Sleep(takes)
		d.sync(logs)
	}
	return d.InmemStore.StoreLogs(logs)
}

func (d *simDisk) sync(logs []*raft.Log) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, l := range logs {
		d.synced[l.Index] = l
	}
}

func (d *simDisk) DeleteRange(low, high uint64) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	for i := low; i <= high; i++ {
		delete(d.synced, i)
	}
	return d.InmemStore.DeleteRange(low, high)
}

// left returns what a power cut leaves.
func (d *simDisk) left(t *testing.T) *simDisk {
	d.mu.Lock()
	defer d.mu.Unlock()
	after := &simDisk{InmemStore: raft.NewInmemStore(), rng: d.rng, synced: map[uint64]*raft.Log{}}
	for i := uint64(1); d.synced[i] != nil; i++ {
		after.synced[i] = d.synced[i]
		require.NoError(t, after.InmemStore.StoreLog(d.synced[i]))
	}
	for _, key := range []string{"CurrentTerm", "LastVoteTerm"} {
		if n, err := d.GetUint64([]byte(key)); err == nil {
			require.NoError(t, after.SetUint64([]byte(key), n))
		}
	}
	if who, err := d.Get([]byte("LastVoteCand")); err == nil {
		require.NoError(t, after.Set([]byte("LastVoteCand"), who))
	}
	return after
}

// simNetwork is the transport of a simulated node.
type simNetwork struct {
	*raft.InmemTransport
	requests *requests
	early    *earlyAppends
}

func (n simNetwork) Consumer() <-chan raft.RPC { return n.requests.toRaft }

func (n simNetwork) AppendEntriesPipeline(id raft.ServerID, a raft.ServerAddress) (raft.AppendPipeline, error) {
	inner, err := n.InmemTransport.AppendEntriesPipeline(id, a)
	if err != nil {
		return nil, err
	}
	return n.early.wrapPipeline(inner), nil
}

// simNode is a node whose clock, network and disk are simulated. It keeps what it has applied in memory.
type simNode struct {
	name    string
	raft    *raft.Raft
	network simNetwork
	disk    *simDisk

	mu      sync.Mutex
	applied []string
}

// Apply implements raft.FSM.
func (n *simNode) Apply(l *raft.Log) any {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.applied = append(n.applied, string(l.Data))
	return nil
}

// Snapshot implements raft.FSM.
func (n *simNode) Snapshot() (raft.FSMSnapshot, error) { return nil, errors.New("no snapshots here") }

// Restore implements raft.FSM.
func (n *simNode) Restore(io.ReadCloser) error { return errors.New("no snapshots here") }

func (n *simNode) has() []string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.Clone(n.applied)
}

// simCluster is three nodes of which two lose their power again and again.
type simCluster struct {
	t     *testing.T
	rng   *rand.Rand
	hasty bool // leaders count entries that they are still writing
	nodes map[string]*simNode
	ahead int // how often a follower had entries on disk at a cut that the leader lacked
}

func (c *simCluster) start(name string, disk *simDisk) {
	address, inner := raft.NewInmemTransport(raft.ServerAddress(name))
	network := simNetwork{InmemTransport: inner, requests: newRequests(nil)}
	network.early = newEarlyAppends(&network.requests.owner, func() bool { return false })
	go network.requests.passAll(inner.Consumer())
	n := &simNode{name: name, network: network, disk: disk}
	disk.writing = network.early.offerEntries
	conf := raft.DefaultConfig()
	conf.LocalID, conf.Logger, conf.BatchApplyCh = raft.ServerID(name), hclog.NewNullLogger(), true
	conf.HeartbeatTimeout, conf.ElectionTimeout, conf.LeaderLeaseTimeout = 50*time.Millisecond, 50*time.Millisecond, 50*time.Millisecond
	conf.CommitTimeout, conf.SnapshotThreshold = 5*time.Millisecond, 1<<40
	if last, err := disk.LastIndex(); err == nil && last == 0 {
		var all raft.Configuration
		for _, id := range []string{"a", "b", "c"} {
			all.Servers = append(all.Servers, raft.Server{ID: raft.ServerID(id), Address: raft.ServerAddress(id)})
		}
		require.NoError(c.t, raft.BootstrapCluster(conf, disk, disk, raft.NewDiscardSnapshotStore(), network, all))
	}
	r, err := raft.NewRaft(conf, n, disk, disk, raft.NewDiscardSnapshotStore(), network)
	require.NoError(c.t, err)
	require.Equal(c.t, address, network.LocalAddr())
	if c.hasty {
		disk.hasty = func() bool { return r.State() == raft.Leader }
	}
	network.requests.owner.Store(r)
	n.raft = r
	c.nodes[name] = n
}

func (c *simCluster) stop(n *simNode) {
	require.NoError(c.t, n.raft.Shutdown().Error())
	n.network.requests.close()
}

// connect lets some nodes, and no others, reach each other.
func (c *simCluster) connect(names ...string) {
	for _, n := range c.nodes {
		n.network.DisconnectAll()
	}
	for _, from := range names {
		for _, to := range names {
			c.nodes[from].network.Connect(raft.ServerAddress(to), c.nodes[to].network.InmemTransport)
		}
	}
}

// leader waits until one of the nodes leads and has applied what was committed before.
func (c *simCluster) leader(names ...string) *simNode {
	for range 10000 {
		for _, name := range names {
			if n := c.nodes[name]; n.raft.State() == raft.Leader && n.raft.Barrier(0).Error() == nil {
				return n
			}
		}
		time.Sleep(5 * time.Millisecond)
	}
	require.Fail(c.t, "no leader")
	return nil
}

// run writes and cuts the power of the leader and one follower, again and again. These two then have to go on
// without the third. It returns an error if they lack anything that any node had applied, which a client may
// know of.
func (c *simCluster) run(cuts int) error {
	all := []string{"a", "b", "c"}
	for i, name := range all {
		c.start(name, &simDisk{InmemStore: raft.NewInmemStore(), rng: rand.New(rand.NewPCG(c.rng.Uint64(), uint64(i))), synced: map[uint64]*raft.Log{}})
	}
	c.connect(all...)
	defer func() {
		c.connect()
		for _, n := range c.nodes {
			c.stop(n)
		}
	}()
	var known []string
	for cut := range cuts {
		leader := c.leader(all...)
		for i := range 1 + c.rng.IntN(8) {
			leader.raft.Apply(fmt.Appendf(nil, "%d.%d", cut, i), 0)
			time.Sleep(time.Duration(c.rng.IntN(2000)) * time.Microsecond)
		}
		synctest.Wait() // nothing happens while the power goes
		for _, n := range c.nodes {
			has := n.has()
			if k := min(len(known), len(has)); !slices.Equal(known[:k], has[:k]) {
				return fmt.Errorf("cut %d: %s has applied other entries", cut, n.name)
			}
			if len(has) > len(known) {
				known = has
			}
		}
		others := slices.DeleteFunc(slices.Clone(all), func(name string) bool { return name == leader.name })
		victims := []string{leader.name, others[c.rng.IntN(2)]}
		disks := []*simDisk{c.nodes[victims[0]].disk.left(c.t), c.nodes[victims[1]].disk.left(c.t)}
		if len(disks[1].synced) > len(disks[0].synced) {
			c.ahead++
		}
		c.connect()
		for i, name := range victims {
			c.stop(c.nodes[name])
			c.start(name, disks[i])
		}
		c.connect(victims...)
		if has := c.leader(victims...).has(); len(has) < len(known) || !slices.Equal(known, has[:len(known)]) {
			return fmt.Errorf("cut %d: %d entries were applied, and %d are left", cut, len(known), len(has))
		}
		c.connect(all...)
	}
	return nil
}

// Entries that followers get before the leader has written them are never taken for committed too early: whatever
// a node has applied survives if leader and one follower lose their power at any moment.
func TestPowerCutsLoseNothingApplied(t *testing.T) {
	ahead := 0
	for seed := range uint64(20) {
		synctest.Test(t, func(t *testing.T) {
			c := &simCluster{t: t, rng: rand.New(rand.NewPCG(seed, 0)), nodes: map[string]*simNode{}}
			require.NoError(t, c.run(50), "seed %d", seed)
			ahead += c.ahead
		})
	}
	t.Log(ahead, "cuts found a follower ahead of its leader")
	require.Positive(t, ahead, "nothing was sent early")
}

// The simulation finds a leader that counts itself for entries that it is still writing.
func TestPowerCutsFindAHastyLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &simCluster{t: t, rng: rand.New(rand.NewPCG(1, 1)), nodes: map[string]*simNode{}, hasty: true}
		require.ErrorContains(t, c.run(1000), "are left")
	})
}

package world

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"github.com/dapple-catalogue/dapple/cluster/raftlog"
	"github.com/dapple-catalogue/dapple/internal/halt"
	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/kit/testlog"
)

const (
	clusterPort = 7080
	httpPort    = 8080

	// Logs are short, so that members that were away need a snapshot.
	keptEntries      = 128
	snapshotInterval = 2 * time.Second

	rootUser     = "ddmlab"
	rootPassword = "secret"
	// passwordHash is one of rootPassword that is checked at once.
	passwordHash = "$argon2id$v=19$m=8,t=1,p=1$dGVzdCBjbHVzdGVy$PgH9J47TWlaxNTacyq+NHvphSNZLBdLuB+FWphTZb6A"
)

// member is a node of the cluster with its machine.
type member struct {
	world   *world
	name    string
	address netip.Addr // for clients; it never changes
	// peerAddress is the address for other nodes. It changes when the node moves.
	peerAddress netip.Addr
	join        []string // its setting --join; nil is the nodes that have formed the cluster
	joinToken   string
	starts      int // how often it was started
	*boot           // nil while it is down
	folder
	mend        func() // ends its fault; nil if it has none
	isOld       bool   // its program stands for the previous release
	readReplica bool
	joining     bool // it may not have joined yet

	clockError  atomic.Int64 // how far its clock is ahead, in nanoseconds
	stateErrors atomic.Int64 // how many operations on its state have failed
	damaged     atomic.Bool  // its folder was tampered with
	leaving     atomic.Bool  // the operator has asked for its removal
}

// boot is what lives from a start of a machine to its end.
type boot struct {
	host      *host
	node      *node.Node
	disk      *logDisk
	stateDisk *stateDisk
	logReader *logReader
	down      atomic.Bool // it ends on purpose
}

func (m *member) httpAddress() string { return netip.AddrPortFrom(m.address, httpPort).String() }

func (m *member) config(b *boot) node.Config {
	join := m.join
	if join == nil {
		join = clusterAddresses(m.world.machines[:m.world.plan.voters()])
	}
	cfg := node.Config{
		NodeID: m.name, DataDir: m.dir, StateDisk: errorfs.Wrap(m.state, errorfs.InjectorFunc(b.stateDisk.inject)), RefuseAppend: b.disk.append,
		HTTPAddr: m.httpAddress(), HTTPAdvertise: "http://" + m.httpAddress(), HTTPListener: b.host.listen(httpPort),
		ClusterAddr: netip.AddrPortFrom(m.peerAddress, clusterPort).String(), ClusterAdvertise: m.clusterAddress(), ClusterListener: b.host.listen(clusterPort), Hook: b.host,
		ClusterKeyFile: m.world.keyFile, JoinToken: m.joinToken,
		ClusterInsecure: m.world.keyFile == "", // a node that loses its folder rejoins without the operator
		BeforeSync:      func() { time.Sleep(time.Duration(m.world.syncTime.Load())) },
		BootstrapExpect: len(join), Join: join, Learner: m.readReplica, FeatureLevel: new(m.level()),
		Now:      func() time.Time { return time.Now().Add(time.Duration(m.clockError.Load())) },
		RootUser: rootUser, RootPassword: rootPassword, RootPasswordHash: passwordHash,
		Version: "test",
	}
	log := slog.New(slog.NewMultiHandler(m.world.log.With("node", m.name, "start", m.starts).Handler(), elections{m}, b.logReader))
	cfg.Logger = testlog.OnPanic(log, func(text string) { m.world.fail("panic", "%s: %s", m.name, text) })
	cfg.CacheBytes = 1 << 20
	cfg.ClusterLimits.FreeDisk = b.disk.space
	cfg.ClusterLimits.KeptEntries, cfg.Timing.SnapshotInterval = keptEntries, snapshotInterval
	cfg.Logins.LoginFailures = 1 << 20
	if m.world.plan.single {
		cfg.ExpiryInterval = singleExpiryInterval
	}
	return cfg
}

// watchDisk returns a function that reports whether a request that begins now may have met damage or a failed operation.
func (m *member) watchDisk() (faulty func() bool) {
	damaged, stateErrors := m.damaged.Load(), m.stateErrors.Load()
	return func() bool { return damaged || m.stateErrors.Load() > stateErrors }
}

// start starts the machine on what its disk has. If the node refuses a folder that was damaged, it
// gets an empty one.
func (m *member) start() {
	m.starts++
	b := &boot{host: m.world.network.start(m.name, m.peerAddress, m.address), disk: &logDisk{}, stateDisk: &stateDisk{member: m}, logReader: &logReader{}}
	n, err := node.Start(context.Background(), m.config(b))
	if m.knowsDamage(err) {
		if slices.Contains(m.world.members, m) {
			m.rejoin(err)
		}
		return
	}
	if err != nil {
		m.world.abort("start", "%s does not start: %v", m.name, err)
	}
	b.node = n
	m.boot = b
	go func() {
		<-n.Done()
		removed := m.leaving.Load() && errors.Is(n.Err(), halt.ErrRemoved)
		stuck := b.disk.hanging.Load() != nil && strings.Contains(fmt.Sprint(n.Err()), "has been stuck")
		mustRestart := errors.Is(n.Err(), raftlog.ErrMustRestart) // only a disk with a fault refuses entries
		if !b.down.Load() && !stuck && !mustRestart && !removed && !m.knowsDamage(n.Err()) && !isStateError(n.Err()) {
			m.world.fail("node stops", "%s stopped by itself: %v", m.name, n.Err())
		}
	}()
}

// end takes a machine down and returns the remains of the node, which no one can reach any more.
func (m *member) end(how hostState) *boot {
	b := m.boot
	b.down.Store(true)
	m.boot = nil
	b.host.stop(how)
	return b
}

// crash ends the machine without a word. Its state keeps kept per cent of what was not synced.
func (m *member) crash(how hostState, kept int) { m.crashInto(how, m.world.copyFolder(m.folder, kept)) }

// crashInto ends the machine without a word, and gives it another folder. The remains of the node
// close the old one in the background.
func (m *member) crashInto(how hostState, next folder) {
	b, old := m.end(how), m.dir
	m.folder = next
	go func() {
		b.disk.recover()
		b.logReader.resume()
		_ = b.close()
		_ = os.RemoveAll(old)
	}()
}

// close stops a node in order.
func (b *boot) close() error {
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	return b.node.Close(ctx)
}

// stop stops the node in order, as an operator does.
func (m *member) stop() {
	b := m.boot
	b.down.Store(true)
	b.disk.recover()
	b.logReader.resume()
	if err := b.close(); err != nil && !m.knowsDamage(err) && !isStateError(err) {
		m.world.fail("stop", "%s does not stop in order: %v", m.name, err)
	}
	m.end(killed)
}

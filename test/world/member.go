package world

import (
	"context"
	"errors"
	"net/netip"
	"os"
	"path/filepath"
	"sync/atomic"
	"syscall"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dapple-catalogue/dapple/cluster/health"
	"github.com/dapple-catalogue/dapple/node"
)

const (
	clusterPort = 7080
	httpPort    = 8080

	rootUser     = "ddmlab"
	rootPassword = "secret"
	// passwordHash is one of rootPassword that is checked at once.
	passwordHash = "$argon2id$v=19$m=8,t=1,p=1$dGVzdCBjbHVzdGVy$PgH9J47TWlaxNTacyq+NHvphSNZLBdLuB+FWphTZb6A"
)

// member is a node of the cluster with its machine.
type member struct {
	world   *world
	name    string
	address netip.Addr
	starts  int // how often it was started
	*boot       // nil while it is down
	dir     string
	state   *vfs.MemFS
}

// boot is what lives from a start of a machine to its end.
type boot struct {
	host *host
	node *node.Node
	disk *logDisk
	down atomic.Bool // it ends on purpose
}

// logDisk is the disk that Raft's log is on.
type logDisk struct {
	slow    atomic.Int64                  // time that each append takes longer, in nanoseconds
	full    atomic.Bool                   // there is no room
	hanging atomic.Pointer[chan struct{}] // where set, appends wait for its end
	hung    atomic.Bool                   // it has been hanging
}

// syncTime is how long a write to the log takes.
const syncTime = 2 * time.Millisecond

// append is called before each append to the log.
func (d *logDisk) append() error {
	if until := d.hanging.Load(); until != nil {
		<-*until
	}
	time.Sleep(syncTime + time.Duration(d.slow.Load()))
	if d.full.Load() {
		return syscall.ENOSPC
	}
	return nil
}

func (d *logDisk) hang() {
	d.hung.Store(true)
	d.hanging.CompareAndSwap(nil, new(make(chan struct{})))
}

// recover ends all faults of the disk.
func (d *logDisk) recover() {
	d.slow.Store(0)
	d.full.Store(false)
	if until := d.hanging.Swap(nil); until != nil {
		close(*until)
	}
}

// space is what the file system of the log has.
func (d *logDisk) space() (health.Space, error) {
	const size = 100 << 30
	if d.full.Load() {
		return health.Space{Size: size}, nil
	}
	return health.Space{Size: size, Free: size / 2}, nil
}

func (m *member) clusterAddress() string { return netip.AddrPortFrom(m.address, clusterPort).String() }
func (m *member) httpAddress() string    { return netip.AddrPortFrom(m.address, httpPort).String() }

func (m *member) config(b *boot) node.Config {
	var join []string
	for _, other := range m.world.members {
		join = append(join, other.clusterAddress())
	}
	cfg := node.Config{
		NodeID: m.name, DataDir: m.dir, StateDisk: m.state, RefuseAppend: b.disk.append,
		HTTPAddr: m.httpAddress(), HTTPAdvertise: "http://" + m.httpAddress(), HTTPListener: b.host.listen(httpPort),
		ClusterAddr: m.clusterAddress(), ClusterAdvertise: m.clusterAddress(), ClusterListener: b.host.listen(clusterPort), Hook: b.host,
		BootstrapExpect: len(join), Join: join,
		RootUser: rootUser, RootPassword: rootPassword, RootPasswordHash: passwordHash,
		Version: "test", Logger: m.world.log.With("node", m.name, "start", m.starts),
	}
	cfg.CacheBytes = 1 << 20
	cfg.ClusterLimits.FreeDisk = b.disk.space
	cfg.ClusterLimits.KeptEntries, cfg.Timing.SnapshotInterval = 256, 2*time.Second // so that members that were away need a snapshot
	cfg.Logins.LoginFailures = 1 << 20
	return cfg
}

// start starts the machine on what its disk has.
func (m *member) start() {
	m.starts++
	b := &boot{host: m.world.network.start(m.name, m.address), disk: &logDisk{}}
	n, err := node.Start(context.Background(), m.config(b))
	if err != nil {
		m.world.fail("start", "%s does not start: %v", m.name, err)
		return
	}
	b.node = n
	m.boot = b
	go func() {
		<-n.Done()
		if !b.down.Load() && !b.disk.hung.Load() { // a node whose disk hangs for long has to stop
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

// crash ends the machine without a word. After a power cut, its disk may lack what was not synced. Nothing else
// runs meanwhile, so the copies are of one moment.
func (m *member) crash(how hostState, kept int) {
	synctest.Wait()
	old, oldState := m.dir, m.state
	m.state = oldState.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: kept, RNG: m.world.rand})
	m.dir = m.world.folder(m.name, m.starts+1)
	if err := errors.Join(os.CopyFS(m.dir, os.DirFS(old)), moveFolder(m.state, old, m.dir)); err != nil {
		m.world.fail("harness", "copy of %s: %v", m.name, err)
	}
	b := m.end(how)
	go func() {
		b.disk.recover()
		_ = b.close()
		_ = os.RemoveAll(old)
	}()
}

// wipe gives the machine an empty disk, and starts it.
func (m *member) wipe() {
	b, old := m.end(killed), m.dir
	m.dir = m.world.folder(m.name, m.starts+1)
	var err error
	if m.state, err = newState(m.dir); err != nil {
		m.world.fail("harness", "%v", err)
	}
	go func() {
		_ = b.close()
		_ = os.RemoveAll(old)
	}()
	m.start()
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
	if err := b.close(); err != nil {
		m.world.fail("stop", "%s does not stop in order: %v", m.name, err)
	}
	m.end(killed)
}

// newState returns an empty disk for the state below dir, which a crash leaves there.
func newState(dir string) (*vfs.MemFS, error) {
	state := vfs.NewCrashableMem()
	return state, errors.Join(state.MkdirAll(dir, 0o700), syncFolders(state, dir))
}

// moveFolder renames a folder for good.
func moveFolder(state vfs.FS, from, to string) error {
	return errors.Join(state.Rename(from, to), syncFolders(state, to))
}

// syncFolders syncs the folders above a path, and the one that it names.
func syncFolders(fs vfs.FS, path string) error {
	for {
		dir, err := fs.OpenDir(path)
		if err != nil {
			return err
		}
		if err := errors.Join(dir.Sync(), dir.Close()); err != nil {
			return err
		}
		if path == filepath.Dir(path) {
			return nil
		}
		path = filepath.Dir(path)
	}
}

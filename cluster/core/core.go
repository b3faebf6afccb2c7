// Package core holds the state that all parts of a node share: the node's identity, files and port,
// Raft with its log, and the current leader.
//
// It knows where members are and how to call them, but not how healthy they are. It gets any other
// information about members through Hooks.
package core

import (
	"crypto/rand"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/dapple-catalogue/dapple/cluster/addressbook"
	"github.com/dapple-catalogue/dapple/cluster/alarm"
	"github.com/dapple-catalogue/dapple/cluster/nodefile"
	"github.com/dapple-catalogue/dapple/cluster/raftlog"
	"github.com/dapple-catalogue/dapple/cluster/replication"
	"github.com/dapple-catalogue/dapple/cluster/vitals"
	"github.com/dapple-catalogue/dapple/transport"
)

// Core holds the parts of a node that all packages of the cluster share. It is safe for concurrent use.
type Core struct {
	Life
	Config     Config
	Run        string // a random id of this process; tells apart two nodes started from copies of one data folder
	Transport  *transport.Transport
	Store      *raftlog.Store // the log, term and vote; Raft owns the store while it runs
	Memory     *nodefile.Memory
	Leadership Leadership
	Progress   *replication.Progress
	Alarms     *alarm.List
	Addresses  *addressbook.Book // where the other members are, and how far away
	Vitals     *vitals.Monitor   // measures this node for operators

	// Foreign is called with each peer of another cluster that dials this node. Set it before Listen.
	Foreign func(p transport.Peer, source string)

	RaftSince  atomic.Pointer[time.Time] // when Raft was started
	HandedOver atomic.Pointer[time.Time] // when this node last began to hand the leadership over
	Takeovers  atomic.Uint64             // elections that this node has won without a leadership transfer
	Resigned   atomic.Uint64             // the last term that this node has given up because its log stalled

	running  atomic.Pointer[Raft]
	applying atomic.Pointer[time.Time] // start of the batch being applied, on the monotonic clock; nil between batches
	replayed uint64                    // the last log index that was already applied when Raft started; entries up to it are skipped
	appends  prometheus.Histogram
	tuning   sync.Mutex // guards changes to the size limits of the Raft log

	failedWrites prometheus.Counter
	repeats      RepeatedMessages // rate-limits the log messages about failed writes

	identityWrite sync.Mutex // serializes writes of the node's identity file (server and cluster ids); held during disk I/O
	mu            sync.Mutex
	identity      nodefile.Identity
	phase         string // the startup step that the node is waiting for; "" once it takes part in the cluster
}

// New returns the Core of a node that has not opened its files or its port yet.
func New(cfg Config) *Core {
	cfg.setDefaults()
	c := &Core{
		Config: cfg, Run: rand.Text(), Progress: replication.NewProgress(), Alarms: alarm.NewList(cfg.Logger),
		Addresses: addressbook.New(), appends: newAppends(), failedWrites: newFailedWrites(), phase: "starting",
		Vitals: vitals.NewMonitor(cfg.NodeID, time.Now()),
	}
	c.startLife(cfg.Logger)
	c.Leadership.init(c.Ctx)
	return c
}

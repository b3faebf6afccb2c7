package core

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"net"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"go.opentelemetry.io/otel/trace"

	"github.com/dapple-catalogue/dapple/cluster/health"
	"github.com/dapple-catalogue/dapple/cluster/nodefile"
	"github.com/dapple-catalogue/dapple/cluster/replication"
	"github.com/dapple-catalogue/dapple/cluster/voters"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/diagnosis"
	"github.com/dapple-catalogue/dapple/internal/pinned"
	"github.com/dapple-catalogue/dapple/internal/settings"
	"github.com/dapple-catalogue/dapple/transport"
)

// StateMachine is the state machine as this package uses it. All methods except Apply, ApplyBatch,
// Snapshot and Restore must be safe for concurrent use.
type StateMachine interface {
	// ApplyBatch and Apply return a []command.Result for a command entry, with one result per command in the
	// order of the entry. Once the state machine has failed, they return an error instead.
	raft.BatchingFSM
	// Snapshots returns Raft's snapshot store. It lists the log position up to which the state is on disk and
	// needs no replay. It lists nothing for an empty state.
	Snapshots() raft.SnapshotStore
	// AppliedIndex is the log index up to which commands have taken effect.
	AppliedIndex() uint64
	// WaitApplied returns when AppliedIndex has reached index, or with the error of ctx or of the
	// state machine.
	WaitApplied(ctx context.Context, index uint64) error
	// Position returns the index and term of the last applied entry.
	Position() (index, term uint64)
	// Contradicts reports whether the entry that the state has applied at index had a different term. It returns
	// false if that is not known.
	Contradicts(index, term uint64) bool
	// LogTime returns the time of the last applied entry.
	LogTime() time.Time
	// History describes the applied entries, for ForkFrom at another node.
	History() []byte
	// ForkFrom reports whether this node and the one with the given History have applied different entries at one
	// index. If so, it returns the index from which they differ. Applied entries are committed, so neither lag nor an
	// uncommitted tail is a fork.
	ForkFrom(history []byte) (index uint64, found bool)
	// ClusterID returns the cluster's id, or false until Genesis, the cluster's first command, has been applied.
	ClusterID() ([16]byte, bool)
	// Err returns why the state machine has stopped, nil while it works.
	Err() error
	// Registered returns, for each node name, the latest command with which that node registered itself in the
	// replicated state. The command has the node's HTTP address and version.
	Registered() ([]*command.RegisterSession, error)
}

// Digests provides hashes of the replicated state, which members compare to detect that their copies have diverged.
// All methods must be safe for concurrent use.
type Digests interface {
	// LatestDigest returns the most recent digest of the state, and the log index at which it was made, or 0 for none.
	LatestDigest() (index uint64, digest string)
	// DigestAt returns the digest of the state at a log index, or false if none was made there or it is no longer kept.
	DigestAt(index uint64) (digest string, found bool)
	// Disown stops the state machine permanently, because its state differs from the cluster's.
	Disown(err error)
}

// Config configures a node. Zero limits and times mean the given defaults.
type Config struct {
	// NodeID is the stable name of the node: 1 to 63 letters, digits, dots, underscores and
	// hyphens.
	NodeID string
	// DataDir is the folder of the node's own files; it must exist.
	DataDir string
	// Folder is DataDir as the process has pinned it. If it is nil, the node follows DataDir wherever that leads.
	Folder *pinned.Folder
	// HTTPAdvertise is the URL at which clients reach the node.
	HTTPAdvertise string
	// Version is the program's version.
	Version string
	// Features is the newest feature level that the program knows.
	Features uint64
	// Learner keeps the node from voting: it joins as a learner, and forms no cluster.
	Learner bool
	// PreferredLeaders are the names of the nodes that should be the leader, in any order. Another leader transfers
	// the leadership to one of them once it is healthy.
	PreferredLeaders []string
	// Settings holds, by name, the values of the settings that must be equal on all nodes. The leader compares
	// hashes of each member's values with its own.
	Settings map[string]string
	// Machine is the state machine; the caller closes it after Shutdown.
	Machine StateMachine
	// Check returns an error if an entry with the command would stop the state machine of a member.
	// The leader calls it before it appends a command, concurrently. Nil lets every command pass.
	Check func(*command.Command) error
	// CheckLogin returns an error if the login with these claims may no longer write. The leader calls it before it
	// appends a command whose context had claims (command.WithLogin). Nil lets every command pass.
	CheckLogin func(claims string) error
	// Digests provides hashes of the state, which members compare to detect divergence. Nil disables the
	// comparison.
	Digests Digests
	// Report returns this node's report on a topic, when any member collects reports for an operator. It must be safe
	// for concurrent use. If it is nil, the node has no reports.
	Report func(ctx context.Context, topic diagnosis.Topic) ([]byte, error)
	// Rules returns the rules by which the leader changes the membership; nil is voters.Defaults.
	Rules func() voters.Rules
	// Replaced reports whether this cluster was recovered from the cluster with that id. Members of the old
	// cluster are then refused, and stop. Nil always means no.
	Replaced func(clusterID [16]byte) bool
	Logger   *slog.Logger
	// Tracer records the stages that the commands of traced requests pass through. Nil records nothing.
	Tracer trace.Tracer
	// Now is the clock that gives log entries their timestamps, and that members compare. Nil means time.Now.
	// Timeouts do not use it.
	Now func() time.Time
	// MayJournal reports whether small appends to the Raft log may first be written to a separate write-ahead file,
	// the journal. Nil disables the journal.
	MayJournal func() bool
	// ServesClients reports whether the node takes the writes of clients at all. It only informs the metrics. Nil means yes.
	ServesClients func() bool
	Port
	Joining
	Timing
	Limits

	RefuseAppend func() error                                                 // in tests, makes appends to the log fail
	BeforeSync   func()                                                       // in tests, delays each sync of Raft's store
	WrapPipeline func(raft.ServerID, raft.AppendPipeline) raft.AppendPipeline // in tests, wraps the sending of entries to a follower
}

// Port configures the address at which other nodes reach this one, and the authentication between nodes.
type Port struct {
	// ClusterAddr is the address to listen on for other nodes, host:port.
	ClusterAddr string
	// Listener, if set, is used instead of ClusterAddr.
	Listener net.Listener
	// ClusterAdvertise is the address at which other nodes reach this one; a name is resolved at
	// each connection. Empty is the address listened on.
	ClusterAdvertise string
	// Resolver looks up the names of nodes; nil is the system's.
	Resolver *net.Resolver
	// TLS makes connections between nodes mutual TLS.
	TLS *transport.TLSFiles
	// Key is the cluster's shared secret. If it is set, both sides of a connection between nodes must prove that
	// they have it. It cannot be combined with TLS.
	Key *transport.KeyFile
	// Insecure allows a port that other hosts reach without TLS or a cluster key, and lets every node join there.
	Insecure bool
	// Hook lets tests inject faults into the network between nodes.
	Hook transport.Hook
}

// IsProtected reports whether peers must authenticate with a cluster key or a certificate.
func (p *Port) IsProtected() bool { return p.TLS != nil || p.Key != nil }

// Joining configures the discovery of other nodes, with which this node forms or joins a cluster.
type Joining struct {
	// Join holds the cluster addresses of other nodes, or DNS names that stand for several nodes (dns+HOST:PORT,
	// dnssrv+NAME). It may include this node's own address.
	Join []string
	// BootstrapExpect is the number of nodes that must take part in forming a cluster. It must be the same on every
	// node, and more than half of the distinct addresses of Join and this node. It may exceed the number of those
	// addresses, if not every node lists all others. 0 means the number of those addresses, and is refused if Join
	// has a DNS name for several nodes.
	BootstrapExpect int
	// Genesis returns the first command of a cluster that this node forms. If it is nil or returns an error,
	// the node forms no cluster.
	Genesis func(clusterID [16]byte) (*command.Genesis, error)
	// JoinToken returns the token with which this node asks to join, or "". It is called at each
	// attempt.
	JoinToken func() (string, error)
	// CheckJoinToken returns an error if the token with that digest does not admit a server. The leader calls
	// it. If it is nil, all tokens are refused.
	CheckJoinToken func(digest [32]byte, serverID string) error
	// HasJoinTokens reports whether the cluster has a join token that has not expired. Nil means that it has none.
	HasJoinTokens func() bool
}

// Timing holds the timeouts and polling intervals of a node. A zero field takes its default.
type Timing struct {
	Heartbeat        time.Duration `name:"heartbeat-timeout" shared:"" help:"Start an election if the leader is silent for this long; 0 is the built-in default."`
	Election         time.Duration `name:"election-timeout" shared:"" help:"Start a new election if the last one has no winner after this long; 0 is the built-in default."`
	Lease            time.Duration `name:"lease-timeout" shared:"" help:"Step down as leader if a majority is silent for this long; 0 is the built-in default."`
	SnapshotInterval time.Duration `name:"snapshot-interval" help:"How often to check whether to truncate the log; 0 is the built-in default, 2s."`

	WriteLogFirst bool `name:"write-log-first" help:"As leader, write new log entries to disk before sending them to the followers, instead of at the same time."`

	Commit     time.Duration `kong:"-" default:"10ms"` // a leader sends its commit index after Commit to 2*Commit at the latest
	RPCTimeout time.Duration `kong:"-" default:"5s"`   // limit of one Raft call, or of each 256 KiB of a snapshot

	ProposeTimeout time.Duration `kong:"-" default:"10s"`   // timeout for a proposed command if its context has no deadline
	ForwardTimeout time.Duration `kong:"-" default:"5s"`    // limit of one call that forwards commands to the leader
	PollInterval   time.Duration `kong:"-" default:"500ms"` // how often the leader polls the members while a node joins; twice as long otherwise
	RecallTime     time.Duration `kong:"-" default:"3s"`    // how long a starting node waits for peers to report which log entries it had acknowledged
	// LinkInterval is the interval at which a voter checks that it can open a new connection to each other voter.
	LinkInterval time.Duration `kong:"-" default:"1m"`
	// SilentAfter is the time that a leader's write to its Raft log may take. After that, the leader stops its
	// heartbeats, so that another node is elected.
	SilentAfter time.Duration `kong:"-" default:"3s"`
	// ApplyLimit is the time that a leader may take to apply a batch of log entries. After that, it stops its
	// heartbeats, so that another node is elected.
	ApplyLimit time.Duration `kong:"-" default:"30s"`
	// StallLimit is the time that a write to the Raft log may take. After that, the node counts as failed,
	// unless it is the only voter.
	StallLimit time.Duration `kong:"-" default:"10s"`
	// PledgeTime applies while a new cluster is being formed, when nodes promise one node that it may form the
	// cluster. It is the time for which this node's promise holds.
	PledgeTime time.Duration `kong:"-" default:"10s"`

	// ReplicationStall is the maximum time that a responsive member may accept none of the pending
	// entries. After that, an alarm is raised and, if this node is sending no entries, the replication is
	// restarted. The value is longer than Raft's longest pause after failures, 10 s.
	ReplicationStall time.Duration `kong:"-" default:"30s"`
}

// Limits bounds the load that a node accepts and the data that it keeps. A zero field takes its default.
type Limits struct {
	LogBytes int `name:"log-bytes" help:"Approximate size at which Raft's log is truncated, in bytes; 0 is the built-in default, 64 MiB."`
	// MinFreeDisk is the free disk space in bytes below which writes are refused. 0 derives it from the size of the
	// file system, and a negative value disables the check.
	MinFreeDisk int64 `name:"min-free-disk" type:"free-disk" default:"auto" help:"Refuse writes that need space if the data folder's file system has less free space than this, in bytes. auto is 5 % of the file system, at most 1 GiB; 0 disables this."`
	// FreeDisk returns the space on the file system of DataDir. If it is nil, the node asks the operating
	// system.
	FreeDisk func() (health.Space, error) `kong:"-"`
	// Reserve is a file that occupies space on the disk of DataDir. The node frees that space when the disk is
	// full, so that it can keep running. Nil reserves nothing.
	Reserve *health.Reserve `kong:"-"`

	// KeptEntries lets tests set how many entries the Raft log keeps when it is truncated after a snapshot. 0
	// derives the number from LogBytes.
	KeptEntries uint64 `kong:"-"`

	QueueCommands    int `kong:"-" default:"8192"`     // maximum number of pending commands
	QueueBytes       int `kong:"-" default:"67108864"` // maximum size of the pending commands
	GroupCommands    int `kong:"-" default:"512"`      // maximum number of commands in one log entry, or in one call to the leader
	GroupBytes       int `kong:"-" default:"262144"`   // maximum uncompressed size of the commands in one log entry; a single command may exceed it
	GroupsInFlight   int `kong:"-" default:"2"`        // maximum number of log entries that the leader has in flight
	ForwardsInFlight int `kong:"-" default:"4"`        // maximum number of concurrent calls that forward commands to the leader
	MaxCommand       int `kong:"-" default:"8388608"`  // bytes of one command's payload
}

func (c *Config) setDefaults() {
	c.Heartbeat = cmp.Or(c.Heartbeat, 500*time.Millisecond)
	c.Election = cmp.Or(c.Election, c.Heartbeat)
	c.Lease = cmp.Or(c.Lease, c.Heartbeat)
	c.SnapshotInterval = cmp.Or(c.SnapshotInterval, 2*time.Second)
	c.LogBytes = cmp.Or(c.LogBytes, 64<<20)
	settings.SetDefaults(&c.Timing, &c.Limits)
	if c.Rules == nil {
		c.Rules = func() voters.Rules { return voters.Defaults }
	}
	if c.Folder == nil {
		c.Folder = pinned.Unchecked(c.DataDir)
	}
	if dir := c.DataDir; c.FreeDisk == nil {
		c.FreeDisk = func() (health.Space, error) { return health.FreeSpace(dir) }
	}
	if c.ServesClients == nil {
		c.ServesClients = func() bool { return true }
	}
	if c.Now == nil {
		c.Now = time.Now
	}
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
}

func (c *Config) validate() error {
	if err := nodefile.ValidateName(c.NodeID); err != nil {
		return err
	}
	if c.DataDir == "" || c.Machine == nil {
		return errors.New("a data folder and a state machine are needed")
	}
	return nil
}

// raftConfig is Raft's configuration for a server id.
func (c *Config) raftConfig(id raft.ServerID, logger hclog.Logger) *raft.Config {
	r := raft.DefaultConfig()
	r.LocalID = id
	r.HeartbeatTimeout = c.Heartbeat
	r.ElectionTimeout = c.Election
	r.LeaderLeaseTimeout = c.Lease
	r.CommitTimeout = c.Commit
	r.MaxAppendEntries = replication.RaftEntries
	r.BatchApplyCh = true
	r.NoSnapshotRestoreOnStart = true // the state machine is on disk already
	// Keep Raft running after a removal. The node then asks the members why it has no leader, and exits with
	// their explanation.
	r.ShutdownOnRemove = false
	r.SnapshotInterval = c.SnapshotInterval
	r.NoLegacyTelemetry = true
	r.Logger = logger
	return r
}

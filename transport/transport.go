package transport

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"sync"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/certfiles"
)

// Handler serves one internal call. ctx ends at the caller's deadline, or when the transport closes. Handlers
// run concurrently, at most one per connection.
type Handler func(ctx context.Context, body []byte) (command.Code, []byte)

// Method describes one kind of remote call that the nodes of a cluster make to each other.
type Method struct {
	// Name is the method's label in metrics and messages.
	Name string
	// Forming allows peers to call the method before both ends belong to the same cluster, as they must to form or join one.
	Forming bool
	// OwnCluster makes a node that has a cluster send the call only to a peer whose handshake has confirmed that
	// cluster. Set it for a Forming method whose response can stop the caller.
	OwnCluster bool
	// Handle serves the call.
	Handle Handler
}

// Transport accepts and dials the connections between this node and the other nodes of the cluster. It is safe for
// concurrent use.
type Transport struct {
	certificates *certfiles.Loader // nil without Config.TLS

	cfg       Config
	listener  net.Listener
	metrics   *metrics
	pools     pools
	known     knownAddresses
	strangers strangers
	ctx       context.Context // ends when the transport closes
	cancel    context.CancelFunc
	running   sync.WaitGroup

	mu       sync.Mutex
	cluster  ClusterID
	identity string
	missedBy string                // see MissedBy
	raft     *RaftLayer            // nil until OpenRaft
	conns    map[net.Conn]struct{} // every open connection, accepted or dialled
	inbound  int                   // number of accepted connections
	members  int                   // number of accepted connections from members
	guests   guests                // accepted connections from peers that have not proved to be members
	closed   bool

	epoch    context.Context // ends when the cluster id changes
	endEpoch context.CancelFunc
}

// New opens the listening port, but accepts no connections until Start. That lets the caller first create the node,
// which needs the transport and which the handlers may need. Call Close even if Start is never called.
func New(cfg Config) (*Transport, error) {
	cfg.setDefaults()
	if len(cfg.Name) > maxName {
		return nil, fmt.Errorf("transport: name longer than %d bytes", maxName)
	}
	if cfg.TLS != nil && cfg.Key != nil {
		return nil, errors.New("transport: give either a cluster key or certificates, not both")
	}
	var certificates *certfiles.Loader
	if cfg.TLS != nil {
		var err error
		if certificates, err = cfg.TLS.open(cfg.Logger); err != nil {
			return nil, fmt.Errorf("transport: %w", err)
		}
	}
	l := cfg.Listener
	if l == nil {
		var err error
		if l, err = net.Listen("tcp", cfg.Listen); err != nil {
			return nil, fmt.Errorf("transport: %w", err)
		}
	}
	if err := cfg.checkOpen(l.Addr()); err != nil {
		return nil, errors.Join(err, l.Close())
	}
	ctx, cancel := context.WithCancel(context.Background())
	t := &Transport{cfg: cfg, certificates: certificates, listener: l, ctx: ctx, cancel: cancel, conns: map[net.Conn]struct{}{}, identity: cfg.Name}
	t.epoch, t.endEpoch = context.WithCancel(context.Background())
	t.metrics = newMetrics(t)
	t.pools.byPeer, t.pools.idleTimeout = map[string]*pool{}, cfg.IdleTimeout
	return t, nil
}

// Start accepts connections, in the background until Close.
func (t *Transport) Start() {
	t.running.Go(t.acceptConns)
	if t.cfg.Key != nil {
		go t.watchKey() // Close does not wait for it, because the file may hang
	}
}

// Identify sets the server id by which this node introduces itself; until then it is Config.Name.
func (t *Transport) Identify(serverID string) {
	t.mu.Lock()
	t.identity = serverID
	t.mu.Unlock()
	t.pools.closeIdle()
}

func (t *Transport) ownID() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.identity
}

// Addr returns the address that the transport listens on.
func (t *Transport) Addr() net.Addr { return t.listener.Addr() }

// Cluster returns the cluster that this node belongs to; zero is none yet.
func (t *Transport) Cluster() ClusterID {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.cluster
}

// SetCluster sets the id of the node's cluster. It closes the accepted and the idle connections for calls, because
// their handshakes did not compare that id.
func (t *Transport) SetCluster(id ClusterID) {
	t.mu.Lock()
	if id != t.cluster {
		t.endEpoch()
		t.epoch, t.endEpoch = context.WithCancel(context.Background())
	}
	t.cluster = id
	t.mu.Unlock()
	t.pools.closeIdle()
}

// clusterEpoch returns a context that ends when the cluster id changes.
func (t *Transport) clusterEpoch() context.Context {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.epoch
}

// DropIdle closes the idle connections for calls, so that the next calls present a renewed certificate.
func (t *Transport) DropIdle() { t.pools.closeIdle() }

// startTask runs a task that Close waits for. It returns false if the transport is closed.
func (t *Transport) startTask(task func()) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.closed {
		t.running.Go(task)
	}
	return !t.closed
}

// Close closes the listener and every connection, and waits for the handlers to return.
func (t *Transport) Close() error {
	t.mu.Lock()
	if t.closed {
		t.mu.Unlock()
		return nil
	}
	t.closed = true
	open := slices.Collect(maps.Keys(t.conns))
	layer := t.raft
	t.mu.Unlock()

	t.cancel()
	err := t.listener.Close()
	if layer != nil {
		_ = layer.Close()
	}
	for _, c := range open {
		_ = c.Close()
	}
	t.running.Wait()
	if errors.Is(err, net.ErrClosed) {
		return nil
	}
	return err
}

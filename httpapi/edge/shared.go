package edge

import (
	"context"
	"errors"
	"log/slog"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/limits"
	"github.com/dapple-catalogue/dapple/httpapi/state"
	"github.com/dapple-catalogue/dapple/internal/heapgate"
)

// Shared holds the state that all requests share: the local copy of the catalogue, the proposer of
// commands, and the limits. It is safe for concurrent use.
type Shared struct {
	// Authenticator identifies the caller of a request. Set it before the first request: it is built from this Shared,
	// so NewShared cannot take it.
	Authenticator Authenticator
	// CheckLevel is Config.CheckLevel, but never nil.
	CheckLevel func() error
	// Gate has the limits of all requests.
	Gate *limits.Gate
	// Metrics counts all requests.
	Metrics *Metrics
	// KeepingUp says whether the node can catch up with the cluster.
	KeepingUp KeepingUp

	explainQuota QuotaExplainer

	clusterID func() ([16]byte, bool)
	proposer  state.Proposer
	reader    state.Reader
	freshness state.Freshness
	limits    Limits
	log       *slog.Logger
	registry  *prometheus.Registry
	catalogue *prometheus.Registry
	level     atomic.Uint64 // cached feature level of the cluster: the highest seen so far
	// writers has the names of accounts that are no readers, and so can never become one. It saves each write a view.
	writers sync.Map
	// confined says by name whether an account is confined, which never changes.
	confined sync.Map

	heap        *heapgate.Gate
	compressors *compressors
	buffers     streamBuffers

	trustedProxies     []netip.Prefix
	certificateProxies []netip.Prefix
	unknownProxies     struct {
		sync.Mutex
		seen []netip.Addr
	}
	leaving    atomic.Bool
	requestIDs *requestIDs
	audit      slog.Handler // nil if there is no audit log
}

// NewShared returns the shared state for cfg. It fails if a required field is missing, or if the registry already
// has the metrics of a node.
func NewShared(cfg Config) (*Shared, error) {
	if cfg.Node == "" || cfg.ClusterID == nil || cfg.Proposer == nil || cfg.Reader == nil || cfg.Freshness == nil {
		return nil, errors.New("incomplete configuration")
	}
	cfg.setDefaults()
	n := &Shared{
		explainQuota: cfg.ExplainQuota,
		CheckLevel:   cfg.CheckLevel,

		clusterID: cfg.ClusterID, proposer: cfg.Proposer, reader: cfg.Reader, freshness: cfg.Freshness, limits: cfg.Limits,
		log: cfg.Logger, registry: cfg.Registry, catalogue: cfg.CatalogueRegistry, trustedProxies: cfg.TrustedProxies, certificateProxies: cfg.CertificateProxies,
		heap: cfg.Heap, requestIDs: newRequestIDs(),
	}
	if n.heap == nil {
		n.heap = newHeapGate(&cfg)
	}
	if cfg.AuditLog != nil {
		n.audit = newAuditLog(cfg.AuditLog)
	}

	var err error
	if n.Gate, err = newGate(&cfg, n.heap); err != nil {
		return nil, err
	}
	n.compressors = newCompressors(&n.Gate.Compressors)

	if err = cfg.Registry.Register(n.heap.Collector()); err != nil {
		return nil, err
	}
	if err = cfg.Registry.Register(n.compressors.shortages); err != nil {
		return nil, err
	}
	n.Metrics, err = newMetrics(cfg.Registry, cfg.Version, n.Gate)
	return n, err
}

func newGate(cfg *Config, heap *heapgate.Gate) (*limits.Gate, error) {
	l := &cfg.Limits
	return limits.NewGate(limits.Config{
		Heap: heap, Pace: cfg.Reader.Pace(), AdmitCommand: cfg.Proposer.Admit,
		Body: l.Body, BodiesInFlight: l.BodiesInFlight, Connections: l.Connections, LongReads: l.LongReads, HeaderBytes: l.HeaderBytes,
		Write: l.Write, Stall: l.Stall, Refusal: l.Refusal, ReadHeader: l.ReadHeader,
	})
}

// Reader returns the reader of this node's copy of the catalogue.
func (s *Shared) Reader() state.Reader { return s.reader }

// Freshness returns the interface that reports how far this node's copy may lag behind the cluster.
func (s *Shared) Freshness() state.Freshness { return s.freshness }

// CheckTime returns the cluster's time, and an error if this node's clock is wrong.
func (s *Shared) CheckTime() (time.Time, error) { return s.freshness.CheckTime() }

// Limits returns the configured limits with their defaults. They must not be modified.
func (s *Shared) Limits() *Limits { return &s.limits }

// ClusterID returns the id of the cluster, and false until the node belongs to one.
func (s *Shared) ClusterID() ([16]byte, bool) { return s.clusterID() }

// Logger returns the logger that writes the node's server log.
func (s *Shared) Logger() *slog.Logger { return s.log }

// Registry returns the registry of the server's own metrics.
func (s *Shared) Registry() *prometheus.Registry { return s.registry }

// CatalogueRegistry returns the registry of the metrics that are read from the catalogue.
func (s *Shared) CatalogueRegistry() *prometheus.Registry { return s.catalogue }

// Leave makes the node report that it is not ready, so that load balancers stop sending it requests.
// The node continues to serve requests.
func (s *Shared) Leave() { s.leaving.Store(true) }

// Leaving reports whether the node has begun to tell load balancers that it is not ready, after a call of Leave.
func (s *Shared) Leaving() bool { return s.leaving.Load() }

// Refused records in the metrics that a request was refused because it exceeded the given limit. Call it for
// refusals that are not sent as a limits.Error, which is counted automatically.
func (s *Shared) Refused(by limits.Limit) { s.Metrics.countRefusal(by) }

// RequireCluster returns CodeNotReady until this node knows its cluster. A restarted member does not
// know it until it has applied its log. Until then it knows no accounts, and must not report a token as
// invalid.
func (s *Shared) RequireCluster() error {
	if _, formed := s.clusterID(); !formed {
		return command.Errorf(command.CodeNotReady,
			"this node is still starting, or not a member of a cluster yet; try again, or ask another node")
	}
	return nil
}

// CatchUp waits until this node has applied everything that was committed when it was called.
func (s *Shared) CatchUp(ctx context.Context) error {
	index, err := s.freshness.ReadIndex(ctx)
	if err != nil {
		return err
	}
	return s.waitUntil(ctx, index)
}

// waitUntil waits until this node has applied index.
func (s *Shared) waitUntil(ctx context.Context, index uint64) error {
	if err := s.reader.WaitApplied(ctx, index); err != nil {
		return command.Errorf(command.CodeNotReady, "this node has not caught up with index %d in time", index)
	}
	return nil
}

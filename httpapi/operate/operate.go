// Package operate serves operators: the state of the cluster, changes of its membership, join tokens,
// settings and backups, and the probes that watch a node from outside.
//
// It only checks permissions. The leader refuses unsafe changes of the membership.
package operate

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/sync/singleflight"

	"github.com/dapple-catalogue/dapple/cluster"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/internal/diagnosis"
)

// Config holds the dependencies of the endpoints for operators. All fields are required.
type Config struct {
	Cluster Cluster
	// StateDigest waits until this node has digested its state as of the entry at index and returns the
	// digest.
	StateDigest func(ctx context.Context, index uint64) (string, error)
	// Backups makes backups of the node's state.
	Backups BackupSource
}

// Cluster gives the operator's endpoints access to the cluster's status and membership through this node.
// *cluster.Member implements it.
type Cluster interface {
	// Status describes the cluster as this node sees it. It returns within the context's deadline.
	Status(ctx context.Context) cluster.Status
	// ReadyWithout returns an error with the reason if the node cannot serve reads or knows no leader that
	// accepts writes. Otherwise it returns the members that the leader cannot reach.
	ReadyWithout(ctx context.Context) (missing []cluster.Missing, err error)
	// ChangeMember changes the cluster's membership, and waits until the change is committed or the context ends.
	// It returns the index of the change in the log. Every error wraps a command.Error.
	ChangeMember(ctx context.Context, c cluster.MemberChange) (index uint64, err error)
	// CollectReports asks all members for their report on a topic.
	CollectReports(ctx context.Context, topic diagnosis.Topic, wait time.Duration) []diagnosis.Report
	// ConfirmTime tells the only voter that its clock is right.
	ConfirmTime(ctx context.Context, now time.Time) error
	// TimeForLeader extends a time limit that suits a local network by the time to connect to a distant leader.
	TimeForLeader(onLAN time.Duration) time.Duration
	// JoinFlags returns the command-line flags that a new node needs to connect to this cluster and to have the
	// same settings.
	JoinFlags() []string
}

// Operator serves the routes with which people operate the cluster.
type Operator struct {
	Config
	node, version string
	metrics       http.Handler
	// archives lets concurrent requests share one archive for a bug report.
	archives singleflight.Group
}

// New returns the Operator of a node. It fails if the configuration is incomplete.
func New(cfg Config, shared *edge.Shared, name, version string) (*Operator, error) {
	if cfg.Cluster == nil || cfg.StateDigest == nil || cfg.Backups == nil {
		return nil, errors.New("incomplete configuration")
	}
	return &Operator{Config: cfg, node: name, version: version, metrics: newMetricsPage(prometheus.Gatherers{shared.Registry(), shared.CatalogueRegistry()})}, nil
}

// Routes returns the routes of the package.
func (o *Operator) Routes() []edge.Route {
	return slices.Concat(o.probeRoutes(), o.statusRoutes(), o.reportRoutes(), o.memberRoutes(), o.timeRoutes(), o.joinTokenRoutes(), o.backupRoutes(), settingRoutes(), configRoutes(), upgradeRoutes())
}

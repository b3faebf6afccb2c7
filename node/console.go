package node

import (
	"context"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/dapple-catalogue/dapple/console"
)

// serveConsole adds the web console to the API, unless it is turned off.
func (n *Node) serveConsole(cfg Config) error {
	if !cfg.Console {
		return nil
	}
	issuers, err := cfg.Auth.LoginIssuers()
	if err != nil {
		return err
	}
	pages, err := console.New(console.Config{
		API: n.server.Handler(), Node: cfg.NodeID, Version: cfg.Version, Issuers: issuers, LongReads: n.server.Limits().LongReads,
		Load: n.metrics, Metrics: prometheus.Gatherers{n.metrics, n.catalogueMetrics}, FollowerLag: n.followerLag,
	})
	if err == nil {
		n.server.Handle(console.Root, pages)
		n.console = pages
	}
	return err
}

// followerLag returns how many entries the slowest follower has yet to apply, 0 unless this node leads.
func (n *Node) followerLag(ctx context.Context) (lag uint64) {
	const fresh = 5 // seconds: a new leader may still have responses from an earlier term
	if !n.cluster.IsLeader() {
		return 0
	}
	for _, m := range n.cluster.Status(ctx).Members {
		if m.Contact != nil && *m.Contact <= fresh {
			lag = max(lag, m.Lag)
		}
	}
	return lag
}

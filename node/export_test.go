package node

import (
	"context"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// RaiseFeaturesNow raises the feature level if the node leads and may raise it. It returns the level of the node's state.
func (n *Node) RaiseFeaturesNow(ctx context.Context) uint64 {
	n.raiseIfLeading(ctx)
	level, _ := n.readState(kv.FeatureLevel) // 0 fails the test
	return level
}

// ReportedLevels returns the feature levels that the reachable members report, by name.
func (n *Node) ReportedLevels(ctx context.Context) map[string]uint64 {
	levels := map[string]uint64{}
	for _, m := range n.cluster.Status(ctx).Members {
		if m.Reachable {
			levels[m.Name] = m.Features
		}
	}
	return levels
}

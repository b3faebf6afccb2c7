package node

import (
	"context"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// RaiseFeaturesNow raises the feature level if the node leads and may raise it. It returns the level of the node's state.
func (n *Node) RaiseFeaturesNow(ctx context.Context) uint64 {
	n.ifLeading(ctx, "the feature level could not be raised", n.raiseFeatures)
	level, _ := readState(n, kv.FeatureLevel) // 0 fails the test
	return level
}

// MembersAt counts the reachable members that report a feature level.
func (n *Node) MembersAt(ctx context.Context, level uint64) (count int) {
	for _, m := range n.cluster.Status(ctx).Members {
		if m.Reachable && m.Features == level {
			count++
		}
	}
	return count
}

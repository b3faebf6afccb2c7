package node

import (
	"context"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/upgrade"
	"github.com/dapple-catalogue/dapple/command"
)

// featureInterval is the interval at which the leader compares the feature level of the cluster with
// the levels that its members support.
const featureInterval = 5 * time.Second

// raiseIfLeading is the only periodic task that the leader runs at any feature level.
func (n *Node) raiseIfLeading(ctx context.Context) {
	n.ifLeading(ctx, "the feature level could not be raised", n.raiseFeatures)
}

// raiseFeatures raises the cluster's feature level to the highest one that every member supports. That
// happens at the end of a rolling upgrade.
func (n *Node) raiseFeatures(ctx context.Context) error {
	level, err := n.readState(kv.FeatureLevel)
	if err != nil || level >= n.newest {
		return err
	}
	common := n.newest
	for _, m := range n.cluster.Status(ctx).Members {
		if !m.Reachable {
			return nil // an unreachable member may return with an older version
		}
		common = min(common, m.Features)
	}
	if common <= level {
		return nil
	}
	if err := n.announceUpgrade(common); err != nil {
		return err
	}
	if err := n.proposeOwn(ctx, command.TypeRaiseFeatures, &command.RaiseFeatures{Level: uint32(common)}); err != nil {
		return err
	}
	n.logger.Info("the feature level of the cluster has been raised", "from", level, "to", common)
	return nil
}

// heldLevel returns the feature level that a node with --hold-feature-level reports as the highest that it
// supports: the cluster's current level. That blocks the upgrade, because a leader of any version raises the level
// only if all members report a higher one.
func (n *Node) heldLevel() (uint64, error) {
	n.logger.Warn("this node holds the feature level: features of a new version stay off until you restart it without --hold-feature-level")
	return n.readState(kv.FeatureLevel)
}

// newHoldGauge returns the metric that reveals a forgotten --hold-feature-level.
func newHoldGauge(holds bool) prometheus.Gauge {
	gauge := prometheus.NewGauge(prometheus.GaugeOpts{
		Name: "dapple_feature_level_held", Help: "1 if this node runs with --hold-feature-level, else 0.",
	})
	if holds {
		gauge.Set(1)
	}
	return gauge
}

// announcementAge is the maximum age of the log message that lists the settings that a new feature level will
// activate. If the message is older, the leader repeats it before it raises the level.
const announcementAge = time.Minute

// announcement records when, and for which feature level, the node last logged the stored settings that take effect
// at that level.
type announcement struct {
	sync.Mutex
	level uint64
	at    time.Time
}

// announceWhenReady logs which stored settings will take effect at this version's feature level, as soon as the
// node has caught up with the cluster. In a rolling upgrade, that is long before the cluster reaches that level.
func (n *Node) announceWhenReady(ctx context.Context) {
	reached, err := n.readState(func(v kv.View) (bool, error) { return kv.Reached(v, n.newest) })
	if err != nil || reached || !n.awaitCatchUp(ctx) {
		return
	}
	if err := n.announceUpgrade(n.newest); err != nil && ctx.Err() == nil {
		n.logger.Warn("the effects of the upgrade could not be listed", "error", err)
	}
}

// announceUpgrade logs the stored settings that will take effect when the cluster's feature level rises to level.
func (n *Node) announceUpgrade(level uint64) error {
	n.announced.Lock()
	defer n.announced.Unlock()
	if n.announced.level == level && time.Since(n.announced.at) < announcementAge {
		return nil
	}
	plan, err := n.readState(func(v kv.View) (upgrade.Plan, error) {
		return upgrade.List(v, level, n.cluster.Now().UnixMicro(), upgrade.Looks)
	})
	if err != nil || plan.From == plan.To {
		return err
	}
	n.logger.Info("the feature level rises when all members run this version", "from", plan.From, "to", plan.To, "settings_that_start_to_act", len(plan.Effects))
	for _, e := range plan.Effects {
		n.logger.Warn("a stored setting starts to act when the feature level rises", "rse", e.RSE, "setting", e.Setting,
			"files", e.Files, "bytes", e.Bytes, "records", e.Records, "at_least", e.AtLeast, "action", e.Action)
	}
	for _, scratch := range plan.ScratchSpace {
		n.logger.Info("an RSE keeps last copies once the feature level has risen", "rse", scratch.RSE, "advice", scratch.Advice)
	}
	n.announced.level, n.announced.at = level, time.Now()
	return nil
}

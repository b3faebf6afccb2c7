package node

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/cluster"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/timing"
)

// Handlers and the leader's periodic work assume at least kv.PreviousFeatureLevel. Below it, a node serves only what
// operators need to let the level rise. A state that is still being replayed can show any lower level, so a node
// refuses requests at such a level, but never stops because of it.

// levelWait records a node's wait for kv.PreviousFeatureLevel.
type levelWait struct {
	isOver atomic.Bool
	// refusal says why the wait is not over. It is nil until the node has looked for the reason.
	refusal atomic.Pointer[command.Error]
}

// obstacleTimeout limits one search for the reason why the level does not rise.
const obstacleTimeout = 5 * time.Second

// hasServedLevel reports whether this node's state has at least kv.PreviousFeatureLevel. The level never falls, so
// from then on this costs one atomic load.
func (n *Node) hasServedLevel() bool {
	if n.levelWait.isOver.Load() {
		return true
	}
	reached, err := n.readState(func(v kv.View) (bool, error) { return kv.Reached(v, kv.PreviousFeatureLevel) })
	if err != nil || !reached {
		return false
	}
	n.levelWait.isOver.Store(true)
	return true
}

// checkLevel returns nil if this node may serve the catalogue, and otherwise CodeNotReady with the obstacle. It never
// waits, and calls no other node.
func (n *Node) checkLevel() error {
	if n.hasServedLevel() {
		return nil
	}
	if refusal := n.levelWait.refusal.Load(); refusal != nil {
		return refusal
	}
	return command.Errorf(command.CodeNotReady, "this node is still starting; try again, or ask another node")
}

// watchLevel keeps the error of checkLevel up to date, until the node may serve the catalogue or ctx ends. It logs
// each new obstacle.
func (n *Node) watchLevel(ctx context.Context, version string) {
	logged := ""
	for !n.hasServedLevel() {
		refusal, hasCaughtUp := n.explainLevel(ctx, version)
		if ctx.Err() != nil || n.hasServedLevel() {
			return
		}
		n.levelWait.refusal.Store(refusal)
		if hasCaughtUp && refusal.Message != logged {
			logged = refusal.Message
			n.logger.Warn(logged)
		}
		if timing.Sleep(ctx, readyInterval) != nil {
			return
		}
	}
}

// explainLevel returns the error for requests to a node whose state is below kv.PreviousFeatureLevel. The error speaks
// of the cluster's level only if the node has caught up.
func (n *Node) explainLevel(ctx context.Context, version string) (refusal *command.Error, hasCaughtUp bool) {
	ctx, cancel := context.WithTimeout(ctx, n.cluster.TimeForLeader(obstacleTimeout))
	defer cancel()
	var level uint64
	err := n.cluster.Ready(ctx)
	if err == nil {
		level, err = n.readState(kv.FeatureLevel)
	}
	if err != nil {
		return command.Errorf(command.CodeNotReady, "this node cannot serve the catalogue yet: %v", err), false
	}
	return command.Errorf(command.CodeNotReady,
		"the cluster has feature level %d, and this version serves the catalogue from level %d on: %s; see docs/operate/upgrading.md",
		level, kv.PreviousFeatureLevel, levelObstacles(n.cluster.Status(ctx), version, n.cluster.ExpiryPaused())), true
}

// levelObstacles says what keeps the leader from raising the level to kv.PreviousFeatureLevel. version is that of this
// program. Members do not report the hold itself, but only the level that they hold.
func levelObstacles(status cluster.Status, version string, isClockInDoubt bool) string {
	var obstacles []string
	for _, m := range status.Members {
		switch {
		case !m.Reachable:
			obstacles = append(obstacles, fmt.Sprintf("member %s is unreachable (start it, or remove it)", m.Name))
		case m.Features >= kv.PreviousFeatureLevel:
		case m.Version == version:
			obstacles = append(obstacles, fmt.Sprintf("member %s holds the level (restart it without --hold-feature-level)", m.Name))
		default:
			obstacles = append(obstacles, fmt.Sprintf("member %s runs version %s (restart it with this version, and without a hold)", m.Name, m.Version))
		}
	}
	switch {
	case isClockInDoubt:
		obstacles = append(obstacles, "the cluster's clock is in doubt (see dapple cluster status)")
	case status.Writes != nil && !status.Writes.Accepted():
		obstacles = append(obstacles, "the cluster accepts no writes: "+status.Writes.Reason)
	}
	if len(obstacles) == 0 {
		return "the level is about to rise"
	}
	return strings.Join(obstacles, ", and ")
}

// checkCommand is the leader's check of each command before it enters the log. A member of an older version serves the
// catalogue at any level, so the leader refuses the writes that such a member forwards.
func (n *Node) checkCommand(c *command.Command) error {
	if !n.hasServedLevel() && !isForAnyLevel(c.Type, c.Payload) {
		return n.checkLevel()
	}
	return n.machine.Check(c)
}

// isForAnyLevel reports whether the cluster itself, a login or a route under /cluster/ needs a command. Members that know
// the type of such a command know all its fields.
func isForAnyLevel(t command.Type, payload []byte) bool {
	switch t {
	case command.TypeTermStart, command.TypeRegisterSession, command.TypeGenesis, command.TypeDigest, command.TypeRaiseFeatures,
		command.TypeRevokeToken, command.TypeRevokeAccountTokens, command.TypeSetPassword, command.TypeDeleteAPIKey,
		command.TypeRotateSigningKey, command.TypeDeleteSigningKey, command.TypeAddJoinToken, command.TypeUseJoinToken:
		return true
	case command.TypeSetSetting:
		var set command.SetSetting
		return proto.Unmarshal(payload, &set) == nil && len(set.Options) == 0 // options come from Rucio's /config
	case command.TypeOnce:
		var once command.Once
		if proto.Unmarshal(payload, &once) != nil {
			return false
		}
		wrapped := command.Type(once.Type)
		isOIDCLogin := wrapped == command.TypeSetMetadata && len(once.Payload) == 0 // it changes no DID
		return isOIDCLogin || wrapped != command.TypeOnce && isForAnyLevel(wrapped, once.Payload)
	default:
		return false
	}
}

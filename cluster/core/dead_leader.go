package core

import (
	"context"
	"time"

	"github.com/hashicorp/raft"
)

// replaceDeadLeaders starts an early election whenever the leader's process has died, until the node ends.
func (c *Core) replaceDeadLeaders() {
	layer := c.Raft().Layer
	for {
		v := c.Leadership.Get()
		if v.LeaderID != "" && v.LeaderID != c.ServerID() && !layer.IsConnected(v.LeaderID) && !c.Stopping.Load() {
			c.replaceIfDead(v)
		}
		select {
		case <-layer.Disconnects():
		case <-v.Changed:
		case <-c.Ctx.Done():
			return
		}
	}
}

// replaceIfDead takes part in an early election if the leader's port is closed. It gives up if the leader connects
// again, or after about a heartbeat timeout. Raft's own timer keeps running meanwhile.
func (c *Core) replaceIfDead(v View) {
	r, end := c.Raft(), time.Now().Add(c.TimeFor(v.LeaderID, usualHeartbeat))
	ctx, cancel := context.WithDeadline(v.Epoch, end)
	defer cancel()
	if !r.Layer.IsPortClosed(ctx, v.LeaderID, c.Locate(v.LeaderID, c.listedAddress(v.LeaderID))) {
		return
	}
	isDead := func() bool { return time.Now().Before(end) && !r.Layer.IsConnected(v.LeaderID) }
	if r.trans.ElectEarly(ctx, raft.ServerID(v.LeaderID), v.Term, isDead) {
		c.Log.Info("the leader's process is gone: starting an election at once", "leader", v.LeaderID)
		<-ctx.Done() // do not stand twice for one view
	}
}

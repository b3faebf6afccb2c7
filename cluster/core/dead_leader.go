package core

import (
	"context"
	"time"

	"github.com/hashicorp/raft"
)

// These times apply to a LAN. They grow with the round trip and with the heartbeat timeout.
const (
	// redialPatience is the time in which a leader must respond to a dial after its connections have ended. With a
	// lower value, a reset of all connections deposes a busy leader more often.
	redialPatience = 125 * time.Millisecond
	// usualSilence is the silence after which a follower probes its leader's host. It must exceed the pause between
	// heartbeats, or idle followers would probe.
	usualSilence = 300 * time.Millisecond
	// hostPatience is the length of that probe. It ends with the lease of a leader that is only cut off, so a
	// blackout that the leader survives causes no election.
	hostPatience = usualHeartbeat - usualSilence
)

// replaceDeadLeaders starts an early election whenever the leader's process or host has died, until the node ends.
func (c *Core) replaceDeadLeaders() {
	for {
		v := c.Leadership.Get()
		var again <-chan time.Time
		if v.LeaderID != "" && v.LeaderID != c.ServerID() && !v.Stalled && !c.Stopping.Load() {
			again = time.After(c.replaceIfDead(v))
		}
		select {
		case <-again:
		case <-c.Raft().Layer.Disconnects():
		case <-v.Changed:
		case <-c.Ctx.Done():
			return
		}
	}
}

// replaceIfDead probes a leader whose connections are silent or have ended, and takes part in an early election if
// the probe fails. It returns the time until the next check.
func (c *Core) replaceIfDead(v View) time.Duration {
	layer, id := c.Raft().Layer, v.LeaderID
	ended, silence := !layer.IsConnected(id), c.scaleTimeout(usualSilence)+followerRoundTrips*c.RoundTrip(id)
	patience, cause := hostPatience, "the leader's host is silent"
	if ended {
		patience, cause = redialPatience, "the leader's process is gone"
	} else if left := silence - time.Since(layer.LastHeard(id)); left > 0 {
		return left
	}
	if isDead := layer.Probe(v.Epoch, id, c.Locate(id, c.listedAddress(id)), ended, c.TimeFor(id, patience)); isDead() {
		c.electEarly(v, isDead, cause)
	}
	return silence
}

// electEarly takes part in an early election. It gives up at a sign of life of the leader, or after about a
// heartbeat timeout. Raft's own timer keeps running meanwhile.
func (c *Core) electEarly(v View, isDead func() bool, cause string) {
	end := time.Now().Add(c.TimeFor(v.LeaderID, usualHeartbeat))
	ctx, cancel := context.WithDeadline(v.Epoch, end)
	defer cancel()
	suspects := func() bool { return time.Now().Before(end) && isDead() }
	if c.Raft().trans.ElectEarly(ctx, raft.ServerID(v.LeaderID), v.Term, suspects) {
		c.Log.Info(cause+": starting an election at once", "leader", v.LeaderID)
		<-ctx.Done() // do not stand twice for one view
	}
}

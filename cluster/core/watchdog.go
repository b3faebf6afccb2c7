package core

import (
	"errors"
	"fmt"
	"time"
)

// WatchHealth fails the node if its disk hangs, its log was deleted or its state machine has stopped,
// and keeps the size of the log within bounds. The only voter waits for a hanging disk instead, because no
// other node could replace it.
func (c *Core) WatchHealth() {
	tick := time.NewTicker(min(time.Second, c.Config.StallLimit/4))
	defer tick.Stop()
	warned := false
	for {
		select {
		case <-tick.C:
		case <-c.Ctx.Done():
			return
		}
		stall := c.LogStall()
		if stall != nil && (c.Voters() > 1 || !c.IsLeader()) {
			// This node would never respond again. If there are other voters, they have elected one of themselves by now,
			// because a stuck leader stops its heartbeats after Config.SilentAfter.
			c.Fail(stall)
			return
		}
		if stall != nil && !warned {
			c.Log.Error("writes wait until the disk responds again", "error", stall)
		}
		warned = stall != nil
		if err := c.Config.Machine.Err(); err != nil {
			c.Fail(fmt.Errorf("the state machine has stopped: %w", err))
			return
		}
		if err := errors.Join(c.Store.CheckFiles(), c.NoteFormed()); err != nil {
			c.Fail(err)
			return
		}
		c.tuneLog()
	}
}

// LogStall returns an error while a write of the log takes longer than Config.StallLimit.
func (c *Core) LogStall() error {
	if d := c.Store.Stuck(); d > c.Config.StallLimit {
		return fmt.Errorf("a write of the log has been stuck for %s", d.Round(time.Second))
	}
	return nil
}

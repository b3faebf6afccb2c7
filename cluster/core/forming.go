package core

import (
	"context"
	"fmt"

	"github.com/dapple-catalogue/dapple/cluster/nodefile"
)

// FirstVoters returns the number of voters that a new cluster waits for, or 0 once the cluster has formed.
func (c *Core) FirstVoters() int {
	m := c.Identity()
	return max(m.Forming, m.JoinedForming)
}

// IsForming reports whether a new cluster has yet to reach the number of voters that it was configured to start
// with.
func (c *Core) IsForming() bool { return c.Voters() < c.FirstVoters() }

// CheckFormed lets the leader of a new cluster accept writes once the cluster has all expected voters. An
// earlier write might be stored only on the node that formed the cluster.
func (c *Core) CheckFormed(epoch context.Context) {
	if c.Leadership.Get().Open || c.Voters() < c.Identity().Forming || epoch.Err() != nil {
		return
	}
	if err := c.UpdateIdentity(func(m *nodefile.Identity) { m.Forming = 0 }); err != nil {
		c.Fail(err)
		return
	}
	c.Log.Info("the cluster is formed", "voters", c.Voters())
	c.Leadership.MarkProgress(epoch, true, true)
}

// FormingMessage says why a new cluster accepts no writes yet.
func (c *Core) FormingMessage() string {
	return fmt.Sprintf("forming: %d of %d voters", c.Voters(), c.Identity().Forming)
}

// NoteFormed saves in the node's identity that a new cluster has reached its expected number of voters. Followers
// save it too, so that one that later leads with fewer voters does not wait for more. On the leader, CheckFormed
// must also run before writes are accepted.
func (c *Core) NoteFormed() error {
	leading := c.Leadership.Get().Leading
	if c.FirstVoters() == 0 || c.IsForming() {
		return nil
	}
	return c.UpdateIdentity(func(m *nodefile.Identity) {
		m.JoinedForming = 0
		if !leading {
			m.Forming = 0
		}
	})
}

package core

import (
	"github.com/dapple-catalogue/dapple/cluster/nodefile"
	"github.com/dapple-catalogue/dapple/command"
)

// Identity returns this node's name, its cluster, and its incarnation: an id that changes if the node starts again
// with an empty data folder.
func (c *Core) Identity() nodefile.Identity {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.identity
}

// UpdateIdentity changes the node's identity, durably before it returns.
func (c *Core) UpdateIdentity(change func(*nodefile.Identity)) error {
	c.identityWrite.Lock()
	defer c.identityWrite.Unlock()
	before := c.Identity()
	next := before
	change(&next)
	if next == before {
		return nil
	}
	if err := c.Config.Reserve.Write(func() error { return nodefile.SaveIdentity(c.Config.Folder, next) }); err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.identity = next
	return nil
}

// ServerID returns the id that Raft knows this node by.
func (c *Core) ServerID() string { return c.Identity().ServerID() }

// Phase describes the step that this node must finish before it takes part in the cluster, or returns "" if
// it takes part.
func (c *Core) Phase() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.phase
}

// SetPhase sets the description of the step that this node must finish before it takes part in the cluster. It
// reports whether the description has changed.
func (c *Core) SetPhase(phase string) (news bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	news, c.phase = phase != c.phase, phase
	return news
}

// Absent returns why this node does not take part in its cluster, or nil if it does.
func (c *Core) Absent() *command.Error {
	if err := c.Gone(); err != nil {
		return err
	}
	switch phase := c.Phase(); {
	case phase == "":
		return nil
	case c.Identity().Started: // the node is already a member, and is restarting or has changed its address
		return command.Errorf(command.CodeNotReady, "%s", phase)
	default:
		return command.Errorf(command.CodeNotReady, "not a member yet: %s", phase)
	}
}

package members

import (
	"context"

	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/cluster/join"
	"github.com/dapple-catalogue/dapple/cluster/read"
	"github.com/dapple-catalogue/dapple/cluster/watch"
	"github.com/dapple-catalogue/dapple/cluster/write"
	"github.com/dapple-catalogue/dapple/command"
)

// Members changes the membership, for operators and for nodes that join. It is safe for concurrent use.
type Members struct {
	*core.Core
	join  *join.Joiner
	watch *watch.Watcher
	read  *read.Reader
	write *write.Writer

	membership contextLock // serialises membership changes
	repeats    core.RepeatedMessages
}

// New returns the Members of a node.
func New(c *core.Core, j *join.Joiner, w *watch.Watcher, r *read.Reader, wr *write.Writer) *Members {
	return &Members{Core: c, join: j, watch: w, read: r, write: wr, membership: make(contextLock, 1)}
}

// contextLock is a lock whose callers give up when their context ends, because a membership change may wait
// long for a majority. The channel holds a token while the lock is held.
type contextLock chan struct{}

// lock waits for the lock. If ctx ends before, it returns a CodeDeadline error.
func (t contextLock) lock(ctx context.Context) *command.Error {
	select {
	case t <- struct{}{}:
		if ctx.Err() == nil {
			return nil
		}
		t.unlock()
	case <-ctx.Done():
	}
	return command.Errorf(command.CodeDeadline, "another change of the membership took too long: repeat the command")
}

// tryLock takes the lock if it is free.
func (t contextLock) tryLock() bool {
	select {
	case t <- struct{}{}:
		return true
	default:
		return false
	}
}

func (t contextLock) unlock() { <-t }

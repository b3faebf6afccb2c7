package read

import (
	"context"
	"time"

	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/command"
)

// HeardWithin returns an error if this node has not heard from a leader within limit. On the leader, it instead
// requires that a majority of the voters has confirmed its leadership within limit, or does so now, and returns
// the commit index of that moment. On other nodes the index is 0.
func (r *Reader) HeardWithin(ctx context.Context, limit time.Duration) (uint64, error) {
	if err := r.Absent(); err != nil {
		return 0, err
	}
	for {
		v := r.Leadership.Get()
		if !v.Leading {
			return 0, r.heardWithin(v, limit)
		}
		if last, ever := r.Leadership.LastConfirmed(v.Term); ever && time.Since(last.At) <= limit {
			return last.Index, nil
		}
		index, err := r.Confirm(ctx)
		if err == nil {
			return index, nil
		}
		// Retry after a pause. The loop ends soon, because a leader that no majority confirms steps down.
		if !r.AwaitView(ctx, v, core.Jitter(confirmPause)) {
			return 0, err
		}
	}
}

// heardWithin returns an error if this node, which is not the leader, has not heard from a leader within limit.
func (r *Reader) heardWithin(v core.View, limit time.Duration) error {
	at := r.LastHeard(v)
	if at.IsZero() {
		return command.Errorf(command.CodeNotReady, "this node has not heard from a leader yet")
	}
	if age := time.Since(at); age > limit {
		return command.Errorf(command.CodeNotReady, "this node has not heard from a leader for %s", age.Round(time.Millisecond))
	}
	return nil
}

// LeaderContact returns the age of the leader's last message, or on the leader of its last
// confirmation by a majority. It returns false if there was none.
func (r *Reader) LeaderContact() (time.Duration, bool) {
	at := r.LastHeard(r.Leadership.Get())
	return time.Since(at), !at.IsZero()
}

// KnowsLeader reports whether this node knows of a working leader, even one that it cannot catch up with.
func (r *Reader) KnowsLeader() bool { return r.watch.KnowsLeader() }

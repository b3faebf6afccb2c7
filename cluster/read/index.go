package read

import (
	"context"
	"encoding/binary"
	"time"

	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/command"
)

// ReadIndex returns a log index that covers every write that any client had seen when ReadIndex was called. A
// read is linearizable once the state has applied that index. ReadIndex retries while leaders change, until
// ctx ends or, without a deadline, for Config.ProposeTimeout. An error is always a *command.Error.
func (r *Reader) ReadIndex(ctx context.Context) (uint64, error) {
	if err := r.watch.Unable(); err != nil { // fail at once if no leader can be asked, because clients may retry often
		return 0, err
	}
	ctx, cancel := r.Bounded(ctx)
	defer cancel()
	ctx, cancel = context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(r.watch.Enough(), cancel)()
	for {
		if err := r.watch.Unable(); err != nil {
			return 0, err
		}
		v := r.Leadership.Get()
		index, err := r.readIndex(ctx, v)
		if err == nil {
			return index, nil
		}
		if !r.AwaitView(ctx, v, core.Jitter(confirmPause)) {
			if lost := r.watch.NoQuorum(); lost != nil {
				err = lost
			}
			return 0, err
		}
	}
}

// readIndex makes one attempt: it asks the voters if this node is the leader, and otherwise asks the leader.
func (r *Reader) readIndex(ctx context.Context, v core.View) (uint64, *command.Error) {
	switch {
	case v.Leading:
		return r.Confirm(ctx)
	case v.LeaderAddr != "":
		return r.asks.awaitNext(ctx, r.Ctx)
	default:
		return 0, r.watch.NoLeader()
	}
}

// askLeader asks the leader for a read index, in one call for all reads that were waiting when it began. The call
// is cancelled when the leader or the term changes, because a leader that is cut off may never respond.
func (r *Reader) askLeader() (uint64, *command.Error) {
	v := r.Leadership.Get()
	if v.Leading || v.LeaderAddr == "" {
		return 0, command.Errorf(command.CodeNoLeader, "the leader has just changed")
	}
	// Allow time for the leader to confirm its leadership with the voters: it may have to finish one round of calls
	// before it starts the one for this request. Its round trip to a voter is at most the sum of this node's round
	// trips to the leader and to that voter.
	ctx, cancel := context.WithTimeout(v.Epoch, r.TimeFor(v.LeaderID, core.ProbeTime)+r.roundTime())
	defer cancel()
	code, body, err := r.CallMember(ctx, v.LeaderID, core.MethodReadIndex, nil)
	if err != nil {
		r.watch.Suspect(v)
		return 0, &command.Error{Code: command.CodeNotReady, Message: "the leader cannot be reached", Err: err}
	}
	if code != command.CodeOK {
		return 0, command.Errorf(code, "the leader answers: %s", body)
	}
	index, k := binary.Uvarint(body)
	if k <= 0 || k != len(body) {
		return 0, &command.Error{Code: command.CodeInternal, Message: "the leader's answer cannot be read", Err: core.ErrWire}
	}
	return index, nil
}

// HandleReadIndex serves another node's request for a read index. It confirms with a majority of the voters that
// this node is still the leader, and responds with its commit index. It never forwards the request.
func (r *Reader) HandleReadIndex(ctx context.Context, _ []byte) (command.Code, []byte) {
	index, err := r.Confirm(ctx)
	if err != nil {
		return err.Code, []byte(err.Message)
	}
	return command.CodeOK, binary.AppendUvarint(nil, index)
}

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

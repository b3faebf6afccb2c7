package read

import (
	"context"
	"encoding/binary"

	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/command"
)

// ReadIndex returns a log index that covers every write that any client had seen when ReadIndex was called. A
// read is linearizable once the state has applied that index. ReadIndex retries while leaders change, until
// ctx ends or, without a deadline, for Config.ProposeTimeout. An error is always a *command.Error.
func (r *Reader) ReadIndex(ctx context.Context) (uint64, error) {
	ctx, cancel := r.Bounded(ctx)
	defer cancel()
	for {
		v := r.Leadership.Get()
		if err := r.Absent(); err != nil {
			// A member that is restarting will soon take part again, so wait for that as for an election.
			if r.Gone() == nil && r.Identity().Started && r.AwaitView(ctx, v, core.Jitter(confirmPause)) {
				continue
			}
			return 0, err
		}
		if v.Stalled {
			return 0, errStalled
		}
		if err := r.watch.NoQuorum(); err != nil { // fail at once if no leader can be asked, because clients may retry often
			return 0, err
		}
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

var errStalled = command.Errorf(command.CodeNotReady,
	"this node has not caught up with the leader, because its disk has stalled; retry, or ask another node")

// CheckStall returns a *command.Error while this node has heard a later leader, and cannot follow it because a write
// to its log hangs. Waiting for a log index is then futile.
func (r *Reader) CheckStall() error {
	if r.Leadership.Get().Stalled {
		return errStalled
	}
	return nil
}

// AwaitUnlessStalled waits until the state has applied index. It fails if ctx or the node ends, or as soon as CheckStall
// would.
func (r *Reader) AwaitUnlessStalled(ctx context.Context, index uint64) error {
	for r.Config.Machine.AppliedIndex() < index {
		v := r.Leadership.Get()
		if v.Stalled {
			return errStalled
		}
		wait, cancel := context.WithCancel(ctx)
		stop := context.AfterFunc(v.Epoch, cancel) // a stall begins a new epoch
		err := r.Config.Machine.WaitApplied(wait, index)
		stop()
		cancel()
		if r.Leadership.Get().Epoch == v.Epoch {
			return err
		}
	}
	return nil
}

// readIndex makes one attempt: it asks the voters if this node is the leader, and otherwise asks the leader.
func (r *Reader) readIndex(ctx context.Context, v core.View) (uint64, *command.Error) {
	switch {
	case v.Leading:
		return r.confirms.awaitNext(ctx, r.Ctx, r.watch.Enough().Done())
	case v.LeaderAddr != "":
		return r.asks.awaitNext(ctx, r.Ctx, r.watch.Enough().Done())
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
	// Before the leader responds, it may confirm its leadership in a round of calls to the voters, and may first have
	// to finish an earlier round. The timeout allows for both. The leader's round-trip time to a voter is unknown
	// here, but is at most the sum of this node's round-trip times to the leader and to that voter.
	ctx, cancel := context.WithTimeout(v.Epoch, r.TimeFor(v.LeaderID, core.ProbeTime)+r.roundTime())
	defer cancel()
	// Send Raft's own term. The term of the view may be from before a vote for another leader.
	code, body, err := r.CallMember(ctx, v.LeaderID, core.MethodReadIndex, encodeTerm(r.Raft()))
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
func (r *Reader) HandleReadIndex(ctx context.Context, request []byte) (command.Code, []byte) {
	if index, ok := r.indexForVoter(request); ok {
		return command.CodeOK, binary.AppendUvarint(nil, index)
	}
	index, err := r.Confirm(ctx)
	if err != nil {
		return err.Code, []byte(err.Message)
	}
	return command.CodeOK, binary.AppendUvarint(nil, index)
}

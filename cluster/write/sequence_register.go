package write

import (
	"context"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/command"
)

// keepSequence registers a sequence for this node, and a new one whenever the state machine no longer knows it. A
// sequence stores the results of the node's commands, so that a retried command executes only once.
func (w *Writer) keepSequence() {
	for {
		v := w.Leadership.Get()
		if w.sequence.Load() == nil && (v.Ready || (!v.Leading && v.LeaderAddr != "")) {
			s, err := w.registerSequence(v)
			if err == nil {
				w.sequence.Store(s)
				w.Leadership.WakeAll()
				continue
			}
			w.Log.Debug("no sequence yet", "error", err)
			if !w.Sleep(core.Jitter(100*time.Millisecond), v.Changed) {
				return
			}
			continue
		}
		select {
		case <-v.Changed:
		case <-w.Ctx.Done():
			return
		}
	}
}

// registerSequence registers a new sequence for this node through the log. A sequence stores the results of the node's
// commands, so that each executes only once. Every attempt uses a new sequence id, because an earlier attempt that
// timed out may still be applied later. With its own id, that late attempt closes the sequence in use, which later
// commands detect. With the same id, it would silently clear that sequence's stored results.
func (w *Writer) registerSequence(v core.View) (*Sequence, error) {
	s, err := newSequence()
	if err != nil {
		return nil, err
	}
	payload, err := proto.Marshal(&command.RegisterSession{
		Session: s.id[:], Node: w.Config.NodeID, ServerId: w.ServerID(), HttpAddress: w.Config.HTTPAdvertise, Version: w.Config.Version,
	})
	if err != nil {
		return nil, err
	}
	cmd := command.Command{Type: command.TypeRegisterSession, Payload: payload}
	ctx, cancel := context.WithTimeout(v.Epoch, w.TimeFor(v.LeaderID, w.Config.ForwardTimeout))
	defer cancel()
	out, failure := w.sendDirect(ctx, v, cmd)
	if failure != nil {
		return nil, failure
	}
	if out.Code != command.CodeOK {
		return nil, command.Errorf(out.Code, "registering a sequence was refused: %s", out.Message)
	}
	return s, nil
}

// loseSequence forgets s if it is the current sequence, so that a new one is registered.
func (w *Writer) loseSequence(s *Sequence) {
	if s != nil && w.sequence.CompareAndSwap(s, nil) {
		w.Log.Warn("the sequence of commands was closed by another incarnation of this node; registering a new one")
		w.Leadership.WakeAll()
	}
}

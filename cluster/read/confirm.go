package read

import (
	"context"
	"encoding/binary"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/command"
)

// confirmPause is the time for which a voter is skipped after a call to it has failed, so that rounds which
// can do without it do not dial it each time. A read whose round has failed waits as long before the next one.
const confirmPause = 20 * time.Millisecond

// confirmer asks the voters whether this node leads. It belongs to the goroutine that runs its
// rounds.
type confirmer struct {
	r *Reader
	// turns hold, for each voter, the one call that may be on its way.
	turns map[raft.ServerID]chan struct{}
}

// Confirm returns what was committed when a majority of the voters knew no later leader than this node.
func (r *Reader) Confirm(ctx context.Context) (index uint64, err *command.Error) {
	return r.confirms.join(ctx, r.Ctx)
}

// ConfirmSoon has the voters asked, without waiting for them, so that this node knows how long it has surely led.
func (r *Reader) ConfirmSoon() { r.confirms.enter() }

// round returns what is committed, once a majority of the voters has answered that it knows no
// later term than this leader's.
//
// A later leader would have been elected by a majority, which stores its term before it grants a
// vote and never goes back; two majorities have a voter in common. So no later leader had been
// elected when the round began, and what is committed here is all that any node can have answered
// from. See DESIGN.md.
func (f *confirmer) round() (uint64, *command.Error) {
	r := f.r
	v, c := r.Leadership.Get(), r.Raft()
	if !v.Leading {
		return 0, command.Errorf(command.CodeNotLeader, "this node does not lead")
	}
	if !v.Ready {
		return 0, command.Errorf(command.CodeNotReady, "the new leader has not caught up")
	}
	now := core.Confirmation{Term: v.Term, At: time.Now(), Index: c.CommitIndex()}
	ctx, cancel := context.WithTimeout(v.Epoch, r.roundTime())
	defer cancel()
	if err := f.ask(ctx, c.ID, v.Term); err != nil {
		return 0, err
	}
	// This node's own answer, the last of them.
	if c.CurrentTerm() != v.Term || c.State() != raft.Leader {
		return 0, command.Errorf(command.CodeNotLeader, "the leader changed")
	}
	r.Leadership.Confirm(now)
	return now.Index, nil
}

// roundTime returns the time limit of a round, which allows for the most distant voter.
func (r *Reader) roundTime() time.Duration {
	limit, own := r.Config.Heartbeat, r.Raft().ID
	for _, s := range r.Servers() {
		if s.Suffrage == raft.Voter && s.ID != own {
			limit = max(limit, r.TimeFor(string(s.ID), core.ProbeTime))
		}
	}
	return limit
}

// ask returns nil once a majority of the voters, this node among them where it is one, has the
// term. It does not wait for the others.
func (f *confirmer) ask(ctx context.Context, own raft.ServerID, term uint64) *command.Error {
	servers := f.r.Servers()
	terms := make(chan uint64, len(servers))
	voters, have := 0, 0
	for _, s := range servers {
		if s.Suffrage != raft.Voter {
			continue
		}
		voters++
		if s.ID == own {
			have++
		}
	}
	need := voters/2 + 1
	if have >= need {
		return nil
	}
	for _, s := range servers {
		if s.Suffrage == raft.Voter && s.ID != own {
			turn := f.turn(s.ID)
			f.r.Tasks.Go(func() { f.r.askTerm(ctx, turn, s, terms) })
		}
	}
	return count(ctx, terms, term, need-have, voters-have)
}

// count takes the answers of so many voters, 0 for one that gave none, until enough have the term
// or cannot any more.
func count(ctx context.Context, terms <-chan uint64, term uint64, need, voters int) *command.Error {
	for need > 0 {
		if voters < need {
			return command.Errorf(command.CodeNotLeader, "too few voters confirm the leader")
		}
		select {
		case got := <-terms:
			voters--
			switch {
			case got > term:
				return command.Errorf(command.CodeNotLeader, "a voter is in term %d, later than the leader's %d", got, term)
			case got == term:
				need--
			}
		case <-ctx.Done():
			return command.Errorf(command.CodeNotLeader, "too few voters confirm the leader in time")
		}
	}
	return nil
}

func (f *confirmer) turn(id raft.ServerID) chan struct{} {
	if f.turns[id] == nil {
		f.turns[id] = make(chan struct{}, 1)
	}
	return f.turns[id]
}

// askTerm asks one voter, unless the round ends before its turn comes. The call itself outlives the
// round: cutting it off would cost a connection each time that a voter is the slower one.
func (r *Reader) askTerm(ctx context.Context, turn chan struct{}, s raft.Server, terms chan<- uint64) {
	select {
	case turn <- struct{}{}:
	case <-ctx.Done():
		return
	}
	defer func() { <-turn }()
	call, cancel := context.WithTimeout(r.Ctx, r.TimeFor(string(s.ID), core.ProbeTime))
	defer cancel()
	term, ok := r.callConfirm(call, s)
	terms <- term
	if !ok {
		r.Sleep(confirmPause, nil)
	}
}

// callConfirm returns the term of a voter; false if it, and no other server at its address, gave
// none.
func (r *Reader) callConfirm(ctx context.Context, s raft.Server) (term uint64, ok bool) {
	code, body, err := r.CallMember(ctx, string(s.ID), core.MethodConfirm, nil)
	if err != nil || code != command.CodeOK {
		return 0, false
	}
	term, k := binary.Uvarint(body)
	if k <= 0 || string(body[k:]) != string(s.ID) {
		return 0, false
	}
	return term, true
}

// HandleConfirm answers with this server's current term and its id. Raft keeps the term on disk
// before it can be seen here.
func (r *Reader) HandleConfirm(context.Context, []byte) (command.Code, []byte) {
	c := r.Raft()
	if c == nil {
		return command.CodeNotReady, nil
	}
	return command.CodeOK, append(binary.AppendUvarint(nil, c.CurrentTerm()), c.ID...)
}

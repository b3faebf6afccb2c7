package read

import (
	"context"
	"encoding/binary"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/command"
)

// confirmPause is the time for which the leader skips a voter after a failed call, when it asks the voters to
// confirm its leadership. Rounds of such calls that reach a majority without that voter then do not dial it each
// time. A read whose round has failed waits equally long before the next round.
const confirmPause = 20 * time.Millisecond

// confirmer asks the voters whether this node is still the leader, in rounds of one call per voter. Only the
// goroutine that runs these rounds may use it.
type confirmer struct {
	r *Reader
	// slots holds a semaphore for each voter, so that at most one call to it is in flight.
	slots map[raft.ServerID]chan struct{}
}

// Confirm asks a majority of the voters to confirm this node as the leader, and returns the commit index from
// before they were asked. Concurrent callers share one round of calls.
func (r *Reader) Confirm(ctx context.Context) (index uint64, err *command.Error) {
	return r.confirms.awaitNext(ctx, r.Ctx, nil)
}

// ConfirmSoon asks the voters in the background to confirm this node as the leader. That refreshes the time of the
// last confirmation by a majority, which tells how stale this node's reads may be.
func (r *Reader) ConfirmSoon() { r.confirms.addCaller(false) }

// confirmLeadership returns the commit index, once a majority of the voters has responded that it knows no
// later term than this leader's.
//
// A later leader would have been elected by a majority, which stores its term before it grants a
// vote and never goes back; two majorities have a voter in common. So no later leader had been
// elected when the round began, and this commit index covers everything that any node has
// served. See DESIGN.md.
func (f *confirmer) confirmLeadership() (uint64, *command.Error) {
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
	if err := f.askVoters(ctx, c.ID, v.Term); err != nil {
		return 0, err
	}
	// Check this node's own term and role last, after the other voters have confirmed them.
	if c.CurrentTerm() != v.Term || c.State() != raft.Leader {
		return 0, command.Errorf(command.CodeNotLeader, "the leader changed")
	}
	r.Leadership.Confirm(now)
	return now.Index, nil
}

// roundTime returns the timeout for asking the voters to confirm this leader, which allows for the most distant voter.
func (r *Reader) roundTime() time.Duration {
	limit, own := r.Config.Heartbeat, r.Raft().ID
	for _, s := range r.Servers() {
		if s.Suffrage == raft.Voter && s.ID != own {
			limit = max(limit, r.TimeFor(string(s.ID), core.ProbeTime))
		}
	}
	return limit
}

// askVoters returns nil once a majority of the voters has confirmed the term. This node counts if it is a
// voter. askVoters does not wait for the other voters.
func (f *confirmer) askVoters(ctx context.Context, own raft.ServerID, term uint64) *command.Error {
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
			slot := f.slotOf(s.ID)
			f.r.Tasks.Go(func() { f.r.askTerm(ctx, slot, s, terms) })
		}
	}
	return awaitConfirmations(ctx, terms, term, need-have, voters-have)
}

// awaitConfirmations waits until need voters have confirmed the leader's Raft term. Each of the voters that were
// asked sends its own term to the channel terms, or 0 if the call to it failed. It returns an error as soon as too
// few voters remain, a voter reports a later term, or ctx ends.
func awaitConfirmations(ctx context.Context, terms <-chan uint64, term uint64, need, voters int) *command.Error {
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

func (f *confirmer) slotOf(id raft.ServerID) chan struct{} {
	if f.slots[id] == nil {
		f.slots[id] = make(chan struct{}, 1)
	}
	return f.slots[id]
}

// askTerm asks one voter for its Raft term, to confirm this node's leadership, and sends the term to terms. slot
// allows one call to the voter at a time, and askTerm gives up if ctx ends before slot is free. Once started, the
// call outlives ctx, because cancelling it would close a connection whenever a voter is slow.
func (r *Reader) askTerm(ctx context.Context, slot chan struct{}, s raft.Server, terms chan<- uint64) {
	select {
	case slot <- struct{}{}:
	case <-ctx.Done():
		return
	}
	defer func() { <-slot }()
	call, cancel := context.WithTimeout(r.Ctx, r.TimeFor(string(s.ID), core.ProbeTime))
	defer cancel()
	term, ok := r.callConfirm(call, s)
	terms <- term
	if !ok {
		r.Sleep(confirmPause, nil)
	}
}

// callConfirm returns the term of a voter. It returns false if the call fails, or if another server responds.
func (r *Reader) callConfirm(ctx context.Context, s raft.Server) (term uint64, ok bool) {
	code, body, err := r.CallMember(ctx, string(s.ID), core.MethodConfirm, nil)
	if err != nil || code != command.CodeOK {
		return 0, false
	}
	term, id, ok := decodeTerm(body)
	if !ok || id != s.ID {
		return 0, false
	}
	return term, true
}

// encodeTerm returns a message with a server's current term and its id.
func encodeTerm(c *core.Raft) []byte {
	return append(binary.AppendUvarint(nil, c.CurrentTerm()), c.ID...)
}

// decodeTerm reads a message of encodeTerm. It returns false if the message is empty or malformed.
func decodeTerm(message []byte) (term uint64, id raft.ServerID, ok bool) {
	term, k := binary.Uvarint(message)
	if k <= 0 {
		return 0, "", false
	}
	return term, raft.ServerID(message[k:]), true
}

// HandleConfirm responds with this server's current term and its id. The leader asks for them to confirm that no
// later term has begun. Raft stores a term on disk before it reports it, so the term cannot go back after a
// restart.
func (r *Reader) HandleConfirm(context.Context, []byte) (command.Code, []byte) {
	c := r.Raft()
	if c == nil {
		return command.CodeNotReady, nil
	}
	return command.CodeOK, encodeTerm(c)
}

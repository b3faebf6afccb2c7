package edge

import (
	"context"
	"time"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/catalogue/share"
)

const (
	// workPause is the minimum delay before the node retries a write that apply refused because its account
	// has used its share of work.
	workPause = 20 * time.Millisecond
	// workCalm is the time for which an account's writes still run one at a time after its wait has ended.
	// If apply refuses none of them in that time, the account is within its share.
	workCalm = time.Second

	// heavyBody is the size from which the bodies of an account's writes take turns.
	heavyBody = 16 << 10
	// heavyTurns is the number of turns per account at a node. A write needs one turn per turnBytes of its
	// body, and at most all turns.
	heavyTurns, turnBytes = 64, 64 << 10
)

// proposeInShare proposes a command of the request's account. Apply refuses the commands of an account that has used
// its share of the work. Such a write, and all later ones of the account, then wait here and go one at a time, so a
// client that sends too fast is slowed down and does not fill the log.
func (req *Request) proposeInShare(ctx context.Context, t command.Type, payload []byte) (command.Result, error) {
	defer req.endTurn()
	n, account := req.Node, req.Issuer()
	if err := n.checkBytes(account, len(payload)); err != nil {
		return command.Result{}, err
	}
	for {
		if n.isSlowed(account) {
			if result, done, err := req.proposeSlowly(ctx, t, payload); done {
				return result, err
			}
		}
		if result, done, err := n.tryPropose(ctx, t, account, payload); done {
			return result, err
		}
	}
}

// checkBytes refuses a command that apply would refuse for its size, before it enters the log.
func (n *Node) checkBytes(account string, size int) error {
	if share.CheckBytes(size, share.UsualWork) == nil {
		return nil
	}
	v, err := n.reader.View()
	if err != nil {
		return err
	}
	defer v.Close()
	most, err := share.MostWork(v, account)
	if err != nil {
		return err
	}
	return share.CheckBytes(size, most)
}

// proposeSlowly proposes a command after the account's earlier commands, once the account may write
// again. done is false if the account is no longer slowed by then, and the caller must propose the
// command.
func (req *Request) proposeSlowly(ctx context.Context, t command.Type, payload []byte) (result command.Result, done bool, err error) {
	n, account := req.Node, req.Issuer()
	if req.wouldMissDeadline() {
		return result, true, req.shareExceededError()
	}
	waiting, cancel := context.WithDeadline(ctx, req.shareDeadline())
	defer cancel()
	free, err := n.slowedWrites.Take(waiting, account)
	if err != nil {
		return result, true, req.shareExceededError()
	}
	defer free()
	for !done && n.isSlowed(account) {
		if req.wouldMissDeadline() || !sleepUntil(waiting, n.nextWriteAt(account)) {
			return result, true, req.shareExceededError()
		}
		if !n.nextWriteAt(account).After(time.Now()) { // a command from another node may have begun a pause meanwhile
			result, done, err = n.tryPropose(ctx, t, account, payload)
		}
	}
	return result, done, err
}

// tryPropose proposes a command once. done is false if apply refused it because its account has used its share.
func (n *Node) tryPropose(ctx context.Context, t command.Type, account string, payload []byte) (result command.Result, done bool, err error) {
	if result, err = n.proposer.Propose(ctx, t, account, payload); err != nil || result.Code != command.CodeOverloaded {
		return result, true, err
	}
	n.nextWrites.Store(account, time.Now().Add(max(share.Wait(result.Payload), workPause)))
	return result, false, nil
}

// nextWriteAt returns when an account may write again, according to its last refusal or pause. It
// returns the zero time if there was neither.
func (n *Node) nextWriteAt(account string) time.Time {
	stored, _ := n.nextWrites.Load(account)
	paid, _ := stored.(time.Time)
	if paused := n.pace.PausedUntil(account); paused.After(paid) {
		return paused
	}
	return paid
}

func (n *Node) isSlowed(account string) bool {
	paid := n.nextWriteAt(account)
	return !paid.IsZero() && time.Since(paid) < workCalm
}

// shareDeadline returns the deadline for all waits for the account's share: half of Limits.Write after
// the first wait began.
func (req *Request) shareDeadline() time.Time {
	if req.body.deadline.IsZero() {
		req.body.deadline = time.Now().Add(req.Limits().Write / 2)
	}
	return req.body.deadline
}

// wouldMissDeadline reports whether the account may write again only after shareDeadline.
func (req *Request) wouldMissDeadline() bool {
	return req.Node.nextWriteAt(req.Issuer()).After(req.shareDeadline())
}

// shareExceededError returns the 429 error for a write that stops waiting for its account's share.
func (req *Request) shareExceededError() error {
	v, err := req.Node.reader.View()
	if err != nil {
		return err
	}
	defer v.Close()
	rate, err := share.Work.In(v)
	if err != nil {
		return err
	}
	return TooOften(limitWork, max(0, time.Until(req.Node.nextWriteAt(req.Issuer()))), "%s", share.TooMuchWork(req.Issuer(), rate).Message)
}

// sleepUntil sleeps until the given time. It returns false if the context has ended.
func sleepUntil(ctx context.Context, at time.Time) bool {
	select {
	case <-time.After(time.Until(at)):
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}

// awaitTurn bounds the heavy writes of an account that a node decodes and commits at once. Otherwise many of them would
// fill the processors and the log before apply has charged the first. Admins have no share, and need no turn.
func (req *Request) awaitTurn(size int) error {
	if size < heavyBody || !req.body.pending {
		return nil
	}
	v, err := req.Node.reader.View()
	if err != nil {
		return err
	}
	limited, err := share.Applies(v, req.Issuer())
	if v.Close(); err != nil || !limited {
		return err
	}
	req.endPending() // a waiting request must not count as pending, or the node would refuse others
	waiting, cancel := context.WithDeadline(req.Context(), req.shareDeadline())
	defer cancel()
	req.body.freeTurn, err = req.Node.heavyWrites.TakeMany(waiting, req.Issuer(), (size+turnBytes-1)/turnBytes)
	if err != nil || req.wouldMissDeadline() {
		return req.shareExceededError()
	}
	return nil
}

// endTurn lets the account's next heavy write begin. Call it before responding, because the client may
// read slowly.
func (req *Request) endTurn() {
	held := &req.body
	if held.freeTurn != nil {
		held.freeTurn()
	}
	held.freeTurn, held.deadline = nil, time.Time{}
}

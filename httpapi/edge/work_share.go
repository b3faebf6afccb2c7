package edge

import (
	"context"
	"time"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/share"
)

// workPause is the shortest time between two proposals of a write that apply refuses for the share of its account.
const workPause = 20 * time.Millisecond

const earlierWrites = "earlier writes of the account wait, because they cause too much work (cluster setting share/work); try again later"

// proposeInShare proposes a command of the request's account. Apply refuses the commands of an account that has used
// its share of the work. Such a write, and all later ones of the account, then wait here and go one at a time, so a
// client that sends too fast is slowed down and does not fill the log. After half of Limits.Write, a write gets 429.
func (req *Request) proposeInShare(ctx context.Context, t command.Type, payload []byte) (result command.Result, err error) {
	n, account := req.Node, req.Issuer()
	result.Message = earlierWrites
	if n.slowed.Load() == 0 || !n.slowedWrites.Busy(account) {
		if result, err = n.proposer.Propose(ctx, t, account, payload); err != nil || result.Code != command.CodeOverloaded {
			return result, err
		}
	}
	return req.proposeSlowly(ctx, t, payload, result)
}

// proposeSlowly proposes a command when the account has paid for its earlier ones, as far as the last refusal knows.
func (req *Request) proposeSlowly(ctx context.Context, t command.Type, payload []byte, refusal command.Result) (command.Result, error) {
	n := req.Node
	n.slowed.Add(1)
	defer n.slowed.Add(-1)
	waiting, cancel := context.WithTimeout(ctx, req.Limits().Write/2)
	defer cancel()
	paid := time.Now().Add(share.Wait(refusal.Payload))
	if free, err := n.slowedWrites.Take(waiting, req.Issuer()); err == nil {
		defer free()
		for sleepUntil(waiting, paid) {
			result, err := n.proposer.Propose(ctx, t, req.Issuer(), payload)
			if err != nil || result.Code != command.CodeOverloaded {
				return result, err
			}
			refusal, paid = result, time.Now().Add(max(share.Wait(result.Payload), workPause))
		}
	}
	return command.Result{}, TooOften(limitWork, time.Second, "%s", refusal.Message)
}

// sleepUntil reports whether the time has come before the context ended.
func sleepUntil(ctx context.Context, at time.Time) bool {
	select {
	case <-time.After(time.Until(at)):
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}

// heavyBody is the size from which the bodies of an account's writes take turns.
const heavyBody = 256 << 10

// awaitTurn lets a node decode and propose one heavy write of an account at a time. Otherwise many of them would fill
// the processors and the log before apply has charged the first. Admins have no share, and need no turn.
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
	req.arrived() // while it waits, it must not make the node refuse others
	waiting, cancel := context.WithTimeout(req.Context(), req.Limits().Write/2)
	defer cancel()
	if req.body.endTurn, err = req.Node.heavyWrites.Take(waiting, req.Issuer()); err != nil {
		return TooOften(limitWork, time.Second, "%s", earlierWrites)
	}
	return nil
}

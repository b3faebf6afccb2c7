package edge

import (
	"context"
	"time"

	"github.com/dapple-catalogue/dapple/command"
)

// workPause is how long a write waits before it is proposed again, after apply has refused it for the share of its account.
const workPause = 100 * time.Millisecond

// proposeInShare proposes a command of the request's account. Apply refuses the commands of an account that has used
// its share of the work. Such a write, and all later ones of the account, then wait here and go one at a time, so a
// client that sends too fast is slowed down and does not fill the log. After half of Limits.Write, a write gets 429.
func (req *Request) proposeInShare(ctx context.Context, t command.Type, payload []byte) (result command.Result, err error) {
	n, account := req.Node, req.Issuer()
	refusal := "earlier writes of the account wait, because they cause too much work (cluster setting share/work); try again later"
	if n.slowed.Load() == 0 || !n.slowedWrites.Busy(account) {
		if result, err = n.proposer.Propose(ctx, t, account, payload); err != nil || result.Code != command.CodeOverloaded {
			return result, err
		}
		refusal = result.Message
	}
	return req.proposeSlowly(ctx, t, payload, refusal)
}

func (req *Request) proposeSlowly(ctx context.Context, t command.Type, payload []byte, refusal string) (command.Result, error) {
	n := req.Node
	n.slowed.Add(1)
	defer n.slowed.Add(-1)
	waiting, cancel := context.WithTimeout(ctx, req.Limits().Write/2)
	defer cancel()
	if free, err := n.slowedWrites.Take(waiting, req.Issuer()); err == nil {
		defer free()
		for pause := workPause; waiting.Err() == nil; pause = min(2*pause, 5*workPause) {
			result, err := n.proposer.Propose(ctx, t, req.Issuer(), payload)
			if err != nil || result.Code != command.CodeOverloaded {
				return result, err
			}
			refusal = result.Message
			select {
			case <-time.After(pause):
			case <-waiting.Done():
			}
		}
	}
	return command.Result{}, TooOften(limitWork, time.Second, "%s", refusal)
}

package edge

import (
	"time"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/timing"
)

// returningWrites is the number of deferred writes of one account and route that a node proposes at a time.
const returningWrites = 4

// resendDeferred sends a command again that apply has deferred because its log entry was full, until apply runs it.
// Deferred writes return oldest first. Each account and route has its own queue, so that a mover's lease or another
// account's write does not wait for the end of a flood.
func (req *Request) resendDeferred(issuer string, t command.Type, payload []byte) (command.Result, error) {
	n := req.Shared
	if !n.waits.Take(issuer, 1) {
		return command.Result{}, OverShare(limitWaits, 0,
			"too many writes of account %s wait behind large writes; try again later (the limit is %d, half of --max-connections)", issuer, n.waits.Most)
	}
	defer n.waits.Release(issuer, 1)
	free, err := n.deferredWrites.Take(req.Context(), issuer+" "+req.Request.Method+" "+req.RoutePath())
	if err != nil {
		return command.Result{}, err
	}
	defer free()

	for {
		// The deferral costs the account nothing, but must not lift the limit on the work of its other writes.
		if err := timing.Sleep(req.Context(), time.Until(n.nextWriteAt(issuer))); err != nil {
			return command.Result{}, err
		}

		result, err := req.sendToCluster(issuer, t, payload)
		if err != nil {
			return result, err
		}
		if result.Code != command.CodeQueueFull {
			return result, nil
		}
	}
}

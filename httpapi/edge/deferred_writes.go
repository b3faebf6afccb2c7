package edge

import (
	"time"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/timing"
)

// resendDeferred sends a command again that apply has deferred because its log entry was full, until apply runs it.
// Deferred writes return oldest first.
func (req *Request) resendDeferred(issuer string, t command.Type, payload []byte) (command.Result, error) {
	done, err := req.Ticket().AwaitReturn(issuer, req.Request.Method+" "+req.RoutePath())
	if err != nil {
		return command.Result{}, err
	}
	defer done()

	for {
		// The deferral costs the account nothing, but must not lift the limit on the work of its other writes.
		if err := timing.Sleep(req.Context(), time.Until(req.Shared.Gate.NextWriteAt(issuer))); err != nil {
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

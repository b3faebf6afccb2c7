package write

import "github.com/dapple-catalogue/dapple/command"

// deliverResult passes a result to its proposal, and requeues the proposal if its session was lost.
func (d *dispatcher) deliverResult(p *Proposal, r command.Result) {
	d.failures.Store(0)
	again, lost := p.handleResult(r)
	d.w.loseSession(lost)
	if again {
		d.w.Queue.requeue([]*Proposal{p})
	}
}

// retryOrFail requeues proposals whose attempt has failed, or fails those that must not be retried. sure says
// that the attempt had no effect.
func (d *dispatcher) retryOrFail(ps []*Proposal, sure bool, why *command.Error) {
	var again []*Proposal
	for _, p := range ps {
		if p.handleFailure(sure, why) {
			again = append(again, p)
		}
	}
	if len(again) > 0 {
		d.failures.Add(1)
	}
	d.w.Queue.requeue(again)
}

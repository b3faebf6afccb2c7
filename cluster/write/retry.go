package write

import "github.com/dapple-catalogue/dapple/command"

// deliverResult passes a result to the proposal that waits for it. If the result says that the cluster no longer
// knows this node's sequence, which deduplicates its commands, the proposal may be queued again.
func (d *dispatcher) deliverResult(p *Proposal, r command.Result) {
	d.failures.Store(0)
	again, lost := p.handleResult(r)
	d.w.loseSequence(lost)
	if again {
		d.w.Queue.requeue([]*Proposal{p})
	}
}

// retryOrFail handles a failed attempt to get proposed commands into the Raft log. It requeues the commands that
// may be retried, and fails the others with the given error. sure is true if the attempt certainly had no effect.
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

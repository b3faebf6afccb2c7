package write

import (
	"time"

	"github.com/dapple-catalogue/dapple/command"
)

// prepareGroup returns the proposals of a group whose callers still wait, and the commands to send for them.
// This node's commands that have no sequence number yet get one from s. It reuses the memory of ps.
func prepareGroup(ps []*Proposal, s *Session) ([]*Proposal, []command.Command) {
	live := ps[:0]
	commands := make([]command.Command, 0, len(ps))
	for _, p := range ps {
		if c, ok := p.nextCopy(s); ok {
			live, commands = append(live, p), append(commands, c)
		}
	}
	return live, commands
}

// withResult returns the proposals for which the leader has returned a result, so that only their response times
// are measured. Proposals that were rejected without a result return quickly, and would distort the measurement.
func withResult(ps []*Proposal, outcomes []Outcome) (answered []*Proposal) {
	for i, p := range ps {
		if outcomes[i].err == nil {
			answered = append(answered, p)
		}
	}
	return answered
}

// timeLeft returns the time until the last deadline of a group, at most limit.
func timeLeft(ps []*Proposal, limit time.Duration) time.Duration {
	var last time.Time
	for _, p := range ps {
		if p.deadline.After(last) {
			last = p.deadline
		}
	}
	return min(max(time.Until(last), time.Millisecond), limit)
}

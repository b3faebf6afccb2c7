package node

import (
	"context"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/storage/subscription"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/timing"
)

// filesPerStep is the number of files for which one command evaluates rules. A higher value speeds up rules
// on large datasets, but slows down clients' writes, which wait behind the command (docs/operate/sizing.md).
const filesPerStep = 1000

// rulesDue returns the next command for rules or subscriptions that have pending work, if there are any.
func rulesDue(v kv.View, now int64, size *stepSize) (due, error) {
	waiting, err := subscription.Due(v, now)
	if err != nil || !waiting {
		return due{}, err
	}
	// The pending work of rules is split into pieces, and a command is refused if its piece costs too much. Pass
	// the number of refusals in the field Turn, so that the next command tries a different piece.
	c := &command.CarryOutRules{Limit: size.nextLimit(filesPerStep), Turn: uint32(size.refusals)}
	return due{number: command.TypeCarryOutRules, message: c}, nil
}

// idleRuleCheck is the interval at which the leader checks for due rules while nothing is written, so that
// rules expire on time.
const idleRuleCheck = time.Second

// carryOutRules does the pending work of rules until ctx ends: it locks the files of large collections, and
// expires and repairs rules. It checks for work after each change, at most once per interval.
func (n *Node) carryOutRules(ctx context.Context, interval time.Duration) {
	work := n.inSteps(rulesDue)
	for ctx.Err() == nil {
		seen := n.machine.AppliedIndex()
		n.ifServingLeader(ctx, "rules could not be carried out", work)
		quiet, cancel := context.WithTimeout(ctx, idleRuleCheck)
		_ = n.machine.WaitApplied(quiet, seen+1) // check for work again after a new entry or after the timeout
		cancel()
		_ = timing.Sleep(ctx, interval)
	}
}

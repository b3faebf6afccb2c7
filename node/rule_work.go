package node

import (
	"context"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/subscription"
	"github.com/dapple-catalogue/dapple/command"
)

// filesPerStep is the number of files that one command settles for rules. A higher value speeds up rules on
// large datasets, but slows down clients' writes, which wait behind the command (docs/operate/sizing.md).
const filesPerStep = 1000

// rulesDue finds rules and subscriptions that ask for something.
func rulesDue(v kv.View, now int64, size *stepSize) (due, error) {
	waiting, err := subscription.Due(v, now)
	if err != nil || !waiting {
		return due{}, err
	}
	level, err := kv.FeatureLevel(v)
	if err != nil {
		return due{}, err
	}
	c := &command.CarryOutRules{Limit: size.of(filesPerStep)}
	if level >= kv.Level9 { // older members do not know the field
		c.Turn = uint32(size.refusals)
	}
	return due{number: command.TypeCarryOutRules, message: c}, nil
}

// idleLook is the interval at which the leader looks for due rules while nothing is written. Those are
// rules that expire at a set time.
const idleLook = time.Second

// carryOutRules does what rules ask for and no client's command has done: it locks the files of
// large collections, and ends and repairs rules. It looks after each change, at most once per interval,
// and returns when ctx ends.
func (n *Node) carryOutRules(ctx context.Context, interval time.Duration) {
	work := n.inSteps(rulesDue)
	for ctx.Err() == nil {
		seen := n.machine.AppliedIndex()
		n.ifLeading(ctx, "rules could not be carried out", work)
		quiet, cancel := context.WithTimeout(ctx, idleLook)
		_ = n.machine.WaitApplied(quiet, seen+1) // new entries and the timeout both mean: look again
		cancel()
		select {
		case <-time.After(interval):
		case <-ctx.Done():
		}
	}
}

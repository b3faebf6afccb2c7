package rule

import (
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// CarryOut executes command.CarryOutRules. It ends, starts and retries the rules that are due, and then updates the
// locks of the DIDs that earlier commands have queued. Only the cluster itself may propose the command.
func CarryOut(tx changes.Tx, at kv.Stamp, c *command.CarryOutRules) ([]byte, error) {
	if at.Issuer != "" {
		return nil, command.Errorf(command.CodeAccessDenied, "the cluster itself carries out rules, not %s", at.Issuer)
	}
	s, err := newSettler(tx, at, int(max(c.Limit, 1)))
	if err != nil {
		return nil, err
	}
	if err := s.endDueRules(); err != nil {
		return nil, err
	}
	due, err := s.dueRules(kv.TableRuleWake)
	if err != nil {
		return nil, err
	}
	for _, r := range due {
		if err := s.wakeRule(r); err != nil {
			return nil, err
		}
	}
	if s.level9 {
		if err := s.sweepStuck(int(c.Turn)); err != nil {
			return nil, err
		}
	}
	if err := s.settleBacklog(int(c.Turn)); err != nil {
		return nil, err
	}
	if s.level9 {
		// The DIDs that still await lock updates are left to later commands. Drop them from the in-memory list, so
		// that s.finish does not process them now.
		s.queue.queued = nil
	}
	return nil, s.finish()
}

// maxRulesPerCommand is the maximum number of due rules that one command ends, or starts and retries.
const maxRulesPerCommand = 1000

// dueRules returns the rules whose time has come, the earliest first. table selects the index to read: that of
// expiry times (kv.TableRuleEnd), or that of start and retry times (kv.TableRuleWake).
func (b *ruleBook) dueRules(table byte) ([]*Rule, error) {
	numbers, err := dueNumbers(b.tx, table, b.at.Time, maxRulesPerCommand)
	if err != nil {
		return nil, err
	}
	return b.rulesByNumber(numbers)
}

func dueNumbers(v kv.View, table byte, now int64, limit int) (numbers []uint64, err error) {
	err = v.Scan([]byte{table}, kv.TimeKey(table, now+1), func(key, _ []byte) (bool, error) {
		number, err := ruleInTimeKey(key)
		numbers = append(numbers, number)
		return len(numbers) < limit, err
	})
	return numbers, err
}

// ruleInTimeKey returns the rule number in a key of an index of rules by time. Such a key consists of the table's
// byte, the time and the rule number.
func ruleInTimeKey(key []byte) (uint64, error) {
	_, rest, err := kv.ParseNumber(key[1:])
	if err != nil {
		return 0, err
	}
	number, _, err := kv.ParseNumber(rest)
	return number, err
}

// wakeRule starts a rule whose start was delayed, or retries a stuck rule.
func (s *settler) wakeRule(r *Rule) error {
	r.Wake = 0
	switch r.State {
	case command.RuleInject:
		return s.injectRule(r)
	case command.RuleStuck:
		return s.retryRule(r)
	default:
		return nil
	}
}

// injectRule activates a rule: it queues the rule's DID, so that the files below it get locked.
func (s *settler) injectRule(r *Rule) error {
	if r.SplitContainer && r.Type == command.TypeContainer {
		r.State, r.Error = command.RuleInject, ""
		return s.startTask(r, taskSplit)
	}
	r.State = command.RuleReplicating
	return s.queue.enqueue(r.DID, r.Number)
}

// Due reports whether the leader must propose CarryOutRules at a time in microseconds.
func Due(v kv.View, now int64) (bool, error) {
	for _, table := range [...]byte{kv.TableRuleEnd, kv.TableRuleWake} {
		if numbers, err := dueNumbers(v, table, now, 1); err != nil || len(numbers) > 0 {
			return err == nil, err
		}
	}
	if w, err := loadSweep(v); err != nil || w.isDue(now) {
		return err == nil, err
	}
	return AnyUnsettled(v)
}

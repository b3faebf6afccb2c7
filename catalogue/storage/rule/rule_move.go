package rule

import (
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// Move executes command.MoveRule: it creates a copy of a rule with another expression or other options, and
// returns the new rule's id. The old rule ends when the new rule is satisfied.
//
// Move and Reduce may refuse after they have written, because the outcome depends on the new rule. The state
// machine then rolls the command back.
func Move(tx changes.Tx, at kv.Stamp, c *command.MoveRule) ([]byte, error) {
	found, err := authorizedRule(tx, at, c.Id, account.ActionMoveRule)
	if err == nil && found.Locked {
		err = found.authorizeLockedMove(tx, at)
	}
	if err != nil {
		return nil, err
	}
	if found.Child != 0 {
		return nil, command.Errorf(command.CodeRuleReplaceFailed, "The rule must not have a child rule.")
	}
	s, err := newSettler(tx, at, clientFileBudget)
	if err != nil {
		return nil, err
	}
	options, err := s.optionsOf(found)
	if err != nil {
		return nil, err
	}
	options.Comment = found.Comment
	if c.RseExpression != "" {
		options.RseExpression = c.RseExpression
	}
	if err := overrideOptions(options, c.Override, c.Overridden); err != nil {
		return nil, err
	}
	r, successor, err := s.addSuccessor(found, options, c.NewId)
	if err != nil {
		return nil, err
	}
	// A locked rule cannot be deleted. Unlock the old rule, so that it can expire once the new rule, which stays
	// locked, has replaced it.
	if s.level9 && r.Locked && successor.Locked {
		r.Locked = false
		if err := s.updateDIDFlags(r.DID); err != nil {
			return nil, err
		}
	}
	if err := s.expireWhenSatisfied(r, successor); err != nil {
		return nil, err
	}
	return c.NewId, s.finish()
}

// Reduce executes command.ReduceRule: it replaces a satisfied rule by one with fewer copies, and returns the
// new rule's id. It refuses unless existing replicas satisfy the new rule. The old rule ends when the new rule
// has locked all files.
func Reduce(tx changes.Tx, at kv.Stamp, c *command.ReduceRule) ([]byte, error) {
	found, err := authorizedRule(tx, at, c.Id, account.ActionReduceRule)
	if err != nil {
		return nil, err
	}
	switch {
	case c.Copies >= found.Copies:
		return nil, command.Errorf(command.CodeRuleReplaceFailed, "Copies of the new rule must be smaller than the old rule.")
	case found.State != command.RuleOK:
		return nil, command.Errorf(command.CodeRuleReplaceFailed, "The source rule must be in state OK.")
	}
	s, err := newSettler(tx, at, clientFileBudget)
	if err != nil {
		return nil, err
	}
	options, err := s.optionsOf(found)
	if err != nil {
		return nil, err
	}
	options.Copies = c.Copies
	if c.ExcludeExpression != "" {
		options.RseExpression = "(" + found.Expression + ")\\(" + c.ExcludeExpression + ")"
	}
	r, successor, err := s.addSuccessor(found, options, c.NewId)
	if err != nil {
		return nil, err
	}
	switch {
	case successor.Stuck > 0 || successor.Replicating > 0 || successor.Unmet:
		return nil, command.Errorf(command.CodeRuleReplaceFailed, "The replacement of the rule failed.")
	case found.checkDeletable() != nil:
		return nil, found.checkDeletable()
	case successor.Unsettled > 0:
		err = s.expireWhenSatisfied(r, successor)
	default:
		r.Succeeded = s.level13
		if err = s.endRule(r); err == nil {
			err = s.settleQueued()
		}
	}
	if err != nil {
		return nil, err
	}
	return c.NewId, s.finish()
}

// defaultPriority is the priority of a rule for which the client names none.
const defaultPriority = 3

// optionsOf returns the options for a copy of a rule. As in Rucio, the copy has the default priority.
func (b *ruleBook) optionsOf(r *Rule) (*command.RuleOptions, error) {
	holder, err := kv.AccountName(b.tx, r.Account)
	if err != nil {
		return nil, err
	}
	o := &command.RuleOptions{
		Account: holder, Copies: r.Copies, RseExpression: r.Expression, Grouping: uint32(r.Grouping), Weight: r.Weight, Locked: r.Locked,
		Subscription: r.Subscription, SourceExpression: r.SourceExpression, Activity: r.Activity, Notification: uint32(r.Notification),
		PurgeReplicas: r.PurgeReplicas, IgnoreAvailability: r.IgnoreAvailability, Priority: defaultPriority,
	}
	if r.Expires != 0 {
		o.Lifetime = new((r.Expires - b.at.Time) / second)
	}
	return o, nil
}

// overrideOptions copies the named fields from others to options.
func overrideOptions(options, others *command.RuleOptions, fields []string) error {
	to, from := options.ProtoReflect(), others.ProtoReflect()
	for _, name := range fields {
		field := to.Descriptor().Fields().ByName(protoreflect.Name(name))
		switch {
		case field == nil:
			return command.Errorf(command.CodeUnsupportedOperation, "Non-valid override option %.64s", name)
		case from.Has(field):
			to.Set(field, from.Get(field))
		default:
			to.Clear(field)
		}
	}
	return nil
}

// addSuccessor creates a rule to replace the existing rule found, on the same DID, and returns both rules.
func (s *settler) addSuccessor(found *Rule, o *command.RuleOptions, id []byte) (old, successor *Rule, err error) {
	holder, err := account.GetActive(s.tx, o.Account)
	if err != nil {
		return nil, nil, err
	}
	s.strict = true
	successor, chooser, err := s.successorModel(found, holder.ID, o)
	if err != nil {
		return nil, nil, err
	}
	if len(id) != len(successor.ID) {
		return nil, nil, command.Errorf(command.CodeInvalidValue, "the new rule needs an id of 16 bytes")
	}
	copy(successor.ID[:], id)
	d, err := did.MustLoad(s.tx, found.DID)
	if err == nil {
		err = s.addRuleOn(found.DID, d, successor, chooser)
	}
	if err != nil {
		return nil, nil, err
	}
	old, err = s.loadRule(found.Number)
	return old, successor, err
}

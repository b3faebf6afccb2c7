package rule

import (
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// Update executes command.UpdateRule: it changes the options that the command names. An account that
// gets the rule needs no room for it. Of the states only STUCK and SUSPENDED can be set.
func Update(tx changes.Tx, at kv.Stamp, c *command.UpdateRule) ([]byte, error) {
	found, err := authorizedRule(tx, at, c.Id, actionOf(c))
	if err != nil {
		return nil, err
	}
	holder, err := newHolder(tx, at, found, c)
	if err != nil {
		return nil, err
	}
	child, err := newChild(tx, found, c)
	if err != nil {
		return nil, err
	}
	created, err := newCreation(tx, at, found, c)
	if err != nil {
		return nil, err
	}
	s, r, err := editRule(tx, at, found.Number)
	if err != nil {
		return nil, err
	}
	s.giveTo(r, holder)
	if c.Child != nil {
		if err := s.waitFor(r, child); err != nil {
			return nil, err
		}
	}
	r.Created = created
	s.setTimes(r, c)
	setOptions(r, c)
	if err := r.checkTexts(); err != nil {
		return nil, err
	}
	if c.Locked != nil && *c.Locked != r.Locked {
		r.Locked = *c.Locked
		if err := s.markDID(r.DID); err != nil {
			return nil, err
		}
	}
	if err := s.changeWork(r, c); err != nil {
		return nil, err
	}
	if err := s.workFresh(); err != nil {
		return nil, err
	}
	return nil, s.finish()
}

// newCreation returns when a rule was made. An admin can set it, so that a rule keeps its age when it comes
// from another system.
func newCreation(v kv.View, at kv.Stamp, r *Rule, c *command.UpdateRule) (int64, error) {
	if c.CreatedAt == nil {
		return r.Created, nil
	}
	may, err := did.MayImport(v, at)
	switch {
	case err != nil:
		return 0, err
	case !may:
		return 0, command.Errorf(command.CodeInputValidation, "created_at is not a valid option to set.")
	case *c.CreatedAt <= 0 || *c.CreatedAt > at.Time:
		return 0, command.Errorf(command.CodeInputValidation, "created_at must not be in the future, or before 1970")
	}
	return *c.CreatedAt, nil
}

// actionOf returns the action that needs permission. Policies let accounts change their own rules, but not
// whose these are, nor in what order they are served.
func actionOf(c *command.UpdateRule) account.Action {
	if c.Account != nil || c.State != nil || c.Priority != nil || c.Child != nil || c.Meta != nil || c.Boost || c.Locked != nil {
		return account.ActionManageRule
	}
	return account.ActionUpdateRule
}

// newHolder returns the number of the account that is to have a rule. One that has the same rule
// already is CodeDuplicateRule.
func newHolder(v kv.View, at kv.Stamp, r *Rule, c *command.UpdateRule) (uint32, error) {
	if c.Account == nil {
		return r.Account, nil
	}
	holder, err := account.GetActive(v, *c.Account)
	if err != nil {
		return 0, err
	}
	if holder.ID == r.Account {
		return r.Account, nil
	}
	if err := r.authorizeGift(v, at, holder, r.Locked || c.GetLocked()); err != nil {
		return 0, err
	}
	given := *r
	given.Account = holder.ID
	for other, err := range OfDID(v, r.DID) {
		if err != nil {
			return 0, err
		}
		if given.likeAny([]*Rule{other}) {
			return 0, command.Errorf(command.CodeDuplicateRule, "Account %s has the same rule already: %s", holder.Name, other.IDString())
		}
	}
	return holder.ID, nil
}

// newChild returns the rule that another one is to wait for, or nil if it is to wait for none.
func newChild(v kv.View, r *Rule, c *command.UpdateRule) (*Rule, error) {
	if len(c.Child) == 0 {
		if c.Child != nil && r.Child == 0 {
			return nil, command.Errorf(command.CodeInputValidation, "Cannot detach child when no such relationship exists")
		}
		return nil, nil
	}
	child, err := byID(v, c.Child)
	switch {
	case err != nil:
		return nil, err
	case child.DID != r.DID:
		return nil, command.Errorf(command.CodeInputValidation, "Parent and child rule must be set on the same dataset.")
	case child.Number == r.Number:
		return nil, command.Errorf(command.CodeInputValidation, "Self-referencing parent/child-relationship.")
	}
	return child, nil
}

// giveTo gives a rule to an account, with what it locks.
func (b *ruleBook) giveTo(r *Rule, holder uint32) {
	if holder == r.Account {
		return
	}
	for _, h := range r.Held {
		b.usage.Add(r.Account, h.RSE, -int64(h.Files), -int64(h.Bytes))
		b.usage.Add(holder, h.RSE, int64(h.Files), int64(h.Bytes))
	}
	r.Account = holder
}

// waitFor makes the end of a rule wait until another one is satisfied. nil frees the rule and takes
// its end away. One that is satisfied already is not waited for.
func (b *ruleBook) waitFor(r, found *Rule) error {
	if found != nil && found.State == command.RuleOK {
		return nil
	}
	if r.Child != 0 {
		old, err := b.rule(r.Child)
		if err != nil {
			return err
		}
		if old != nil {
			old.dropParent(r.Number)
		}
		r.Child = 0
	}
	if found == nil {
		r.Expires = 0
		return nil
	}
	child, err := b.rule(found.Number)
	if err != nil {
		return err
	}
	child.Parents = append(child.Parents, r.Number)
	r.Child = child.Number
	return nil
}

func (b *ruleBook) setTimes(r *Rule, c *command.UpdateRule) {
	if c.Lifetime != nil {
		r.Expires = endAfter(b.at, *c.Lifetime)
	} else if c.Endless {
		r.Expires = 0
	}
	if c.EolAt != nil {
		r.EOL = *c.EolAt
	}
}

// setOptions sets those options that concern the record of the rule alone.
func setOptions(r *Rule, c *command.UpdateRule) {
	set(&r.Comment, c.Comment)
	set(&r.Meta, c.Meta)
	set(&r.PurgeReplicas, c.PurgeReplicas)
	set(&r.IgnoreAvailability, c.IgnoreAvailability)
	set(&r.SourceExpression, c.SourceExpression)
	set(&r.Activity, c.Activity)
	set(&r.Priority, c.Priority)
}

func set[T any](field, value *T) {
	if value != nil {
		*field = *value
	}
}

// changeWork sets the state of a rule, and does what its options ask of its requests.
func (s *settler) changeWork(r *Rule, c *command.UpdateRule) error {
	var tasks Tasks
	if c.Activity != nil || c.Priority != nil {
		tasks |= taskRenew
	}
	if c.State != nil {
		if c.CancelRequests {
			tasks |= taskCancel
		}
		switch command.RuleState(*c.State) {
		case command.RuleSuspended:
			if r.keeps() {
				r.State, r.Wake = command.RuleSuspended, 0
			}
		case command.RuleStuck:
			if r.keeps() {
				tasks |= taskCancel
				r.State, r.Unmet, r.StuckAt = command.RuleStuck, true, s.at.Time
			}
		}
	}
	if tasks != 0 && r.keeps() {
		if err := s.start(r, tasks); err != nil {
			return err
		}
	}
	if c.Boost && r.State == command.RuleStuck {
		if s.level9 {
			r.Retries = 0 // what a person asks for does not put off the leader's next try
		}
		return s.retry(r)
	}
	return nil
}

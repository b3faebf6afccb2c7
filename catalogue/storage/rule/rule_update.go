package rule

import (
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// Update executes command.UpdateRule: it changes the options that the command names. If the rule moves to another
// account, that account's quota is not checked. An ordinary update can set only the states STUCK and SUSPENDED. An
// update that imports a rule's locks from another catalogue can set other states too. It may return an error after
// it has written to tx.
func Update(tx changes.Tx, at kv.Stamp, c *command.UpdateRule) ([]byte, error) {
	found, err := authorizedRule(tx, at, c.Id, updateAction(c))
	if err != nil {
		return nil, err
	}
	holder, err := updatedAccount(tx, at, found, c)
	if err != nil {
		return nil, err
	}
	child, err := updatedChild(tx, found, c)
	if err != nil {
		return nil, err
	}
	created, err := updatedCreationTime(tx, at, found, c)
	if err != nil {
		return nil, err
	}
	s, r, err := editRule(tx, at, found.Number)
	if err != nil {
		return nil, err
	}
	s.changeAccount(r, holder)
	if c.Child != nil {
		if err := s.setChild(r, child); err != nil {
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
		if err := s.updateDIDFlags(r.DID); err != nil {
			return nil, err
		}
	}
	if err := s.updateStateAndTasks(r, c); err != nil {
		return nil, err
	}
	if err := s.settleQueued(); err != nil {
		return nil, err
	}
	return nil, s.finish()
}

// updatedCreationTime returns the rule's creation time after the update. An admin can set it, so that a
// migrated rule keeps its age.
func updatedCreationTime(v kv.View, at kv.Stamp, r *Rule, c *command.UpdateRule) (int64, error) {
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

// updateAction returns the action that an update needs permission for. Policies let accounts edit their own
// rules, but treat changes such as the owner, state or priority as managing the rule.
func updateAction(c *command.UpdateRule) account.Action {
	if c.Account != nil || c.State != nil || c.Priority != nil || c.Child != nil || c.Meta != nil || c.Boost || c.Locked != nil {
		return account.ActionManageRule
	}
	return account.ActionUpdateRule
}

// updatedAccount returns the number of the rule's account after the update. It returns CodeDuplicateRule if a
// new account already has the same rule.
func updatedAccount(v kv.View, at kv.Stamp, r *Rule, c *command.UpdateRule) (uint32, error) {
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
		if given.duplicatesAny([]*Rule{other}) {
			return 0, command.Errorf(command.CodeDuplicateRule, "Account %s has the same rule already: %s", holder.Name, other.IDString())
		}
	}
	return holder.ID, nil
}

// updatedChild returns the rule that the update names as the child of r, or nil if it names none. A child is a
// successor rule, which must be satisfied before r may end.
func updatedChild(v kv.View, r *Rule, c *command.UpdateRule) (*Rule, error) {
	if len(c.Child) == 0 {
		if c.Child != nil && r.Child == 0 {
			return nil, command.Errorf(command.CodeInputValidation, "Cannot detach child when no such relationship exists")
		}
		return nil, nil
	}
	child, err := findByCommandID(v, c.Child)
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

// changeAccount moves a rule and its quota usage to another account.
func (b *ruleBook) changeAccount(r *Rule, holder uint32) {
	if holder == r.Account {
		return
	}
	for _, h := range r.Held {
		b.usage.Add(r.Account, h.RSE, -int64(h.Files), -int64(h.Bytes))
		b.usage.Add(holder, h.RSE, int64(h.Files), int64(h.Bytes))
	}
	r.Account = holder
}

// setChild sets the child of the rule r to the parameter found. A child is a successor rule, which must be
// satisfied before r may end. It does nothing if found is already satisfied. If found is nil, r stops waiting for
// its current child rule, and its expiry time is cleared.
func (b *ruleBook) setChild(r, found *Rule) error {
	if found != nil && found.State == command.RuleOK {
		return nil
	}
	if r.Child != 0 {
		old, err := b.loadRule(r.Child)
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
	child, err := b.loadRule(found.Number)
	if err != nil {
		return err
	}
	child.Parents = append(child.Parents, r.Number)
	r.Child = child.Number
	return nil
}

func (b *ruleBook) setTimes(r *Rule, c *command.UpdateRule) {
	if c.Lifetime != nil {
		r.Expires = timeAfter(b.at, *c.Lifetime)
	} else if c.Endless {
		r.Expires = 0
	}
	if c.EolAt != nil {
		r.EOL = *c.EolAt
	}
}

// setOptions copies the simple options of an update, such as the comment and the priority, into the rule. It
// changes no locks or transfer requests.
func setOptions(r *Rule, c *command.UpdateRule) {
	setIfGiven(&r.Comment, c.Comment)
	setIfGiven(&r.Meta, c.Meta)
	setIfGiven(&r.PurgeReplicas, c.PurgeReplicas)
	setIfGiven(&r.IgnoreAvailability, c.IgnoreAvailability)
	setIfGiven(&r.SourceExpression, c.SourceExpression)
	setIfGiven(&r.Activity, c.Activity)
	setIfGiven(&r.Priority, c.Priority)
}

func setIfGiven[T any](field, value *T) {
	if value != nil {
		*field = *value
	}
}

// updateStateAndTasks gives the rule the state that the update asks for, if any. It also starts the tasks that
// apply the update, such as a new priority, to the rule's transfer requests.
func (s *settler) updateStateAndTasks(r *Rule, c *command.UpdateRule) error {
	var tasks Tasks
	if c.Activity != nil || c.Priority != nil {
		tasks |= taskReprioritize
	}
	if c.State != nil && c.CancelRequests {
		tasks |= taskCancel
	}
	if c.Locks != nil {
		if err := s.setLocks(r, c); err != nil {
			return err
		}
	} else if c.State != nil {
		switch command.RuleState(*c.State) {
		case command.RuleSuspended:
			if r.keepsLocks() {
				r.State, r.Wake = command.RuleSuspended, 0
			}
		case command.RuleStuck:
			if r.keepsLocks() {
				tasks |= taskCancel
				r.State, r.Unmet, r.StuckAt = command.RuleStuck, true, s.at.Time
			}
		}
	}
	if tasks != 0 && r.keepsLocks() {
		if err := s.startTask(r, tasks); err != nil {
			return err
		}
	}
	if c.Boost && r.State == command.RuleStuck {
		if s.level9 {
			r.Retries = 0 // a manual retry must not lengthen the pause before the next automatic one
		}
		return s.retryRule(r)
	}
	return nil
}

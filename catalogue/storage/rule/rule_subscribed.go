package rule

import (
	"cmp"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

// AddFor creates a rule on a collection for a subscription. If it returns a refusal, no rule was created. If quota
// is lacking, the rule becomes stuck. The parameter files limits how many files this call locks; the leader locks
// the rest in the background.
func AddFor(tx changes.Tx, at kv.Stamp, ref kv.Ref, id [16]byte, o *command.RuleOptions, files int) error {
	s, err := newSettler(tx, at, files)
	if err != nil {
		return err
	}
	return s.finishAfterRefusal(s.addForAccount(ref, id, o))
}

// AddForCopies creates a subscription's rules on a collection: it chooses the RSEs, and creates one single-copy
// rule at each. RSEs that earlier rules of the subscription on the collection select count towards o.Copies. If it
// returns a refusal, such as for an unwritable RSE, some of the rules may have been created. The parameter files
// limits how many files this call locks.
func AddForCopies(tx changes.Tx, at kv.Stamp, ref kv.Ref, id [16]byte, o *command.RuleOptions, files int) error {
	s, err := newSettler(tx, at, files)
	if err != nil {
		return err
	}
	return s.finishAfterRefusal(s.addForCopies(ref, id, o))
}

// finishAfterRefusal stores the pending changes to rules and locks even if a subscription's rule was refused,
// because that refusal does not fail or roll back the running command. It returns the refusal.
func (s *settler) finishAfterRefusal(refusal error) error {
	if command.CodeOf(refusal) == command.CodeInternal {
		return refusal
	}
	return cmp.Or(s.finish(), refusal)
}

func (s *settler) addForAccount(ref kv.Ref, id [16]byte, o *command.RuleOptions) error {
	holder, err := account.GetActive(s.tx, o.Account)
	if err != nil {
		return err
	}
	r, chooser, err := s.uncheckedModel(holder.ID, o)
	if err != nil {
		return err
	}
	r.ID = id
	d, err := did.MustLoad(s.tx, ref)
	if err != nil {
		return err
	}
	return s.addRuleOn(ref, d, r, chooser)
}

func (s *settler) addForCopies(ref kv.Ref, id [16]byte, o *command.RuleOptions) error {
	holder, err := account.GetActive(s.tx, o.Account)
	if err != nil {
		return err
	}
	d, err := did.MustLoad(s.tx, ref)
	if err != nil {
		return err
	}
	covered, err := s.selector.coveredRSEs(ref, d, holder.ID, o.Subscription)
	if err != nil {
		return err
	}
	if o.Copies, err = s.selector.missingCopies(o, covered); err != nil || o.Copies == 0 {
		return err
	}
	model, chooser, err := s.uncheckedModel(holder.ID, o)
	if err != nil {
		return err
	}
	targets, err := chooser.chooseRSEs(covered, id)
	if err != nil {
		return err
	}
	model.ID, model.Copies = id, 1
	var refusal error
	for _, target := range targets {
		err := s.addSingleCopyRule(ref, d, model, target, o)
		if command.CodeOf(err) == command.CodeInternal {
			return err
		}
		refusal = cmp.Or(refusal, err)
	}
	return refusal
}

// coveredRSEs returns a fileGroup whose present field marks the RSEs for which a subscription already has rules on
// a collection. Since feature level 10, only rules of the account with the number holder count, because any account
// can put a subscription's id into its own rules.
func (s *rseSelector) coveredRSEs(ref kv.Ref, d *did.DID, holder uint32, subscription string) (*fileGroup, error) {
	onlyHolder, err := kv.Reached(s.tx, kv.Level10)
	if err != nil {
		return nil, err
	}
	rules, err := s.rulesOn(ref, d.Type)
	if err != nil {
		return nil, err
	}
	u := newFileGroup(ref)
	for _, r := range rules {
		if r.Subscription != subscription || r.Ending || onlyHolder && r.Account != holder {
			continue
		}
		elements, err := rse.ResolveExpression(s.tx, r.Expression)
		if err := ignoreRefusal(err); err != nil {
			return nil, err
		}
		for _, element := range elements {
			u.present[element.ID] = 1
		}
	}
	return u, nil
}

// missingCopies returns at how many RSEs in total a subscription should have single-copy rules on a collection.
// That includes the RSEs in covered, which already have such a rule. It returns 0 if those already provide o.Copies
// copies, and fewer than o.Copies if too few RSEs are writable.
func (s *rseSelector) missingCopies(o *command.RuleOptions, covered *fileGroup) (uint32, error) {
	selected, err := rse.ResolveExpression(s.tx, o.RseExpression)
	if err != nil {
		return 0, err
	}
	there, open := uint32(0), uint32(0)
	for _, element := range selected {
		if covered.present[element.ID] > 0 {
			there++
		}
		if element.AvailableWrite || o.IgnoreAvailability {
			open++
		}
	}
	switch {
	case there >= o.Copies:
		return 0, nil
	case uint32(len(selected)) < o.Copies || open == 0:
		// The expression selects too few RSEs, or no writable one. Ask for all copies anyway, so that the later
		// validation of the rule refuses it with the proper error.
		return o.Copies, nil
	default:
		return min(o.Copies, open), nil
	}
}

// addSingleCopyRule creates a rule from the template rule model for one copy at one RSE, unless such a rule exists.
func (s *settler) addSingleCopyRule(ref kv.Ref, d *did.DID, model *Rule, target uint32, o *command.RuleOptions) error {
	element, err := rse.SharedByID(s.tx, target)
	if err != nil {
		return err
	}
	r := *model
	r.ID, r.Expression = derivedID(model, []byte(element.Name)), element.Name
	r.Locked = o.Locked || impliesLocked(element, o)
	chooser, err := s.selector.newChooser(&r, []*rse.RSE{element})
	if err == nil {
		err = s.addRuleOn(ref, d, &r, chooser)
	}
	if command.CodeOf(err) == command.CodeDuplicateRule {
		return nil
	}
	return err
}

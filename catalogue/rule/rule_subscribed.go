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

// AddFor creates a rule on a collection for a subscription. If it returns a refusal, no rule was created. If quota is lacking,
// the rule becomes stuck. The parameter files limits how many files are locked at once, and CarryOut locks the rest.
func AddFor(tx changes.Tx, at kv.Stamp, ref kv.Ref, id [16]byte, o *command.RuleOptions, files int) error {
	s, err := newSettler(tx, at, files)
	if err != nil {
		return err
	}
	return s.finishAfterRefusal(s.addForAccount(ref, id, o))
}

// AddForCopies is like AddFor, but chooses the RSEs and creates one rule per copy. Earlier rules of the
// subscription on the collection count as copies. If it returns a refusal, such as for an unwritable RSE, other
// copies may have got rules.
func AddForCopies(tx changes.Tx, at kv.Stamp, ref kv.Ref, id [16]byte, o *command.RuleOptions, files int) error {
	s, err := newSettler(tx, at, files)
	if err != nil {
		return err
	}
	return s.finishAfterRefusal(s.addForCopies(ref, id, o))
}

// finishAfterRefusal stores the settler's changes even after a refusal, because the command that triggered the
// subscription continues. It returns the refusal.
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

// coveredRSEs returns a fileGroup whose present field marks the RSEs for which a subscription already has rules on a
// collection. Since feature level 10, only rules of the account holder count, because any account can name a subscription in
// its own rules.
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

// missingCopies returns how many RSEs AddForCopies must choose, including those in covered, for which the subscription
// already has rules. It returns 0 if these are enough, and fewer than o.Copies if too few RSEs are writable.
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
		// Too few RSEs are selected, or none is writable. Return the full number, so that uncheckedModel
		// refuses the rule.
		return o.Copies, nil
	default:
		return min(o.Copies, open), nil
	}
}

// addSingleCopyRule creates a rule from model for one copy at one RSE, unless such a rule exists.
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

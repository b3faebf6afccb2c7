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

// AddFor makes a rule for a collection in the name of a subscription. A refusal means that there is no such
// rule. If there is not enough room, the rule becomes stuck. files is the maximum number of files locked at
// once; CarryOut locks the others.
func AddFor(tx changes.Tx, at kv.Stamp, ref kv.Ref, id [16]byte, o *command.RuleOptions, files int) error {
	s, err := newSettler(tx, at, files)
	if err != nil {
		return err
	}
	return s.finishRefused(s.addFor(ref, id, o))
}

// AddForCopies does the same as AddFor, but makes a rule for each copy, at an RSE that it chooses. Rules
// that the subscription has made for the collection before count as copies. An RSE that cannot be written
// to gets no rule, and the others do: a refusal may be about some of the copies.
func AddForCopies(tx changes.Tx, at kv.Stamp, ref kv.Ref, id [16]byte, o *command.RuleOptions, files int) error {
	s, err := newSettler(tx, at, files)
	if err != nil {
		return err
	}
	return s.finishRefused(s.addForCopies(ref, id, o))
}

// finishRefused finishes even after a refusal, because the command continues.
func (s *settler) finishRefused(refusal error) error {
	if command.CodeOf(refusal) == command.CodeInternal {
		return refusal
	}
	return cmp.Or(s.finish(), refusal)
}

func (s *settler) addFor(ref kv.Ref, id [16]byte, o *command.RuleOptions) error {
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
	return s.addTo(ref, d, r, chooser)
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
	covered, err := s.covered(ref, d, holder.ID, o.Subscription)
	if err != nil {
		return err
	}
	if o.Copies, err = s.missingCopies(o, covered); err != nil || o.Copies == 0 {
		return err
	}
	model, chooser, err := s.uncheckedModel(holder.ID, o)
	if err != nil {
		return err
	}
	targets, err := chooser.choose(covered, id)
	if err != nil {
		return err
	}
	model.ID, model.Copies = id, 1
	var refusal error
	for _, target := range targets {
		err := s.addCopy(ref, d, model, target, o)
		if command.CodeOf(err) == command.CodeInternal {
			return err
		}
		refusal = cmp.Or(refusal, err)
	}
	return refusal
}

// covered returns the RSEs for which a subscription has made rules on a collection, as a unit that is there.
// Since kv.Level10, only rules of the holder count, because every account can name a subscription in its own rules.
func (s *settler) covered(ref kv.Ref, d *did.DID, holder uint32, subscription string) (*unit, error) {
	onlyHolder, err := kv.Reached(s.tx, kv.Level10)
	if err != nil {
		return nil, err
	}
	rules, err := s.rulesOn(ref, d.Type)
	if err != nil {
		return nil, err
	}
	u := newUnit(ref)
	for _, r := range rules {
		if r.Subscription != subscription || r.Ending || onlyHolder && r.Account != holder {
			continue
		}
		elements, err := rse.ResolveExpression(s.tx, r.Expression)
		if err := unlessRefused(err); err != nil {
			return nil, err
		}
		for _, element := range elements {
			u.present[element.ID] = 1
		}
	}
	return u, nil
}

// missingCopies returns for how many copies AddForCopies chooses RSEs, those that are covered first. It is 0
// if these are enough, and fewer than the options say if some RSEs cannot be written to.
func (s *settler) missingCopies(o *command.RuleOptions, covered *unit) (uint32, error) {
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
	case uint32(len(selected)) < o.Copies || open == 0: // which model refuses
		return o.Copies, nil
	default:
		return min(o.Copies, open), nil
	}
}

// addCopy makes a rule like another one for a copy at one RSE, unless there is one.
func (s *settler) addCopy(ref kv.Ref, d *did.DID, model *Rule, target uint32, o *command.RuleOptions) error {
	element, err := rse.SharedByID(s.tx, target)
	if err != nil {
		return err
	}
	r := *model
	r.ID, r.Expression = partID(model, []byte(element.Name)), element.Name
	r.Locked = o.Locked || locks(element, o)
	chooser, err := s.newChooser(&r, []*rse.RSE{element})
	if err == nil {
		err = s.addTo(ref, d, &r, chooser)
	}
	if command.CodeOf(err) == command.CodeDuplicateRule {
		return nil
	}
	return err
}

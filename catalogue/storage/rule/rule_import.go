package rule

import (
	"cmp"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

// Since feature level 11, an admin can copy a rule from another catalogue, together with the RSEs that the rule chose there. The rule
// is added as suspended, gets its locks in one or more updates, and resumes with the last update. These steps ignore the rule's
// expression, the quota and the availability of RSEs. For files added later, the rule chooses RSEs as usual.

// authorizeImport refuses an issuer that may not import a rule with given locks, which bypasses the choice of RSEs.
func authorizeImport(v kv.View, at kv.Stamp) error {
	reached, err := kv.Reached(v, kv.Level11)
	if err != nil {
		return err
	}
	admin, err := account.IsAdmin(v, at.Issuer)
	if err == nil && (!reached || !admin) {
		err = command.Errorf(command.CodeAccessDenied, "only admins can import a rule or set its locks, from feature level 11 on")
	}
	return err
}

// importedModel returns the template for rules that are imported from another catalogue. They start as suspended,
// unless they wait for approval or for a delayed start.
func (s *settler) importedModel(holder uint32, o *command.RuleOptions) (*Rule, error) {
	if err := authorizeImport(s.tx, s.at); err != nil {
		return nil, err
	}
	if o.Copies == 0 || o.RseExpression == "" || o.SplitContainer {
		return nil, command.Errorf(command.CodeInvalidObject, "an imported rule needs copies and an RSE expression, and cannot split a container")
	}
	for _, expression := range []string{o.RseExpression, cmp.Or(o.SourceExpression, "*")} {
		if _, err := rse.ParseExpression(expression); err != nil {
			return nil, err
		}
	}
	r := newRule(s.at, holder, o)
	if r.State == command.RuleReplicating {
		r.State = command.RuleSuspended
	}
	return r, r.checkTexts()
}

// setLocks sets the locks that an admin lists in an update of an imported rule, and then the rule's state. If the rule
// resumes, it is queued to lock the files that still lack locks.
func (s *settler) setLocks(r *Rule, c *command.UpdateRule) error {
	if err := authorizeImport(s.tx, s.at); err != nil {
		return err
	}
	r.State, r.Wake, r.Unmet, r.Halted, r.Lacks = command.RuleSuspended, 0, false, false, 0
	for _, chosen := range c.Locks.GetDids() {
		if err := s.setLocksOn(r, chosen); err != nil {
			return err
		}
	}
	switch command.RuleState(c.GetState()) {
	case command.RuleSuspended:
		return nil
	case command.RuleStuck:
		r.State, r.Unmet, r.StuckAt = command.RuleStuck, true, s.at.Time
		return nil
	case command.RuleOK, command.RuleReplicating:
		r.State = command.RuleReplicating
		return s.queue.enqueue(r.DID, r.Number)
	}
	return command.Errorf(command.CodeInputValidation, "locks need the state OK, REPLICATING, STUCK or SUSPENDED")
}

// setLocksOn replaces the locks of a rule on one file or dataset.
func (s *settler) setLocksOn(r *Rule, chosen *command.ChosenRSEs) error {
	ref, d, err := did.Find(s.tx, chosen.GetScope(), chosen.GetName())
	if err != nil {
		return err
	}
	rules, _, err := s.rulesFor(ref, d, 0)
	if err != nil {
		return err
	}
	if !slices.Contains(rules, r) || d.IsBeyondRules() || d.Type == command.TypeContainer {
		return command.Errorf(command.CodeInvalidValue, "%s:%s is no file or dataset that the rule applies to", chosen.Scope, chosen.Name)
	}
	var elements []*rse.RSE
	for i, name := range chosen.Rses {
		element, err := rse.GetShared(s.tx, name)
		if err != nil {
			return err
		}
		if slices.Index(chosen.Rses, name) < i {
			return command.Errorf(command.CodeInvalidValue, "%s is named twice for %s:%s", name, chosen.Scope, chosen.Name)
		}
		elements = append(elements, element)
	}
	if slices.ContainsFunc(chosen.Stuck, func(name string) bool { return d.Type != command.TypeFile || !slices.Contains(chosen.Rses, name) }) {
		return command.Errorf(command.CodeInvalidValue, "%s:%s: only the chosen RSEs of a file can be stuck", chosen.Scope, chosen.Name)
	}
	// An imported rule may have more locks on a file than the number of copies that it asks for: Rucio adds locks
	// when the set of RSEs that a rule's expression selects changes.
	r.Surplus = r.Surplus || len(elements) > int(r.Copies)
	if d.Type == command.TypeDataset {
		return s.setDatasetLock(r, ref, elements)
	}
	f := &lockedFile{settler: s, ref: ref, d: d}
	if err := f.setFileLocks(r, elements, chosen.Stuck); err != nil {
		return err
	}
	did.Put(s.tx, ref, d)
	return nil
}

// setDatasetLock stores the RSEs to which a rule copies the files that are added to a dataset later. If there are more
// RSEs than copies, those that the rule's expression currently selects come first, and so get the new files.
func (s *settler) setDatasetLock(r *Rule, ref kv.Ref, elements []*rse.RSE) error {
	if r.Grouping == command.GroupNone || len(elements) < int(r.Copies) {
		return command.Errorf(command.CodeInvalidValue, "a lock on the dataset %s needs an RSE for each copy, and the grouping DATASET or ALL", ref.Name)
	}
	former, _, err := loadDatasetLock(s.tx, ref, r.Number)
	if err != nil {
		return err
	}
	selected, err := s.selector.resolveExpression(r.Expression)
	var first, rest []uint32
	for _, element := range elements {
		if slices.ContainsFunc(selected, func(one *rse.RSE) bool { return one.ID == element.ID }) {
			first = append(first, element.ID)
		} else {
			rest = append(rest, element.ID)
		}
	}
	targets := append(first, rest...)
	s.storeDatasetLock(r, ref, targets, former.RSEs)
	if r.Grouping == command.GroupAll {
		r.Targets = targets[:r.Copies]
	}
	return ignoreRefusal(err)
}

// setFileLocks makes a rule lock the file at exactly the RSEs in elements. It requests a copy to each of them
// that lacks the data, except for the RSEs named in stuck.
func (f *lockedFile) setFileLocks(r *Rule, elements []*rse.RSE, stuck []string) error {
	for i := range f.d.Replicas {
		replica := &f.d.Replicas[i]
		if replica.LockedBy(r.Number) && !slices.ContainsFunc(elements, func(one *rse.RSE) bool { return one.ID == replica.RSE }) {
			// Release the lock with a nil rule. Otherwise the rule's PurgeReplicas option could make the replica
			// deletable at once.
			if err := f.releaseLock(i, r.Number, nil); err != nil {
				return err
			}
		}
	}
	for _, element := range elements {
		if i, found := f.d.Replica(element.ID); !found || !f.d.Replicas[i].LockedBy(r.Number) {
			if obstacle, err := f.obstacleAt(element); err != nil {
				return err
			} else if obstacle != "" {
				return command.Errorf(command.CodeInvalidValue, "%s cannot be locked: %s", f.ref.Name, obstacle)
			}
			if err := f.lockReplica(r, element); err != nil {
				return err
			}
		}
		if err := f.setRequest(r, element.ID, slices.Contains(stuck, element.Name)); err != nil {
			return err
		}
	}
	return nil
}

// setRequest requests a copy to the file's locked replica at an RSE if the replica has no data, even if the RSE
// is closed for writing. If stuck is set, it cancels the copy instead, unless another rule locks the replica
// too.
func (f *lockedFile) setRequest(r *Rule, element uint32, stuck bool) (err error) {
	i, _ := f.d.Replica(element)
	was := f.d.Replicas[i].State
	switch {
	case stuck && was == command.StateCopying && len(f.d.Replicas[i].Locks) == 1:
		err = f.setReplicaState(i, command.StateUnavailable)
	case !stuck && was == command.StateUnavailable:
		err = cmp.Or(f.queueTransfer(r, element, r.Activity, 0), f.setReplicaState(i, command.StateCopying))
	default:
		return nil
	}
	return cmp.Or(err, f.noteReplica(changes.ReplicaChanged, i, was))
}

package rule

import (
	"errors"
	"fmt"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/share"
	"github.com/dapple-catalogue/dapple/command"
)

const (
	// crowdedLimit is the maximum number of a DID's ancestor collections, and of the rules on them, that are read
	// when the DID's locks are updated. If a DID has more, only the locks of the rules that requested the update
	// are updated.
	crowdedLimit = 64
	// crowdedLimitForAll is the maximum number of a DID's ancestor collections, and of the rules on them, that are
	// read when the DID's locks must be checked against all rules, as after a detachment. It is many times the
	// per-account limit on the rules and collections above a DID.
	crowdedLimitForAll = 30_000
)

// rulesToSettle returns the rules whose locks on a DID must be updated. waiting lists the numbers of the rules that
// requested this update. If the result all is true, rules holds every rule that applies to the DID, and the caller
// must release the locks of every other rule. all is always true if waiting is nil or contains the placeholder
// noRule, as after a detachment.
//
// Since feature level 10, if the DID has very many ancestor collections or rules on them, rulesToSettle does not
// read them all. It starts from the rules in waiting instead, so that one account's rules do not slow down another
// account's.
func (s *settler) rulesToSettle(ref kv.Ref, d *did.DID, waiting []uint64) (rules []*Rule, all bool, err error) {
	s.through = nil // discard the cached ancestors of the previous DID
	kv.CountObjects(s.tx, 1)
	most := crowdedLimit
	if all = waiting == nil || slices.Contains(waiting, noRule); all {
		most = crowdedLimitForAll
	}
	if !s.level10 {
		most = 0
	}
	rules, collections, err := s.rulesFor(ref, d, most)
	switch {
	case !errors.Is(err, did.ErrCrowded):
		all = true
	case all:
		rules, collections, err = s.stillApplying(ref, d, waiting)
	default:
		rules, err = s.rulesByNumber(waiting)
	}
	if d.Type == command.TypeFile || s.level10 {
		s.chargeBudget(len(rules), collections)
	}
	return rules, all, err
}

// stillApplying returns the rules that still apply to a DID, because they are on the DID itself or on an ancestor.
// It reads only the rules that have requested an update of the DID's locks (waiting has their numbers), and those
// that already lock the DID. It also returns the number of ancestors.
func (s *settler) stillApplying(ref kv.Ref, d *did.DID, waiting []uint64) (rules []*Rule, collections int, err error) {
	numbers := append(lockNumbers(d), waiting...)
	locks, err := DatasetLocks(s.tx, ref)
	if err != nil {
		return nil, 0, err
	}
	for _, l := range locks {
		numbers = append(numbers, l.Rule)
	}
	above, err := s.above.Above(ref, d)
	if err != nil {
		return nil, 0, err
	}
	reached := map[kv.Ref]bool{ref: true}
	for _, collection := range above {
		reached[collection] = true
	}
	rules, err = s.rulesByNumber(slices.Compact(slices.Sorted(slices.Values(numbers))))
	return slices.DeleteFunc(rules, func(r *Rule) bool { return !reached[r.DID] }), len(above), err
}

// lockNumbers returns the numbers of the rules that lock a file, each once.
func lockNumbers(d *did.DID) (numbers []uint64) {
	for i := range d.Replicas {
		numbers = append(numbers, d.Replicas[i].Locks...)
	}
	slices.Sort(numbers)
	return slices.Compact(numbers)
}

// rulesByNumber returns the rules with the given numbers, skipping those that no longer exist.
func (b *ruleBook) rulesByNumber(numbers []uint64) (rules []*Rule, err error) {
	for _, number := range numbers {
		r, err := b.loadRule(number)
		if err != nil {
			return nil, err
		}
		if r != nil {
			rules = append(rules, r)
		}
	}
	return rules, nil
}

// ruleSet returns a function that reports in constant time whether rules contains the rule with a given number.
func ruleSet(rules []*Rule) func(number uint64) bool {
	if len(rules) <= rulesPerFile {
		return func(number uint64) bool {
			return slices.ContainsFunc(rules, func(r *Rule) bool { return r.Number == number })
		}
	}
	set := make(map[uint64]bool, len(rules))
	for _, r := range rules {
		set[r.Number] = true
	}
	return func(number uint64) bool { return set[number] }
}

// checkShareAbove enforces two per-account limits on each DID in refs: on the number of an account's rules that
// cover the DID, and on the number of its collections that contain the DID. It refuses the command if the account
// named holder exceeds one. scopes are the scopes of the collections to which the command attached the DIDs.
func checkShareAbove(tx changes.Tx, at kv.Stamp, holder string, refs []kv.Ref, scopes ...uint32) error {
	if len(refs) == 0 {
		return nil
	}
	census, err := share.NewCensus(tx, holder, func(ref kv.Ref, id uint32, mostOthers int) (own, others int, err error) {
		for r, err := range OfDID(tx, ref) {
			if err != nil {
				return 0, 0, err
			}
			switch {
			case r.Account == id && !r.Ending:
				own++
			case r.Account != id:
				if others++; others > mostOthers {
					return own, others, nil
				}
			}
		}
		return own, others, nil
	})
	if err != nil || census == nil {
		return err
	}
	for _, scope := range scopes {
		census.UseScope(scope)
	}
	return census.Check(refs, at.Time)
}

// checkShareOfAttached refuses a command if a DID that it has attached now has more ancestor collections, or more
// rules that cover it, than the issuer's per-account limits allow. followed lists the command's changes.
func checkShareOfAttached(tx changes.Tx, at kv.Stamp, followed []changes.Followed) error {
	if at.Issuer == account.Root {
		return nil
	}
	var (
		refs   []kv.Ref
		scopes []uint32
	)
	for i := range followed {
		if e := &followed[i]; e.Kind == changes.AttachmentAdded {
			refs, scopes = append(refs, e.Child), append(scopes, e.Ref.Scope)
		}
	}
	return checkShareAbove(tx, at, at.Issuer, refs, slices.Compact(scopes)...)
}

// checkRulesOnDID refuses the new rule r if its DID already has too many rules. own lists the DID's rules. Since
// feature level 10, only rules of the same account count.
func (s *settler) checkRulesOnDID(r *Rule, own []*Rule) error {
	if !s.level10 {
		if len(own) >= maxRules {
			return tooManyRules(r.DID)
		}
		return nil
	}
	if err := kv.Spend(s.tx, len(own)/collectionsPerFile); err != nil {
		return err
	}
	most, err := share.RulesAbove.In(s.tx)
	if err != nil || len(own) < most {
		return err
	}
	if len(slices.DeleteFunc(slices.Clone(own), func(other *Rule) bool { return other.Account != r.Account })) < most {
		return nil
	}
	holder, err := kv.AccountName(s.tx, r.Account)
	if err != nil {
		return err
	}
	return share.RulesAbove.Refuse(most, fmt.Sprintf("%s has %d rules already that belong to %s", r.DID.Name, most, holder))
}

// checkRulesOnFile refuses a rule's first lock on the file if its account has reached the per-account limit on rules
// that lock one file.
func (f *lockedFile) checkRulesOnFile(r *Rule) error {
	locks := 0
	for i := range f.d.Replicas {
		locks += len(f.d.Replicas[i].Locks)
	}
	if locks < f.rulesAboveLimit || !f.level10 {
		return nil
	}
	holder, err := kv.AccountName(f.tx, r.Account)
	if err != nil {
		return err
	}
	if limited, err := share.Applies(f.tx, holder); err != nil || !limited {
		return err
	}
	if f.lockers == nil {
		f.budget -= locks / collectionsPerFile
		if f.lockers, err = f.countLockers(); err != nil {
			return err
		}
	}
	if f.lockers[r.Account] >= f.rulesAboveLimit {
		return share.TooManyRules(holder, f.ref, f.rulesAboveLimit)
	}
	f.lockers[r.Account]++
	return nil
}

// countLockers returns how many rules of each account lock the file.
func (f *lockedFile) countLockers() (map[uint32]int, error) {
	rules, err := f.rulesByNumber(lockNumbers(f.d))
	lockers := map[uint32]int{}
	for _, r := range rules {
		lockers[r.Account]++
	}
	return lockers, err
}

func waitingKey(r *Rule) []byte {
	return kv.AppendNumber(kv.IDKey(kv.TableWaitingRule, r.Account), r.Number)
}

// checkApprovalShare counts a new rule that waits for approval, and refuses it if its account has too many such rules.
func (s *settler) checkApprovalShare(r *Rule) error {
	holder, err := kv.AccountName(s.tx, r.Account)
	if err != nil {
		return err
	}
	if limited, err := share.Applies(s.tx, holder); err != nil || !limited {
		return err
	}
	most, err := share.WaitingRules.In(s.tx)
	if err != nil {
		return err
	}
	count, known := s.awaitingApproval[r.Account]
	if !known {
		low := kv.IDKey(kv.TableWaitingRule, r.Account)
		err = s.tx.Scan(low, kv.PrefixEnd(low), func(_, _ []byte) (bool, error) {
			count++
			return count < most, nil
		})
		kv.CountObjects(s.tx, count)
	}
	if err != nil {
		return err
	}
	if count >= most {
		return share.WaitingRules.Refuse(most, "account "+holder+" would have too many rules that wait for approval")
	}
	if s.awaitingApproval == nil {
		s.awaitingApproval = map[uint32]int{}
	}
	s.awaitingApproval[r.Account] = count + 1
	return nil
}

// indexWaiting keeps a rule in kv.TableWaitingRule while it waits for approval. r is nil for a removed rule.
func (b *ruleBook) indexWaiting(number uint64, r *Rule) {
	if was := b.oldWaitingKeys[number]; was != nil {
		b.tx.Delete(was)
	}
	if b.level10 && r != nil && r.State == command.RuleWaitingApproval {
		b.tx.Put(waitingKey(r), nil)
	}
}

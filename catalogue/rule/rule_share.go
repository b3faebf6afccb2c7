package rule

import (
	"errors"
	"fmt"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/catalogue/share"
)

const (
	// crowd is the number of collections, or rules, above a DID that makes the DID crowded.
	crowd = 64
	// throng is the same for a DID that is settled for all rules. It is many times the share of an account.
	throng = 30_000
)

// concerned returns the rules with which a DID is settled, and whether the locks of all other rules must go. Since
// kv.Level10, a crowded DID is settled only with the rules that wait for it, so the rules of one account do not pay
// for those of another. If waiting is nil or has noRule, as after a detachment, it is settled for all rules.
func (s *settler) concerned(ref kv.Ref, d *did.DID, waiting []uint64) (rules []*Rule, all bool, err error) {
	s.through = nil // the next DID begins
	most := crowd
	if all = waiting == nil || slices.Contains(waiting, noRule); all {
		most = throng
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
		rules, err = s.numbered(waiting)
	}
	if d.Type == command.TypeFile || s.level10 {
		s.charge(len(rules), collections)
	}
	return rules, all, err
}

// stillApplying returns the rules that wait for a DID or lock it, if they apply to it. It reads no other rules.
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
	rules, err = s.numbered(slices.Compact(slices.Sorted(slices.Values(numbers))))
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

// numbered returns those of the rules that still exist.
func (b *ruleBook) numbered(numbers []uint64) (rules []*Rule, err error) {
	for _, number := range numbers {
		r, err := b.rule(number)
		if err != nil {
			return nil, err
		}
		if r != nil {
			rules = append(rules, r)
		}
	}
	return rules, nil
}

// among returns a test for the numbers of some rules, which takes constant time.
func among(rules []*Rule) func(number uint64) bool {
	if len(rules) <= freeRules {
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

// checkAbove refuses a command after which an account has more than its share above one of the DIDs. scopes are
// those of the collections to which the command has attached them.
func checkAbove(tx changes.Tx, at kv.Stamp, holder string, refs []kv.Ref, scopes ...uint32) error {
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

// checkAttached does that for the DIDs that the issuer has attached.
func checkAttached(tx changes.Tx, at kv.Stamp, followed []changes.Followed) error {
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
	return checkAbove(tx, at, at.Issuer, refs, slices.Compact(scopes)...)
}

// checkOwn refuses another rule on a DID that has the rules own. Since kv.Level10, only those of the same account count.
func (s *settler) checkOwn(r *Rule, own []*Rule) error {
	if !s.level10 {
		if len(own) >= maxRules {
			return tooManyRules(r.DID)
		}
		return nil
	}
	if err := kv.Spend(s.tx, len(own)/freeCollections); err != nil {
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

// checkLocks refuses the first lock of a rule on the file if its account locks the file with as many rules as it may.
func (f *lockedFile) checkLocks(r *Rule) error {
	locks := 0
	for i := range f.d.Replicas {
		locks += len(f.d.Replicas[i].Locks)
	}
	if locks < f.mostRules || !f.level10 {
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
		f.left -= locks / freeCollections
		if f.lockers, err = f.countLockers(); err != nil {
			return err
		}
	}
	if f.lockers[r.Account] >= f.mostRules {
		return share.TooManyRules(holder, f.ref, f.mostRules)
	}
	f.lockers[r.Account]++
	return nil
}

// countLockers returns how many rules of each account lock the file.
func (f *lockedFile) countLockers() (map[uint32]int, error) {
	rules, err := f.numbered(lockNumbers(f.d))
	lockers := map[uint32]int{}
	for _, r := range rules {
		lockers[r.Account]++
	}
	return lockers, err
}

func waitingKey(r *Rule) []byte {
	return kv.AppendNumber(kv.IDKey(kv.TableWaitingRule, r.Account), r.Number)
}

// checkWaiting counts a new rule that waits for approval, and refuses it if its account has its share of these.
func (s *settler) checkWaiting(r *Rule) error {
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
	count, known := s.waiting[r.Account]
	if !known {
		low := kv.IDKey(kv.TableWaitingRule, r.Account)
		err = s.tx.Scan(low, kv.PrefixEnd(low), func(_, _ []byte) (bool, error) {
			count++
			return count < most, nil
		})
	}
	if err != nil {
		return err
	}
	if count >= most {
		return share.WaitingRules.Refuse(most, "account "+holder+" would have too many rules that wait for approval")
	}
	if s.waiting == nil {
		s.waiting = map[uint32]int{}
	}
	s.waiting[r.Account] = count + 1
	return nil
}

// indexWaiting keeps a rule in kv.TableWaitingRule while it waits for approval. nil is a rule that is gone.
func (b *ruleBook) indexWaiting(number uint64, r *Rule) {
	if was := b.waited[number]; was != nil {
		b.tx.Delete(was)
	}
	if b.level10 && r != nil && r.State == command.RuleWaitingApproval {
		b.tx.Put(waitingKey(r), nil)
	}
}

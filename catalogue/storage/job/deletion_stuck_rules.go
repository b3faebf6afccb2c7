package job

import (
	"errors"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/storage/custody"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/command"
)

// A stuck rule may have no lock on a file that it covers: its account lacks quota, the path is taken, or the
// replica at its RSE is being deleted. Since feature level 10, the file's last copy is kept anyway, as a source
// for that rule. A rule without locks uses no quota, so any account could abuse this to block the deletion of any
// amount of data. A rule therefore keeps a copy only if its account has the right to make that replica deletable,
// and the rule is on the file or on a collection in the file's scope.

// maxCollectionsAbove is the maximum number of a file's ancestor collections that are searched for stuck rules.
const maxCollectionsAbove = 1000

// unmetRules finds stuck rules that cover a file but hold no lock on it. The zero value is ready for use
// by one command.
type unmetRules struct {
	above  did.Ancestors
	rights custody.Rights
	known  map[kv.Ref][]*rule.Rule // cache of the stuck rules on each DID
	// looked is the number of collections and rules that the search for stuck rules has read so far.
	looked int
}

// needReplica reports whether the replica must not be deleted, because a stuck rule may need it as the source of a
// copy. Such a rule is on the file or on a collection that contains it, and has failed to lock some of its files,
// possibly this one.
func (u *unmetRules) needReplica(v kv.View, file kv.Ref, r catalogue.EditedReplica) (bool, error) {
	if r.Replica.State != command.StateAvailable || r.Replica.Claimant != 0 || r.File().IsBeyondRules() {
		return false, nil
	}
	u.above.View = v
	parents, err := u.above.AboveUpTo(file, r.File(), maxCollectionsAbove)
	// If the file has too many ancestors, continue with those found. Failing would let any account block the
	// deletion by attaching the file to many collections.
	if errors.Is(err, did.ErrCrowded) {
		u.looked += maxCollectionsAbove
	} else if err != nil {
		return false, err
	}
	u.looked += len(parents)
	for _, ref := range append([]kv.Ref{file}, parents...) {
		if ref.Scope != file.Scope {
			continue
		}
		rules, err := u.rulesOn(v, ref)
		if err != nil {
			return false, err
		}
		for _, unmet := range rules {
			lock := &custody.Lock{Account: unmet.Account, DID: ref, File: file, Record: r.File(), Replica: r.Replica}
			if may, err := u.rights.MayGiveUp(v, lock); err != nil || may {
				return may, err
			}
		}
	}
	return false, nil
}

// rulesOn returns the stuck rules on a DID that have failed to lock some of their files, at most one per account.
func (u *unmetRules) rulesOn(v kv.View, ref kv.Ref) ([]*rule.Rule, error) {
	rules, known := u.known[ref]
	if known {
		return rules, nil
	}
	accounts := map[uint32]bool{}
	for r, err := range rule.OfDID(v, ref) {
		if err != nil {
			return nil, err
		}
		u.looked++
		if r.Unmet && !r.Ending && !accounts[r.Account] {
			rules, accounts[r.Account] = append(rules, r), true
		}
	}
	if u.known == nil {
		u.known = map[kv.Ref][]*rule.Rule{}
	}
	u.known[ref] = rules
	return rules, nil
}

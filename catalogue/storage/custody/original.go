package custody

import (
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
)

// An original is a replica that an application has registered itself, and that no rule has given up. Rules only borrow
// it: otherwise, a file that had a rule for a while would be less safe than a file that never had one. At feature
// level 13, that holds for the application's own rules. Since feature level 14, it holds for all rules.

// IsOriginal reports whether a replica is an application's original. It is false below feature level 13.
func IsOriginal(v kv.View, r *did.Replica) (bool, error) {
	if r.Registrant == 0 || r.Claimant != 0 || !r.Borrowed && (len(r.Locks) > 0 || r.Tombstone == did.Obsolete) {
		return false, nil
	}
	switch reached, err := kv.Reached(v, kv.Level13); {
	case err != nil:
		return false, err
	case !reached, r.Original:
		return reached, nil
	}
	return isListedAt(v, r.Registrant, r.RSE, (*rse.RSE).HadApplication)
}

// ApplicationOf returns the registrant of a replica if it is or was an application of the RSE, or else 0. It returns 0
// below feature level 18.
func ApplicationOf(v kv.View, r *did.Replica) (uint32, error) {
	level18, err := kv.Reached(v, kv.Level18)
	if err != nil {
		return 0, err
	}
	if !level18 || r.Registrant == 0 || r.Claimant != 0 {
		return 0, nil
	}

	listed, err := isListedAt(v, r.Registrant, r.RSE, (*rse.RSE).HadApplication)
	if err != nil {
		return 0, err
	}
	if !listed && !r.Original {
		return 0, nil
	}
	return r.Registrant, nil
}

func isApplicationAt(v kv.View, account, at uint32) (bool, error) {
	return isListedAt(v, account, at, (*rse.RSE).HasApplication)
}

func isListedAt(v kv.View, account, at uint32, lists func(*rse.RSE, kv.View, string) (bool, error)) (bool, error) {
	name, err := kv.AccountName(v, account)
	if err != nil {
		return false, err
	}
	element, err := rse.SharedByID(v, at)
	if err != nil {
		return false, err
	}
	return lists(element, v, name)
}

// Supplies reports whether the account makes a rule's copy its original, if it registers the copy or supplies its data.
// Since feature level 17, that is so for an application that owns the file or its scope.
func (w *Witness) Supplies(file kv.Ref, d *did.DID, r *did.Replica) (bool, error) {
	if !w.Application || !r.MadeByRule || len(r.Locks) == 0 || r.Claimant != 0 || r.Registrant != 0 {
		return false, nil
	}
	switch reached, err := kv.Reached(w.v, kv.Level17); {
	case err != nil:
		return false, err
	case !reached:
		return false, nil
	}
	return w.ownsFileOrScope(file, d)
}

// MakeOriginal makes a rule's copy the original of the application with a number. The application keeps the rights that
// it has over the replica. No counter changes, because a locked replica counts only for its rules.
func MakeOriginal(r *did.Replica, application uint32) {
	r.Original = !r.Borrowed
	r.MadeByRule, r.Borrowed, r.Returns, r.Registrant = false, true, 0, application
}

// OnlyBorrows reports whether a lock is on an application's original that outlives the lock's rule.
func OnlyBorrows(v kv.View, l *Lock) (bool, error) {
	if l.Replica.Registrant == 0 {
		return false, nil
	}
	if l.Replica.Registrant != l.Account {
		switch reached, err := kv.Reached(v, kv.Level14); {
		case err != nil:
			return false, err
		case !reached:
			return false, nil
		}
	}
	return IsOriginal(v, l.Replica)
}

// MaySucceed reports whether a replica of a file may take the place of an original at the log time now. It must be a
// good copy at another RSE of the same application, and no other account may have registered it.
func MaySucceed(v kv.View, now int64, file kv.Ref, original, heir *did.Replica) (bool, error) {
	if heir.RSE == original.RSE || heir.Registrant != 0 && heir.Registrant != original.Registrant {
		return false, nil
	}
	switch listed, err := isApplicationAt(v, original.Registrant, heir.RSE); {
	case err != nil:
		return false, err
	case !listed:
		return false, nil
	}
	const looks = 100
	copies := did.CopySearch{View: v, Now: now, Trusts: did.Unsuspected, Looks: looks}
	return copies.IsGood(file, heir)
}

// Succeed makes the locked replica heir an original in the place of another, which must be locked too. If heir has a
// saved tombstone of its own, it keeps the later of the two.
func Succeed(original, heir *did.Replica) {
	if !heir.Borrowed || original.Returns == 0 || heir.Returns != 0 && heir.Returns < original.Returns {
		heir.Returns = original.Returns
	}
	heir.Borrowed, heir.Registrant = true, original.Registrant
}

package custody

import (
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
)

// A replica's tombstone is the time from which it may be deleted. A rule that locks an existing replica only
// borrows it, unless the rule has the right to make the replica deletable (Rights.MayGiveUp). A borrowed replica
// remembers its previous tombstone, or that it had none, and returns to that state when its last lock is removed.

// Lock is the lock of a rule on a replica of a file.
type Lock struct {
	// Account is the number of the rule's account, and DID is the DID of the rule.
	Account uint32
	DID     kv.Ref
	File    kv.Ref
	Record  *did.DID
	Replica *did.Replica
	// Exposed is set if the owner of another scope can end the lock, and may not delete the replica.
	Exposed bool
}

// Rights decides whether the removal of a rule's lock may make the locked replica deletable. It caches its lookups
// for one command. The zero value is ready to use.
type Rights struct {
	deleters map[deleter]bool
	// owners caches the number of the account that owns each rule's DID, or 0 if the DID no longer exists.
	owners map[kv.Ref]uint32
	// scopeOwners caches the account that owns each scope.
	scopeOwners map[uint32]*account.Account
}

type deleter struct{ account, scope, rse uint32 }

// MayGiveUp reports whether removing a rule's lock may make the locked replica deletable.
func (r *Rights) MayGiveUp(v kv.View, l *Lock) (bool, error) {
	if l.Exposed {
		return false, nil
	}
	return r.IsEntitled(v, l)
}

// IsEntitled reports whether a rule may give up a replica unless its lock is exposed. The rule's account must
// have the right to delete the replica. If the rule is on a collection, so must the collection's owner, who could
// otherwise delete any file by attaching and detaching it.
func (r *Rights) IsEntitled(v kv.View, l *Lock) (bool, error) {
	if l.Replica.Claimant == l.Account {
		return true, nil
	}
	if may, err := r.mayDelete(v, l.Account, l); err != nil || !may || l.DID.Scope == l.File.Scope {
		return may, err
	}
	owner, known := r.owners[l.DID]
	if !known {
		d, found, err := did.Load(v, l.DID)
		if err != nil {
			return false, err
		}
		if found {
			owner = d.Account
		}
		if r.owners == nil {
			r.owners = map[kv.Ref]uint32{}
		}
		r.owners[l.DID] = owner
	}
	if owner == 0 {
		return false, nil
	}
	return r.mayDelete(v, owner, l)
}

// mayDelete reports whether the account with the number id has the right to delete the replica of a lock. It has
// that right if it owns the file or its scope, may delete replicas at the RSE, or is trusted to confirm replicas
// there. Below feature level 11, the only trusted accounts that count are administrators.
func (r *Rights) mayDelete(v kv.View, id uint32, l *Lock) (bool, error) {
	if id == l.Record.Account {
		return true, nil
	}
	key := deleter{id, l.File.Scope, l.Replica.RSE}
	if may, known := r.deleters[key]; known {
		return may, nil
	}
	name, err := kv.AccountName(v, id)
	if err != nil {
		return false, err
	}
	element, err := rse.SharedByID(v, key.rse)
	if err != nil {
		return false, err
	}
	level11, err := kv.Reached(v, kv.Level11)
	if err != nil {
		return false, err
	}
	may, err := account.IsAdmin(v, name)
	if err == nil && !may && level11 {
		may, err = IsTrusted(v, name, element)
	}
	if err == nil && !may {
		may, err = ownsScope(v, name, key.scope)
	}
	if err == nil && !may {
		may, err = account.May(v, name, account.ActionDeleteReplicas, element, element.Name)
	}
	if r.deleters == nil {
		r.deleters = map[deleter]bool{}
	}
	r.deleters[key] = may
	return may, err
}

// IsStrangers reports whether a replica is a stranger's: an untrusted account registered it and still controls it,
// although it has since been verified and a rule locks it. That account can make the replica deletable by removing
// its rule, until a trusted account or the file's owner registers the replica too.
func IsStrangers(r *did.Replica) bool {
	return r.Claimant == 0 && r.Registrant != 0 && len(r.Locks) > 0 && !r.Borrowed
}

// Borrow keeps a rule from causing the deletion of an existing replica that it has no right to delete. Call it
// before the rule locks the replica, and only from feature level 10 on. If removing the rule must not delete the
// replica, Borrow marks it as Borrowed and saves the tombstone (earliest deletion time) that it gets when its last
// lock is removed. first is the account of a rule that already locks the replica, or 0.
func (r *Rights) Borrow(v kv.View, l *Lock, first uint32) error {
	entitled, err := r.IsEntitled(v, l)
	if err != nil {
		return err
	}
	replica, cache := l.Replica, max(l.Replica.Created, l.Replica.Accessed)
	clearOutdatedMarks(replica)
	original, err := OnlyBorrows(v, l)
	if err != nil {
		return err
	}
	if original && entitled {
		if !replica.Borrowed {
			replica.Borrowed, replica.Original, replica.Returns = true, true, replica.Tombstone
		}
		return nil
	}
	replica.Original = false
	may := entitled && !l.Exposed && !replica.Substitute
	// If the rule has the right to make the replica deletable, the replica stops counting against the limits of the
	// account that registered it, and counts only against the quota of the rule's account. The exception is a
	// replica that the rule's own account registered and that is still unverified.
	if may && (replica.Claimant == 0 || replica.Claimant != l.Account) {
		replica.Registrant = 0
	}
	switch {
	case replica.Borrowed && may:
		replica.Returns = cache
	case replica.Borrowed:
	case len(replica.Locks) > 0 && first != l.Account: // rules of two accounts lock the replica: neither may cause its immediate deletion
		replica.Borrowed, replica.Returns = true, cache
	case len(replica.Locks) == 0 && !may && (replica.Tombstone != did.Obsolete || l.Exposed):
		replica.Borrowed, replica.Returns = true, replica.Tombstone
	}
	return nil
}

// clearOutdatedMarks removes the marks that a change of the replica's tombstone has overruled.
func clearOutdatedMarks(replica *did.Replica) {
	if replica.Tombstone != 0 { // an account has given the substitute up
		replica.Substitute = false
	}
	if !IsGivenUp(replica) { // the copy was to stay, like a registered replica
		replica.MadeByRule = false
	}
}

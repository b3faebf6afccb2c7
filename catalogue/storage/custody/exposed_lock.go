package custody

import (
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// The owner of a scope can delete or empty its collections, whoever has made them, and so end the locks of any rule on
// or above them. Since feature level 16, such a lock is exposed unless that owner may delete the replica. An exposed
// lock only borrows its replica.

// IsAtRisk reports whether it matters who can end a lock: the rule's account may delete the replica, and the replica
// is more than a copy that rules have made.
func (r *Rights) IsAtRisk(v kv.View, l *Lock) (bool, error) {
	if l.Replica.Claimant != 0 || IsStrangers(l.Replica) || IsGivenUp(l.Replica) && !mayHoldRegisteredData(l.Replica) {
		return false, nil
	}
	return r.mayDelete(v, l.Account, l)
}

// IsGivenUp reports whether a replica is deletable as soon as no rule locks it.
func IsGivenUp(r *did.Replica) bool {
	tombstone := r.Tombstone
	if len(r.Locks) > 0 {
		if !r.Borrowed {
			return true
		}
		tombstone = r.Returns
	}
	return tombstone != 0 && tombstone <= max(r.Created, r.Accessed)
}

// mayHoldRegisteredData reports whether a replica has had data or is being uploaded, and is not known as a rule's copy.
func mayHoldRegisteredData(r *did.Replica) bool {
	return !r.MadeByRule && (r.IsPresent() || r.Written != 0 || r.IsUpload())
}

// IsForeign reports whether the owner of a scope lacks the right to delete the replica of a lock.
func (r *Rights) IsForeign(v kv.View, scope uint32, l *Lock) (bool, error) {
	if scope == l.File.Scope {
		return false, nil
	}
	owner, err := r.findScopeOwner(v, scope)
	if err != nil {
		return false, err
	}
	if owner.Type == account.TypeConfined { // no permission lets it write to another account's scope
		owns, err := ownsScope(v, owner.Name, l.File.Scope)
		return !owns, err
	}
	may, err := r.mayDelete(v, owner.ID, l)
	return !may, err
}

func (r *Rights) findScopeOwner(v kv.View, id uint32) (*account.Account, error) {
	if owner := r.scopeOwners[id]; owner != nil {
		return owner, nil
	}
	name, err := kv.ScopeName(v, id)
	if err != nil {
		return nil, err
	}
	scope, err := account.GetScope(v, name)
	if err != nil {
		return nil, err
	}
	if r.scopeOwners == nil {
		r.scopeOwners = map[uint32]*account.Account{}
	}
	r.scopeOwners[id], err = account.Get(v, scope.Account)
	return r.scopeOwners[id], err
}

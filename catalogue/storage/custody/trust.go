package custody

import (
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
)

type accountAt struct {
	account string
	rse     uint32
}

// IsTrusted reports whether the catalogue believes an account about the replicas of all files at an RSE. It
// does if the account is an administrator, is a mover of the RSE, or has account.ActionVouch there. Below
// feature level 10, every account is trusted.
func IsTrusted(v kv.View, name string, element *rse.RSE) (bool, error) {
	if name == account.Root {
		return true, nil
	}
	return kv.Cached(kv.CacheOf(v), kv.CacheTrust, accountAt{name, element.ID}, func() (bool, error) {
		if asks, err := kv.Reached(v, kv.Level10); err != nil || !asks {
			return err == nil, err
		}
		if admin, err := account.IsAdmin(v, name); err != nil || admin {
			return admin, err
		}
		if named, err := account.May(v, name, account.ActionVouch, element, element.Name); err != nil || named {
			return named, err
		}
		return account.MayMove(v, name, element)
	})
}

// Witness is an account that registers or changes replicas at one RSE. Its methods decide how far the
// catalogue trusts that account. It is valid for one command.
type Witness struct {
	v    kv.View
	name string
	// ID is the number of the account. Trusted is set if the catalogue believes the account about all replicas at
	// the RSE.
	ID      uint32
	Trusted bool
	// Application is set if the RSE lists the account as an application.
	Application bool
	// scope and ownsScope cache whether the account owns the scope that was checked last.
	scope     uint32
	ownsScope bool
	// hasTrash caches whether the RSE's trash has files. It is valid once sawTrash is set.
	sawTrash, hasTrash bool
}

// NewWitness returns a Witness, which decides how far the catalogue believes an account about replicas at an RSE.
func NewWitness(v kv.View, a *account.Account, element *rse.RSE) (Witness, error) {
	trusted, err := IsTrusted(v, a.Name, element)
	if err != nil {
		return Witness{}, err
	}
	application, err := element.HasApplication(v, a.Name)
	return Witness{v: v, name: a.Name, ID: a.ID, Trusted: trusted, Application: application}, err
}

// WitnessNamed returns the Witness for the account with a name at an RSE. If the account is trusted about all
// replicas there, it does not read the account's record, and the Witness's ID stays 0.
func WitnessNamed(v kv.View, name string, element *rse.RSE) (Witness, error) {
	if trusted, err := IsTrusted(v, name, element); err != nil || trusted {
		return Witness{v: v, Trusted: trusted}, err
	}
	a, err := account.GetActive(v, name)
	if err != nil {
		return Witness{}, err
	}
	application, err := element.HasApplication(v, name)
	return Witness{v: v, name: name, ID: a.ID, Application: application}, err
}

// WitnessNumbered returns the Witness, which decides how far the catalogue believes an account about replicas at an
// RSE, for the account with the numeric id.
func WitnessNumbered(v kv.View, id uint32, element *rse.RSE) (Witness, error) {
	name, err := kv.AccountName(v, id)
	if err != nil {
		return Witness{}, err
	}
	return NewWitness(v, &account.Account{Name: name, ID: id}, element)
}

// Vouches reports whether the catalogue believes the account about a replica of a file: the account is trusted at the
// RSE, or owns the file or its scope.
func (w *Witness) Vouches(file kv.Ref, d *did.DID) (bool, error) {
	if w.Trusted {
		return true, nil
	}
	return w.ownsFileOrScope(file, d)
}

// MayAddChecksum reports whether an account that the catalogue trusts about one replica may also give the file a
// missing checksum. Movers check the replicas at all RSEs against that checksum. So since feature level 11, the
// account must be an administrator, or own the file or its scope.
func (w *Witness) MayAddChecksum(file kv.Ref, d *did.DID) (bool, error) {
	if level, err := kv.FeatureLevel(w.v); err != nil || level < kv.Level11 {
		return level == kv.Level10, err
	}
	if admin, err := account.IsAdmin(w.v, w.name); err != nil || admin {
		return admin, err
	}
	return w.ownsFileOrScope(file, d)
}

// ownsFileOrScope reports whether the account owns a file or its scope.
func (w *Witness) ownsFileOrScope(file kv.Ref, d *did.DID) (bool, error) {
	if d.Account == w.ID {
		return true, nil
	}
	if file.Scope != w.scope {
		owns, err := ownsScope(w.v, w.name, file.Scope)
		if err != nil {
			return false, err
		}
		w.scope, w.ownsScope = file.Scope, owns
	}
	return w.ownsScope, nil
}

// MayVouch reports whether the account with a number is trusted at an RSE, or owns the file or its scope.
func MayVouch(v kv.View, id uint32, element *rse.RSE, file kv.Ref, d *did.DID) (bool, error) {
	w, err := WitnessNumbered(v, id, element)
	if err != nil {
		return false, err
	}
	return w.Vouches(file, d)
}

// Says updates whether the replica r counts as confirmed, after the account has set its state or path. was is the
// replica before that change. An account that is trusted at the RSE, or owns the file or its scope, confirms the
// replica by making it available. If any other account changes the path or declares an absent replica present, the
// replica becomes unconfirmed, with that account as its Claimant. A rule's copy can also become an original (Supplies).
func (w *Witness) Says(file kv.Ref, d *did.DID, was, r *did.Replica) error {
	vouches, err := w.Vouches(file, d)
	switch {
	case err != nil:
		return err
	case vouches && r.State == available:
		r.Vouch()
		supplies, err := w.Supplies(file, d, r)
		if supplies && !was.IsPresent() {
			MakeOriginal(r, w.ID)
		}
		return err
	case !vouches && r.Claimant == 0 && (r.IsPresent() && !was.IsPresent() || r.Path != was.Path):
		r.Claimant, r.Adopted = w.ID, false
	}
	return nil
}

func ownsScope(v kv.View, name string, id uint32) (bool, error) {
	scope, err := kv.ScopeName(v, id)
	if err != nil {
		return false, err
	}
	return account.OwnsScope(v, name, scope)
}

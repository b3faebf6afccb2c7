package custody

import (
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// A permanent replica makes its file outlive all rules, but a rollback or a restore swaps that replica for another. Since
// feature level 19, the file's record then remembers the protection in did.DID.Lasting.

// IsPermanent reports whether a vouched replica has no tombstone, and gets none from the rules that borrow it.
func IsPermanent(r *did.Replica) bool {
	isUnmarked := len(r.Locks) == 0 && r.Tombstone == 0
	returnsUnmarked := r.Borrowed && r.Returns == 0
	return r.Claimant == 0 && (isUnmarked || returnsUnmarked)
}

// KeepsLastCopy reports whether movers must leave a file's last good copy. The trash holds that of a withdrawn file.
func KeepsLastCopy(d *did.DID) bool { return d.Lasting && !d.Withdrawn }

// MarkIfPermanent makes a file lasting if it has a permanent replica. Call it when the file is withdrawn.
func MarkIfPermanent(v kv.View, d *did.DID) error {
	level19, err := kv.Reached(v, kv.Level19)
	if err != nil {
		return err
	}

	if level19 && HasPermanentReplica(d) {
		d.Lasting = true
	}
	return nil
}

// MarkIfOriginal makes a file lasting if its replica r is an application's own, or a substitute.
func MarkIfOriginal(v kv.View, d *did.DID, r *did.Replica) error {
	level19, err := kv.Reached(v, kv.Level19)
	if err != nil {
		return err
	}
	if !level19 || d.Lasting {
		return nil
	}

	application, err := ApplicationOf(v, r)
	if err != nil {
		return err
	}
	d.Lasting = application != 0 || r.Substitute
	return nil
}

// GiveUp lets a lasting file expire. Call it before an account's own act makes the replica r deletable. It does nothing
// for a stranger's replica, for a rule's spare copy, and during a withdrawal, whose command marks all replicas.
func GiveUp(d *did.DID, r *did.Replica) {
	if !KeepsLastCopy(d) || r.Claimant != 0 || isSpareCopy(d, r) {
		return
	}
	d.Lasting = false

	// A restore undoes the act, and finds the protection only in the replica. An original shows it by its registrant.
	if len(r.Locks) == 0 && r.Registrant == 0 {
		r.Substitute = true
	}
}

// isSpareCopy reports whether a rule has made the replica r, and the file has another copy that no account has given up.
func isSpareCopy(d *did.DID, r *did.Replica) bool {
	if !r.MadeByRule || IsPermanent(r) {
		return false
	}

	return slices.ContainsFunc(d.Replicas, func(other did.Replica) bool {
		isGivenUp := other.MustGo() || other.Release.Cause == command.DeletedByTombstone
		return other.RSE != r.RSE && other.IsSource() && !isGivenUp
	})
}

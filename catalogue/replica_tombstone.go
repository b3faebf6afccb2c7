package catalogue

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

// SetTombstones executes command.SetTombstones: it marks replicas as obsolete, so that they may be deleted at once.
func SetTombstones(tx changes.Tx, at kv.Stamp, c *command.SetTombstones) ([]byte, error) {
	if err := account.Authorize(tx, at.Issuer, account.ActionSetTombstones); err != nil {
		return nil, err
	}
	times, err := tombstoneTimes(tx, at, c)
	if err != nil {
		return nil, err
	}
	edits, rses := NewReplicaEdits(tx, at), rseCache{v: tx}
	for i, named := range c.Replicas {
		rse, err := rses.findRSE(named.Rse, named.RseId)
		if err != nil {
			return nil, err
		}
		r, found, err := edits.Find(rse, named.Scope, named.Name)
		if err != nil {
			return nil, err
		}
		if !found {
			return nil, command.Errorf(command.CodeReplicaNotFound, "Replica %s:%s on RSE %s could not be found.", named.Scope, named.Name, rse.Name)
		}
		if err := r.Replica.CheckUnlocked(tx, named.Scope, named.Name, rse.Name); err != nil {
			return nil, err
		}
		// Leave the tombstone alone while a mover holds a lease to delete the replica. It then marks the end of the
		// lease, so moving it earlier would let a second mover lease the same deletion.
		if !r.Replica.HasReaper(at.Time) {
			r.Replica.Tombstone = did.Obsolete
			if times != nil && r.Replica.State != command.StateBeingDeleted {
				r.Replica.Tombstone = times[i]
			}
			edits.Touch(r)
			if err := r.Replica.NoteTombstone(tx, at); err != nil {
				return nil, err
			}
		}
	}
	return nil, edits.Write(tx)
}

// tombstoneTimes returns the tombstones (earliest deletion times) that a command gives explicitly, one per replica,
// or nil if it gives none. Giving such times requires feature level 10 and an admin account.
func tombstoneTimes(v kv.View, at kv.Stamp, c *command.SetTombstones) ([]int64, error) {
	if len(c.Times) == 0 {
		return nil, nil
	}
	if reached, err := kv.Reached(v, kv.Level10); err != nil || !reached {
		return nil, cmp.Or[error](err, command.Errorf(command.CodeInvalidValue, "tombstones with a time need feature level %d", kv.Level10))
	}
	if may, err := did.MayImport(v, at); err != nil || !may {
		return nil, cmp.Or[error](err, command.Errorf(command.CodeAccessDenied, "Account %s can not change the time of tombstones.", at.Issuer))
	}
	if len(c.Times) != len(c.Replicas) || slices.Min(c.Times) < 0 {
		return nil, command.Errorf(command.CodeInvalidValue, "each of %d replicas needs a tombstone that is not before 1970", len(c.Replicas))
	}
	return c.Times, nil
}

// clearTombstone removes the tombstone of a replica that is about to become available, if the replica was to be deleted only
// because it was bad or had not arrived.
func clearTombstone(v kv.View, r *did.Replica) (err error) {
	stays := false
	switch {
	case r.State == command.StateUnavailable && r.Tombstone == did.Obsolete:
		stays, err = kv.Reached(v, kv.Level9)
	case r.State == command.StateBeingDeleted && r.Unproven && r.Claimant == 0:
		// It was never confirmed that this replica's file reached the storage. But the mover that was to delete the
		// replica has read the stored file and refused to delete it. So from feature level 10 on, the replica is
		// kept.
		stays, err = kv.Reached(v, kv.Level10)
	}
	if stays {
		r.Tombstone = 0
	}
	return err
}

// defaultTombstone returns the tombstone of new replicas at an RSE for which the client sets none.
func defaultTombstone(at kv.Stamp, rse *rse.RSE) int64 {
	switch seconds := rse.TombstoneDelay(); {
	case seconds == 0:
		return 0
	case seconds < 0:
		return did.Obsolete
	default:
		return at.Time + seconds*1_000_000
	}
}

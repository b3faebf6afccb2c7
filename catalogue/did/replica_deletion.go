package did

import (
	"encoding/binary"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// deletionFlags returns the flag bits of a replica's stored record that describe a deletion in progress. It
// returns 0 unless the replica is in the state BEING_DELETED.
func (r *Replica) deletionFlags() (flags byte) {
	if r.State != command.StateBeingDeleted {
		return 0
	}
	if r.Leased {
		flags |= replicaLeased
	}
	if r.Unproven {
		flags |= replicaUnproven
	}
	return flags
}

// HasReaper reports whether a mover holds an unexpired lease to delete the replica's file. Until the lease ends, the
// replica must not change: its state keeps rules and uploads from making a new copy, which the mover would delete.
func (r *Replica) HasReaper(now int64) bool {
	return r.deletionFlags()&replicaLeased != 0 && r.Tombstone > now
}

// CheckNoReaper returns CodeReplicaLocked if a mover may delete the file of the replica at any moment.
func (r *Replica) CheckNoReaper(now int64, name FullName, rse string) error {
	if !r.HasReaper(now) {
		return nil
	}
	return command.Errorf(command.CodeReplicaLocked, "Replica %s on RSE %s is being deleted by a mover. Wait until it has reported, at most until %s.",
		name, rse, time.UnixMicro(r.Tombstone).UTC().Format(time.RFC3339))
}

// Release records why a replica became deletable, and the account or rule responsible. Listings of the
// trash show it.
type Release struct {
	Cause command.DeletionCause
	// Account is the number of the account that set the tombstone or owned the rule, or 0.
	Account uint32
	// Rule is the id of the last rule that locked the replica, or zero.
	Rule [ruleIDBytes]byte
}

// NoteTombstone records the command's issuer as the account that set the replica's tombstone, which marks it for
// deletion. Below feature level 10, it does nothing.
func (r *Replica) NoteTombstone(v kv.View, at kv.Stamp) error {
	if keeps, err := kv.Reached(v, kv.Level10); err != nil || !keeps {
		return err
	}
	issuer, found, err := account.Find(v, at.Issuer)
	if found {
		r.Release = Release{Cause: command.DeletedByTombstone, Account: issuer.ID}
	}
	return err
}

// NoteRule records which rule was the last to lock the replica, and why that lock was released. ended is true if
// the rule was removed, and false if the file was detached from the rule's DID. Below feature level 10, it does
// nothing.
func (r *Replica) NoteRule(v kv.View, id [ruleIDBytes]byte, owner uint32, ended bool) error {
	if keeps, err := kv.Reached(v, kv.Level10); err != nil || !keeps {
		return err
	}
	r.Release = Release{command.DeletedByDetaching, owner, id}
	if ended {
		r.Release.Cause = command.DeletedByRule
	}
	return nil
}

func (r *Replica) releaseFlags() (flags uint64) {
	if r.Tombstone == 0 {
		return 0
	}
	if r.Survivor != 0 && r.deletionFlags()&replicaLeased != 0 {
		flags |= replicaSurvivor
	}
	if r.Release.Cause != 0 {
		flags |= replicaRelease
	}
	return flags
}

func appendRelease(b []byte, r *Replica, flags uint64) []byte {
	if flags&replicaSurvivor != 0 {
		b = binary.AppendUvarint(b, uint64(r.Survivor))
	}
	if flags&replicaRelease != 0 {
		b = AppendRelease(b, r.Release)
	}
	return b
}

func readRelease(r *kv.RecordReader, v *Replica, flags uint64) {
	if flags&replicaSurvivor != 0 {
		v.Survivor = r.Uint32()
	}
	if flags&replicaRelease != 0 {
		v.Release = ReadRelease(r)
	}
}

// AppendRelease appends to b the encoding of r, which says why a replica became deletable. ReadRelease decodes it.
func AppendRelease(b []byte, r Release) []byte {
	b = binary.AppendUvarint(append(b, byte(r.Cause)), uint64(r.Account))
	if r.Rule == [ruleIDBytes]byte{} {
		return kv.AppendBool(b, false)
	}
	return append(kv.AppendBool(b, true), r.Rule[:]...)
}

// ReadRelease decodes a Release, which says why a replica became deletable, from a stored record.
func ReadRelease(r *kv.RecordReader) Release {
	release := Release{Cause: command.DeletionCause(r.Byte()), Account: r.Uint32()}
	if r.Bool() {
		copy(release.Rule[:], r.Take(ruleIDBytes))
	}
	return release
}

// HeldUntil returns the log time until which the file's replica at an RSE must stay, because a mover is deleting
// another replica and relies on this one as the remaining copy. It returns 0 if no deletion relies on the replica.
func (d *DID) HeldUntil(element uint32, now int64) (until int64) {
	for i := range d.Replicas {
		if r := &d.Replicas[i]; r.Survivor == element && r.HasReaper(now) {
			until = max(until, r.Tombstone)
		}
	}
	return until
}

// checkNotHeld returns CodeReplicaLocked if a running deletion of another replica relies on the replica at an RSE as
// the file's remaining copy.
func (d *DID) checkNotHeld(element uint32, now int64, name FullName, rse string) error {
	until := d.HeldUntil(element, now)
	if until == 0 {
		return nil
	}
	return command.Errorf(command.CodeReplicaLocked, "Replica %s on RSE %s must stay while a mover deletes another replica of the file. "+
		"Wait until it has reported, at most until %s.", name, rse, time.UnixMicro(until).UTC().Format(time.RFC3339))
}

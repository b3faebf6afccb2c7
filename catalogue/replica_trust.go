package catalogue

import (
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/internal/custody"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

// Verify records that a mover has read or written a whole replica and found it intact. It is used from feature
// level 10 on. The replica's version (the revision of its last change) advances only if the replica was not
// available, or if an untrusted account had registered it and it was still unconfirmed.
func (e *ReplicaEdits) Verify(r EditedReplica, reading *custody.Reading) {
	if r.Replica.State != command.StateAvailable || r.Replica.Claimant != 0 {
		e.SetState(r, command.StateAvailable)
	}
	filled := reading.Apply(r.file.d, r.Replica, e.at.Time)
	r.file.filled = custody.Checksums{Adler32: r.file.filled.Adler32 + filled.Adler32, MD5: r.file.filled.MD5 + filled.MD5}
	e.markForWrite(r)
}

// noteVouched emits a ReplicaVouched event if an untrusted account's replica of a locked file has just been confirmed,
// so that rules can now copy from it.
func noteVouched(tx changes.Tx, at kv.Stamp, ref kv.Ref, d *did.DID, before, after *did.Replica) {
	if before.Claimant != 0 && after.IsSource() && d.IsLocked() {
		tx.Note(at, changes.Change{Kind: changes.ReplicaVouched, Ref: ref})
	}
}

// planTrustedReplica plans the registration of a known file by a trusted account or the file's owner. If an untrusted account has
// registered a replica at the RSE, the new replica replaces it, unless it was declared bad or a mover is deleting it.
func (c *planCheck) planTrustedReplica(p *plannedFile, f *command.NewFile) error {
	i, there := p.d.Replica(c.plan.rse.ID)
	if !there {
		return nil
	}
	r := &p.d.Replicas[i]
	if r.Claimant == 0 {
		p.adopts = r.Adopted && (f.State == 0 || command.ReplicaState(f.State) == command.StateAvailable)
		p.lends = custody.IsStrangers(r) && f.Tombstone == 0
		return nil
	}
	bad, err := did.IsDeclaredBad(c.v, r.RSE, p.ref)
	// An untrusted account has registered the existing replica r. If rules lock r, the new replica may replace it
	// only if the new state would not put these locks into the state STUCK.
	suits := len(r.Locks) == 0 || f.State == 0 || command.LockOf(command.ReplicaState(f.State)) != command.LockStuck
	if err == nil && !bad && !r.IsLeased() && suits {
		claim := *r
		p.claim = &claim
	}
	return err
}

// fillChecksums handles a file that is registered again: it takes from the request f the checksums that the
// catalogue lacks for the file, if the registering account may add them.
func (c *planCheck) fillChecksums(p *plannedFile, f *command.NewFile) error {
	missing := custody.Checksums{Adler32: f.Adler32, MD5: f.Md5}.Missing(p.d)
	if missing == (custody.Checksums{}) {
		return nil
	}
	if fills, err := c.plan.witness.MayAddChecksum(p.ref, p.d); err != nil || !fills {
		return err
	}
	if err := names.CheckChecksums(f); err != nil {
		return err
	}
	p.filled = missing
	missing.Fill(p.d)
	return nil
}

// writeKept updates an existing replica that has been registered again. If p.adopts is set, it marks the replica as
// confirmed by a trusted account. If p.lends is set, it marks the replica as Borrowed, so that deleting the rules
// of the account that first registered it no longer makes it deletable. It also stores any checksums that the new
// registration has added to the file.
func (p *plannedFile) writeKept(tx changes.Tx, element uint32) {
	i, _ := p.d.Replica(element)
	r := &p.d.Replicas[i]
	if p.adopts {
		r.Vouch()
	}
	if p.lends {
		r.Borrowed, r.Returns, r.Registrant = true, 0, 0
	}
	if p.adopts || p.lends || p.filled != (custody.Checksums{}) {
		did.Put(tx, p.ref, p.d)
	}
}

// replaceClaim removes an untrusted account's replica from the counters and the path index, and moves its locks
// to the new replica r. The rules that hold these locks did not create r, so r is marked Borrowed: deleting the
// rules will not make r deletable.
func (p *plannedFile) replaceClaim(tx changes.Tx, at kv.Stamp, r *did.Replica, counters *rse.CounterChanges) error {
	if r.Locks = p.claim.Locks; len(r.Locks) > 0 {
		r.Borrowed, r.Returns, r.Tombstone = true, r.Tombstone, 0
	}
	counters.Add(r.RSE, p.claim.State, -1, -int64(p.d.Bytes))
	noteVouched(tx, at, p.ref, p.d, p.claim, r)
	if p.claim.Path == "" {
		return nil
	}
	return did.DeletePath(tx, r.RSE, p.claim.Path, p.ref)
}

package catalogue

import (
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/custody"
	"github.com/dapple-catalogue/dapple/command"
)

// Verify records that a mover has read or written a whole replica and found it intact. It is used from feature
// level 10 on.
//
// The replica's version (the revision of its last change) usually stays the same. It advances in two cases: the
// replica was not available, or it was an untrusted account's registration that had not been confirmed yet.
func (e *ReplicaEdits) Verify(r EditedReplica, reading *custody.Reading) {
	if r.Replica.State != command.StateAvailable || r.Replica.Claimant != 0 {
		e.SetState(r, command.StateAvailable)
	}
	filled := reading.Apply(r.file.d, r.Replica, e.at.Time)
	r.file.filled = did.Checksums{Adler32: r.file.filled.Adler32 + filled.Adler32, MD5: r.file.filled.MD5 + filled.MD5}
	e.markForWrite(r)
}

// noteVouched tells a file's rules that they have a new replica to copy from. A replica that an untrusted account
// has registered is not a source until it is confirmed. If that has just happened and rules lock the file, it emits
// a ReplicaVouched event.
func noteVouched(tx changes.Tx, at kv.Stamp, ref kv.Ref, d *did.DID, before, after *did.Replica) {
	if before.Claimant != 0 && after.IsSource() && d.IsLocked() {
		tx.Note(at, changes.Change{Kind: changes.ReplicaVouched, Ref: ref})
	}
}

// planTrustedReplica keeps an untrusted account from blocking a real upload by registering the replica first. It
// plans the registration of a known file by a trusted account or the file's owner. The new replica replaces the
// untrusted one at that RSE, unless that was declared bad or a mover is deleting it.
func (c *planCheck) planTrustedReplica(p *plannedFile, f *command.NewFile) error {
	i, there := p.d.Replica(c.plan.rse.ID)
	if !there || p.rewrites && len(f.SetMetaRecord) > 0 { // such an item may only be meant to change metadata
		return nil
	}
	r := &p.d.Replicas[i]
	if r.Claimant == 0 {
		p.adopts = r.Adopted && (f.State == 0 || command.ReplicaState(f.State) == command.StateAvailable)
		p.lends = custody.IsStrangers(r) && f.Tombstone == 0
		supplies, err := c.plan.witness.Supplies(p.ref, p.d, r)
		p.supplies = supplies && f.Tombstone == 0
		return err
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
	missing := did.ChecksumsIn(f).Missing(p.d)
	if missing == (did.Checksums{}) {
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

// writeKept stores the effects of registering a replica that already exists. There are up to four:
//   - p.adopts: the replica is now confirmed by a trusted account.
//   - p.lends: it becomes Borrowed. Deleting the rules of the account that first registered it then no longer
//     makes it deletable.
//   - p.supplies: a rule's copy becomes the original of the application.
//   - p.filled: the file gains checksums that it lacked.
func (p *plannedFile) writeKept(tx changes.Tx, element, issuer uint32) {
	i, _ := p.d.Replica(element)
	r := &p.d.Replicas[i]
	if p.adopts {
		r.Vouch()
	}
	if p.lends {
		r.Borrowed, r.Returns, r.Registrant = true, 0, 0
	}
	if p.supplies {
		custody.MakeOriginal(r, issuer)
	}
	if p.adopts || p.lends || p.supplies || p.filled != (did.Checksums{}) {
		did.Put(tx, p.ref, p.d)
	}
}

// replaceClaim lets a trusted replica r take the place of one that an untrusted account registered (p.claim). It
// removes the old replica from the counters and the path index, and moves its locks to r. The rules that hold these
// locks did not create r, so deleting them must not make r deletable. To that end, r is marked Borrowed.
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

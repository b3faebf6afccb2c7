package catalogue

import (
	"cmp"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/custody"
	"github.com/dapple-catalogue/dapple/command"
)

// These are the steps of a registration that depend on how far the catalogue trusts the issuer. Package custody decides.

// issuerTrust says how far the catalogue trusts the issuer of a registration.
type issuerTrust struct {
	// witness decides for which files at the RSE the catalogue believes the issuer.
	witness custody.Witness
	// overlaps are the other RSEs that share this RSE's storage, and at which the issuer is not trusted. The issuer
	// may not register a path that belongs to one of them.
	overlaps custody.Overlaps
}

// loadTrust reads the plan's issuerTrust.
func (c *planCheck) loadTrust(issuer *account.Account) (err error) {
	c.plan.witness, err = custody.NewWitness(c.v, issuer, c.plan.rse)
	if err != nil {
		return err
	}

	c.plan.overlaps, err = custody.OverlapsOf(c.v, c.at.Issuer, c.plan.rse)
	return err
}

// checkConfinedPath refuses an invalid result of a path template, and a path outside the folder of a confined issuer.
func (c *planCheck) checkConfinedPath(f *command.NewFile, path string) error {
	return custody.CheckConfined(c.v, c.at.Issuer, c.plan.rse, f.Scope, f.Name, path)
}

// checkUntrustedIssuer refuses a size, a tombstone or a path that only a trusted account may give a new replica.
func (c *planCheck) checkUntrustedIssuer(p *plannedFile, f *command.NewFile, path string) error {
	witness := &c.plan.witness

	// Both checks run, because their reads count as work even after a refusal.
	if err := cmp.Or(witness.CheckFile(f, p.d.Bytes), witness.CheckTombstone(f, p.vouches)); err != nil {
		return err
	}
	return witness.CheckPath(c.plan.rse, f.Scope, f.Name, path, p.vouches)
}

// noteUntrustedIssuer names the issuer in the new replica r, unless the issuer is trusted at the whole RSE.
func (c *planCheck) noteUntrustedIssuer(p *plannedFile, r *did.Replica) {
	witness := &c.plan.witness
	if !witness.Trusted {
		r.Registrant = witness.ID
	}
	if !p.vouches {
		r.Claimant = witness.ID
	}
}

// trackUntrusted updates the totals and the index of the replicas that untrusted accounts have registered.
func (w *planWriter) trackUntrusted(p *plannedFile, was, r *did.Replica) {
	custody.Track(w.tx, &w.counters, p.ref, p.d.Bytes, was, r)
}

// trustChange is what a trusted registration does to the replica that a known file has at the RSE.
type trustChange struct {
	// adopts is set if the registration makes the replica fully trusted. Until now, that replica came from
	// an untrusted account and was verified only by its adler32, which can be forged (did.Replica.Adopted).
	adopts bool
	// lends is set if the request registers, without a tombstone, a replica that an untrusted account
	// registered first. The replica must then be kept even when that account's rule is removed
	// (did.Replica.Borrowed).
	lends bool
	// supplies is set if the replica, a rule's copy, becomes the original of the account.
	supplies bool
	// claim is the replica, registered by an untrusted account, that this registration replaces, or nil.
	claim *did.Replica
}

// planTrust decides whether the issuer vouches for a replica of a known file, and plans the trustChange if it does.
func (c *planCheck) planTrust(p *plannedFile, f *command.NewFile) (err error) {
	p.vouches, err = c.plan.witness.Vouches(p.ref, p.d)
	if err != nil {
		return err
	}
	if !p.vouches {
		return nil
	}
	return c.planTrustedReplica(p, f)
}

// planTrustedReplica keeps an untrusted account from blocking a real upload by registering the replica first. It
// plans the registration of a known file by a trusted account or the file's owner. The new replica replaces the
// untrusted one at that RSE, unless that was declared bad or a mover is deleting it.
func (c *planCheck) planTrustedReplica(p *plannedFile, f *command.NewFile) error {
	i, there := p.d.Replica(c.plan.rse.ID)
	if !there || (p.rewrites && len(f.SetMetaRecord) > 0) { // such an item may only be meant to change metadata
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

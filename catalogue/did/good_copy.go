package did

import (
	"math"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

// Verdict says whether a replica is a good copy, or else why it is not.
type Verdict string

// The verdicts, as the API names them.
const (
	Good Verdict = "good"
	// Unvouched is the verdict on a replica that an untrusted account registered and no trusted account has
	// confirmed. It is no evidence that the file is safe, nor that it is damaged.
	Unvouched Verdict = "unvouched"
	// Unavailable is a replica in any state but AVAILABLE.
	Unavailable Verdict = "unavailable"
	// Changed is a replica whose file was modified after it arrived.
	Changed Verdict = "changed"
	// Closed is a replica at an RSE that is closed for reading. Away is one whose storage seems unmounted or replaced,
	// because a mover did not find the RSE's marker file there.
	Closed Verdict = "closed"
	Away   Verdict = "away"
	// Suspect is the verdict on a replica that was found damaged or missing, or was recently reported as
	// suspicious, and was not verified since.
	Suspect Verdict = "suspect"
)

// CopySearch looks for good copies of files. A good copy is available, confirmed by a trusted account, at an RSE that
// can be read, and not suspected of damage.
type CopySearch struct {
	View kv.View
	// Now is the log time in microseconds. If it is 0, the search reads it from View when it first meets a copy
	// that was reported as suspicious.
	Now int64
	// Since, if set, is the log time from which reports of suspicion do not expire.
	Since int64
	// Trusts decides whether a copy is still good despite the reports that call it suspicious. It is not called for
	// copies without reports.
	Trusts func(s *Suspicion) bool
	// Looks is the search's remaining budget of record reads, for replicas and for reports that they are bad or
	// suspicious. Once it is used up, the search finds no good copy.
	Looks int
	// Adopted makes the search also accept files of untrusted accounts that were verified only by their adler32, which
	// can be forged (see Replica.Adopted).
	Adopted bool
}

// VerdictOn returns whether a replica is a good copy, or why not. It accepts an untrusted account's replica that
// was verified only by its adler32 (Replica.Adopted). It reads all reports that the replica is suspicious, so that
// a flood of untrusted reports cannot hide a trusted one. Because that work is unbounded, VerdictOn is only for
// queries: commands must use a CopySearch.
func VerdictOn(v kv.View, ref kv.Ref, r *Replica) (Verdict, error) {
	return (&CopySearch{View: v, Trusts: Unsuspected, Looks: math.MaxInt, Adopted: true}).computeVerdict(ref, r)
}

// Unsuspected is a CopySearch.Trusts function. It reports whether no mover has found a copy damaged, and all recent
// reports about the copy come from untrusted accounts.
func Unsuspected(s *Suspicion) bool { return s.Reports == s.ByStrangers && !s.Damaged }

// HasOther reports whether a file has a good copy at an RSE other than the one numbered but. If the replica at that RSE
// is Adopted (verified only by a forgeable checksum), other such replicas count as good too.
func (c *CopySearch) HasOther(ref kv.Ref, file *DID, but uint32) (bool, error) {
	if i, found := file.Replica(but); found && file.Replicas[i].Adopted && !c.Adopted {
		c.Adopted = true
		defer func() { c.Adopted = false }()
	}
	for i := range file.Replicas {
		r := &file.Replicas[i]
		if r.RSE == but || !r.IsSource() {
			continue
		}
		if good, err := c.IsGood(ref, r); err != nil || good || c.Looks <= 0 {
			return good, err
		}
	}
	return false, nil
}

// IsGood reports whether a replica is a good copy: available, confirmed by a trusted account, at a readable RSE,
// and not suspected of damage.
func (c *CopySearch) IsGood(ref kv.Ref, r *Replica) (bool, error) {
	verdict, err := c.computeVerdict(ref, r)
	return err == nil && verdict == Good, err
}

// computeVerdict returns the verdict on a replica of a file. It is the only definition of a good copy: deletions, replica
// lists, commands and the console all use it.
func (c *CopySearch) computeVerdict(ref kv.Ref, r *Replica) (Verdict, error) {
	c.Looks--
	element, err := rse.SharedByID(c.View, r.RSE)
	if err != nil {
		return "", err
	}
	// If a mover has verified the replica's checksum, a later report of damage from a trusted account would have
	// cleared Verified, so the reports need not be read.
	if verdict, err := c.verdictWithoutReports(element, r); err != nil || verdict != Good || r.Verified != 0 {
		return verdict, err
	}
	return c.verdictOfReports(ref, r)
}

// verdictWithoutReports returns the verdict on a replica at element, if nobody has reported it as suspicious.
func (c *CopySearch) verdictWithoutReports(element *rse.RSE, r *Replica) (Verdict, error) {
	// awaited is set if a rule locks the replica and its data has not arrived. The verdict is then Unavailable,
	// even if an untrusted account registered the replica.
	awaited := !r.IsPresent() && len(r.Locks) > 0
	switch {
	case r.Claimant != 0 && !awaited, r.Adopted && !c.Adopted:
		return Unvouched, nil
	case r.State != command.StateAvailable:
		return Unavailable, nil
	case r.Changed:
		return Changed, nil
	case !element.AvailableRead:
		return Closed, nil
	case element.IsAway():
		if counts, err := kv.Reached(c.View, kv.Level11); err != nil || counts {
			return Away, err
		}
	}
	return Good, nil
}

// verdictOfReports returns Suspect if reports cast doubt on a replica that is otherwise good.
func (c *CopySearch) verdictOfReports(ref kv.Ref, r *Replica) (Verdict, error) {
	reported, err := kv.HasPrefix(c.View, kv.AppendRef0(BadStatePrefix(byte(command.BadStateSuspicious), r.RSE), ref))
	if reported && c.Now == 0 {
		_, c.Now, err = kv.Clock(c.View)
	}
	if err != nil || !reported {
		return Good, err
	}
	asOf := c.Now
	if c.Since != 0 {
		asOf = min(asOf, c.Since+reportLifetime.Microseconds())
	}
	if suspicion, err := SuspicionOf(c.View, ref, r, asOf, &c.Looks); err != nil || c.Looks <= 0 || !c.Trusts(&suspicion) {
		return Suspect, err
	}
	return Good, nil
}

// CheckDeletable returns CodeReplicaLocked if a client may not delete the file's replica at an RSE: a rule
// locks it, or the deletion of another replica relies on it. Since feature level 9, it also refuses to delete
// the last good copy while rules lock other available copies, which are then suspicious or unreadable.
func (d *DID) CheckDeletable(v kv.View, now int64, ref kv.Ref, element *rse.RSE, name FullName) error {
	i, _ := d.Replica(element.ID)
	if err := d.Replicas[i].CheckUnlocked(v, name.Scope, name.Name, element.Name); err != nil {
		return err
	}
	if err := d.checkNotHeld(element.ID, now, name, element.Name); err != nil {
		return err
	}
	isKept := func(r Replica) bool { return r.State == command.StateAvailable && len(r.Locks) > 0 }
	if d.Replicas[i].State != command.StateAvailable || !slices.ContainsFunc(d.Replicas, isKept) {
		return nil
	}
	if careful, err := kv.Reached(v, kv.Level9); err != nil || !careful {
		return err
	}
	isGood := func(r *Replica) (bool, error) {
		// Each replica gets its own limit on record reads. With a shared limit, many damage reports about one
		// replica could use it up before a good replica is examined.
		const looks = 100
		copies := CopySearch{View: v, Now: now, Trusts: Unsuspected, Looks: looks}
		return copies.IsGood(ref, r)
	}
	if good, err := isGood(&d.Replicas[i]); err != nil || !good {
		return err
	}
	for j := range d.Replicas {
		if j == i || d.Replicas[j].State != command.StateAvailable {
			continue
		}
		if good, err := isGood(&d.Replicas[j]); err != nil || good {
			return err
		}
	}
	return command.Errorf(command.CodeReplicaLocked, "Replica %s on RSE %s is the last good copy of a file that rules keep: "+
		"the others were reported as suspicious, or are at RSEs that cannot be read. If this one is gone, declare it bad first.", name, element.Name)
}

package job

import (
	"cmp"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/limit"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/custody"
	"github.com/dapple-catalogue/dapple/catalogue/storage/trash"
	"github.com/dapple-catalogue/dapple/command"
)

// Since feature level 11, restoring a file from the trash counts as registering it, so the quota of the requesting
// account applies. Accounts that may empty the trash are exempt. The trash entry keeps a copy of the deleted
// replica's record, and the requesting account is stored there as the one that registered the replica. Since
// feature level 18, an exempt account leaves an application there, whose original the replica then is again.

// admitRestores refuses a request to restore trash entries if the issuer could not register these files, for example
// for lack of quota. Otherwise it stores whose quota each restored replica will count against.
func admitRestores(tx changes.Tx, at kv.Stamp, entries []namedEntry) error {
	if checks, err := kv.Reached(tx, kv.Level11); err != nil || !checks {
		return err
	}
	bytes := map[uint32]uint64{} // the bytes to restore at each RSE
	for _, e := range entries {
		switch {
		case e.managed:
		case e.Task == trash.TaskPurge:
			return command.Errorf(command.CodeStateForbidden, "entry %d was emptied from the trash: only an account that may empty it can restore it", e.ID)
		case !e.element.AvailableWrite:
			return command.Errorf(command.CodeStateForbidden, "entry %d is not restored: %s is closed for writing", e.ID, e.element.Name)
		case e.snapshot != nil && !e.paid:
			bytes[e.RSE] += e.snapshot.DID.Bytes
		}
	}
	for _, e := range entries {
		witness, err := custody.WitnessNamed(tx, at.Issuer, e.element)
		if _, registers := bytes[e.RSE]; err == nil && registers {
			err = cmp.Or(authorizeRestore(tx, at.Issuer, e.element), witness.CheckRoom(e.element, bytes[e.RSE]))
		}
		if err != nil {
			return err
		}
		delete(bytes, e.RSE)
		if err := e.chooseRegistrant(tx, witness.ID); err != nil {
			return err
		}
	}
	for _, e := range entries {
		if err := e.putSnapshot(tx); err != nil {
			return err
		}
	}
	return nil
}

// chooseRegistrant notes in the entry's snapshot, if it has one, whose quota the restored replica will count against.
func (e *namedEntry) chooseRegistrant(v kv.View, issuer uint32) error {
	if e.snapshot == nil {
		return nil
	}
	r := &e.snapshot.DID.Replicas[0]
	if !e.managed {
		r.Registrant, e.snapshot.Exempt = issuer, false
		return nil
	}

	application, err := custody.ApplicationOf(v, r)
	r.Registrant, e.snapshot.Exempt = application, application != 0
	return err
}

// isManaged reports whether an account that may empty the trash has asked for the restore of a replica.
func (p *restore) isManaged() bool {
	return p.snapshot.Exempt || p.snapshot.DID.Replicas[0].Registrant == 0
}

// keepSnapshot keeps the entry's snapshot, which may be nil, for putSnapshot. From feature level 16 on, it keeps only
// the file's record, because the metadata and datasets of 1,000 entries can take a gigabyte.
func (e *namedEntry) keepSnapshot(v kv.View, s *trash.Snapshot) (err error) {
	e.snapshot = s
	if e.partial, err = kv.Reached(v, kv.Level16); e.partial && s != nil {
		e.snapshot = &trash.Snapshot{DID: s.DID}
	}
	return err
}

// putSnapshot stores the changes to the file's record in the entry's snapshot, if it has one.
func (e *namedEntry) putSnapshot(tx kv.Writer) (err error) {
	s := e.snapshot
	if s == nil {
		return nil
	}
	if e.partial {
		if s, err = trash.LoadSnapshot(tx, e.ID); err != nil {
			return err
		}
		s.DID, s.Exempt = e.snapshot.DID, e.snapshot.Exempt
	}
	tx.Put(trash.SnapshotKey(e.ID), trash.AppendSnapshot(nil, s))
	return nil
}

// authorizeRestore refuses to restore files from an RSE's trash for an account that has no quota at that RSE,
// unless the account may register files there without a quota.
func authorizeRestore(v kv.View, name string, element *rse.RSE) error {
	owner, err := account.GetActive(v, name)
	if err != nil {
		return err
	}
	if _, limited, err := limit.GetLocal(v, owner.ID, element.ID); err != nil || limited {
		return err
	}
	if may, err := account.May(v, name, account.ActionAddReplicas, element, element.Name); err != nil || may {
		return err
	}
	return command.Errorf(command.CodeAccessDenied, "Account %s can not restore files, because it has no quota at %s: ask an admin for one, or for the restore. ",
		name, element.Name)
}

// checkRestore refuses to lease a restore if the file's name is in use, or if the requesting account lacks quota. A
// restore uses quota only when it is done, so several requests that were each accepted can together exceed the quota.
func (l *trashLease) checkRestore(e *trash.Entry) error {
	p, err := planRestore(l.tx, l.now, e)
	if err != nil {
		return err
	}
	if l.guard == nil || p.snapshot == nil || p.isPaidByRule() || p.isManaged() {
		return nil
	}

	witness, err := custody.WitnessNumbered(l.tx, p.snapshot.DID.Replicas[0].Registrant, p.element)
	if err == nil && l.restoring == nil {
		l.restoring, err = trash.RestoringBytes(l.tx, e.RSE, l.now)
	}
	if err != nil {
		return err
	}
	err = witness.CheckRoom(p.element, l.restoring[witness.ID]+p.snapshot.DID.Bytes)
	if err == nil {
		l.restoring[witness.ID] += p.snapshot.DID.Bytes
	} else if command.CodeOf(err) == command.CodeTooManyItems {
		// The quota check has exceeded the command's work limit. Report that as a lack of quota, so that only this
		// restore fails. CodeTooManyItems would fail the whole lease command.
		err = command.Errorf(command.CodeInsufficientAccountLimit, "%v", err)
	}
	return err
}

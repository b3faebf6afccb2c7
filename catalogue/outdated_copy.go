package catalogue

import (
	"cmp"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/rseattr"
	"github.com/dapple-catalogue/dapple/catalogue/storage/transfer"
	"github.com/dapple-catalogue/dapple/catalogue/storage/trash"
	"github.com/dapple-catalogue/dapple/command"
)

// When a file gets new content, its other copies are outdated. Each becomes a trash entry whose file stays at its path,
// until a mover puts a new copy there or purges it. This file makes these entries, and keeps an outdated copy from
// becoming a replica again.

// storedPathOf returns the path of a replica's file as a trash entry has it. path is the path in the replica's record.
func storedPathOf(element *rse.RSE, scope, name, path string) string {
	if element.Deterministic {
		return element.Path(scope, name)
	}
	return path
}

// planOutdatedCopies plans the trash entries for all replicas of a file, except the one that the content f overwrites at path.
func (c *planCheck) planOutdatedCopies(p *plannedFile, f *command.NewFile, path string) error {
	kv.CountObjects(c.v, len(p.d.Replicas))
	for i := range p.d.Replicas {
		r := &p.d.Replicas[i]
		if r.RSE == c.plan.rse.ID && names.PlainPath(r.Path) == names.PlainPath(path) {
			continue
		}
		element, err := rse.SharedByID(c.v, r.RSE)
		if err != nil {
			return err
		}
		// A stranger's replica must not block the owner, nor lead a mover to a file that the stranger has only named.
		// Its stored file then stays as an unknown one.
		obstacle := trashObstacle(element)
		if r.Claimant != 0 && (obstacle != "" || !element.TellsScope()) {
			continue
		}
		if obstacle != "" {
			return notReplaced(command.CodeNotReplaceable, f, "it has a replica at %s, which %s", element.Name, obstacle)
		}
		// An entry lets movers remove the file at its path. If no copy has arrived there, that may be any file.
		if arrived, err := mayHaveArrived(c.v, p.ref, r); err != nil {
			return err
		} else if !arrived {
			continue
		}
		earlier, err := findOverwritten(c.v, c.at, element, storedPathOf(element, f.Scope, f.Name, r.Path))
		if err != nil {
			return err
		}
		if r.IsPresent() {
			p.overwritten = append(p.overwritten, earlier...)
		}
		p.outdated = append(p.outdated, element)
	}
	return nil
}

// trashObstacle says why an outdated copy at an RSE cannot go to the trash, or returns "".
func trashObstacle(element *rse.RSE) string {
	switch inPlace, _ := element.Attribute(rseattr.InPlace); {
	case inPlace == "true":
		return "is a catalogued folder"
	case !element.AvailableDelete:
		return "allows no deletions"
	case element.TrashDays() == 0:
		return "has no trash"
	}
	return ""
}

// mayHaveArrived reports whether the file of a replica has been at its path, or a mover has begun to copy it and never reported.
func mayHaveArrived(v kv.View, ref kv.Ref, r *did.Replica) (bool, error) {
	if r.IsPresent() || r.Written != 0 {
		return true, nil
	}
	if request, found, err := transfer.LoadAny(v, ref, r.RSE); err != nil || found && request.Lease != 0 {
		return found, err
	}
	return did.IsDeclaredBad(v, r.RSE, ref)
}

// trashOutdated removes the replica at an RSE from former, the record of the file p with its earlier content, and adds its trash entry.
func (p *plannedFile) trashOutdated(tx changes.Tx, at kv.Stamp, issuer uint32, element *rse.RSE, former *did.DID) error {
	i, _ := former.Replica(element.ID)
	r := former.Replicas[i]
	path := storedPathOf(element, p.scope, p.ref.Name, r.Path)
	e := &trash.Entry{
		RSE: element.ID, File: p.ref, Owner: former.Account, Path: path, TrashPath: path, Bytes: former.Bytes,
		Release: did.Release{Cause: command.DeletedAsOutdated, Account: issuer},
		Deleted: at.Time, MoverTime: at.Time, Keep: trash.KeepAt(element),
	}
	if r.IsPresent() {
		e.Adler32, e.MD5, e.SHA256 = former.Adler32, former.MD5, former.SHA256
	} else { // a restore must not make a copy available that may be damaged
		r.State, r.Unproven = command.StateBeingDeleted, true
	}
	snapshot, err := trash.TakeSnapshot(tx, p.ref, former, i)
	if err != nil {
		return err
	}
	snapshot.DID.Replicas = []did.Replica{r}
	kv.CountObjects(tx, 1+len(snapshot.Datasets))
	dropped := droppedReplicas{cause: changes.ByReplacement}
	if err := dropped.drop(tx, at, element, p.ref, former); err != nil {
		return err
	}
	e.ID = former.Revision // that of the replica's deletion, which no other entry can have
	tx.Put(trash.SnapshotKey(e.ID), trash.AppendSnapshot(nil, snapshot))
	if err := trash.Put(tx, e); err != nil {
		return err
	}
	return dropped.write(tx, at)
}

// findOverwritten returns the ids of the entries of outdated copies at a path that now has another file. It refuses if a
// mover works on such an entry, because the mover may delete the new file.
func findOverwritten(v kv.View, at kv.Stamp, element *rse.RSE, path string) (ids []uint64, _ error) {
	entries, err := trash.OutdatedAt(v, element.ID, path)
	for _, e := range entries {
		if e.Lease != 0 && e.Until > at.Time {
			return nil, command.Errorf(command.CodeReplicaLocked, "a mover holds a lease on the outdated copy at the path %.512s of %s", path, element.Name)
		}
		ids = append(ids, e.ID)
	}
	return ids, err
}

// lookForOutdatedTrash notes whether outdated copies may lie at the plan's RSE. If none does, no file needs a search.
func (p *replicaPlan) lookForOutdatedTrash(v kv.View) (err error) {
	p.mayBeOutdated, err = trash.MayHaveOutdated(v, p.rse.ID)
	return err
}

// planOverwrittenTrash plans to drop the entry of the outdated copy, if any, at the path at which f is registered.
func (c *planCheck) planOverwrittenTrash(p *plannedFile, f *command.NewFile, path string) error {
	if !c.plan.mayBeOutdated {
		return nil
	}
	if p.isKept {
		if len(f.SetMetaRecord) > 0 {
			return nil // the item may only be meant to change metadata
		}
		lacksChecksum := p.d.HasChecksum() && !did.ChecksumsIn(f).HasStrongKindOf(p.d)
		if !p.vouches || p.pathKept || c.attached != nil || lacksChecksum {
			return nil // the request says nothing about the stored file
		}
		i, _ := p.d.Replica(c.plan.rse.ID)
		path = p.d.Replicas[i].Path
	}
	ids, err := findOverwritten(c.v, c.at, c.plan.rse, storedPathOf(c.plan.rse, f.Scope, f.Name, path))
	if len(ids) > 0 {
		err = checkIdentifies(f, p.d)
	}
	p.overwritten = append(p.overwritten, ids...)
	return err
}

// leastEntriesCounted is the least number of trash entries that countOutdatedTrash examines. A larger number completes the
// count in fewer registrations, and makes each of these slower.
const leastEntriesCounted = 100

// countOutdatedTrash advances the count of the RSE's outdated copies, which lets later registrations skip planOverwrittenTrash.
func (p *replicaPlan) countOutdatedTrash(tx kv.Writer) error {
	if !p.mayBeOutdated {
		return nil
	}
	return trash.CountOutdated(tx, p.rse.ID, max(leastEntriesCounted, len(p.files)))
}

// checkNotOutdated refuses a statement about a file that was replaced, unless one of its checksums shows that it means
// the present content. If adds is not set, the statement adds no replica, and may also have no checksum at all.
func checkNotOutdated(f *command.NewFile, d *did.DID, adds bool) error {
	if d.Replaced == 0 || (!adds && did.ChecksumsIn(f) == did.Checksums{}) {
		return nil
	}
	return checkIdentifies(f, d)
}

// checkIdentifies refuses f unless it has one of the strongest checksums of the file, or the file has none.
func checkIdentifies(f *command.NewFile, d *did.DID) error {
	if !d.HasChecksum() || did.ChecksumsIn(f).HasStrongKindOf(d) {
		return nil
	}
	return command.Errorf(command.CodeFileMismatch, "%s:%s has had other content, and the item lacks its %s",
		f.Scope, f.Name, did.ChecksumsOf(d).Strongest().Kinds())
}

// takePath checks a change f that makes a replica present, or moves it to another path. was is the replica before the
// change. If an outdated copy may lie at the path, f needs a checksum of the present content, and that copy's entry is dropped.
func (e *ReplicaEdits) takePath(r EditedReplica, was *did.Replica, f *command.ReplicaChange) error {
	d := r.File()
	staysAbsent := !was.IsPresent() && command.ReplicaState(f.State) != command.StateAvailable
	if d.Replaced == 0 || staysAbsent || was.IsPresent() && was.Path == r.Replica.Path {
		return nil
	}
	old, err := findOverwritten(e.v, e.at, r.rse, storedPathOf(r.rse, f.Scope, f.Name, r.Replica.Path))
	if err != nil || old == nil && (was.IsPresent() || was.Written != 0 || was.IsUpload()) {
		return err
	}
	if old != nil && !d.HasChecksum() {
		return command.Errorf(command.CodeFileMismatch, "an outdated copy of %s:%s lies at its path at %s, and the file has no checksum", f.Scope, f.Name, r.rse.Name)
	}
	given := &command.NewFile{Scope: f.Scope, Name: f.Name, Adler32: f.Adler32, Md5: f.Md5, Sha256: f.Sha256}
	if err := cmp.Or(checkKnown(given, d, true), checkIdentifies(given, d)); err != nil {
		return err
	}
	e.overwritten = append(e.overwritten, old...)
	return nil
}

// dropTrashEntries deletes the trash entries with the ids, as far as they still exist.
func dropTrashEntries(tx kv.Writer, ids []uint64) error {
	for _, id := range ids {
		e, err := trash.Load(tx, id)
		if e != nil {
			err = trash.Delete(tx, e)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

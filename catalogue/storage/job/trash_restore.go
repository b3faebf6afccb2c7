package job

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/custody"
	"github.com/dapple-catalogue/dapple/catalogue/storage/trash"
	"github.com/dapple-catalogue/dapple/command"
)

const (
	// restoredKeep is the time, in microseconds, for which a replica restored from the trash is kept if no rule
	// locks it. It applies when the owner restores it after the replica's rule was deleted or expired.
	restoredKeep = 7 * oneDay
	// laterSnapshots is the maximum number of newer trash entries of the same file that a restore examines to find
	// the latest saved copy of the file's catalogue records.
	laterSnapshots = 20
	// datasetWork is the cost, in records, that reattaching a restored file to one dataset adds to the work of the
	// restore. Each collection above the dataset adds one more.
	datasetWork = 20
	// mostRestoreWork is the work, in records, after which a restore stops reattaching the file to datasets of other scopes.
	// Any account can attach a file to its datasets, and could otherwise make the restore too expensive for one command.
	mostRestoreWork = 50_000
)

// restore is the plan for restoring a trash entry whose name and path are free.
type restore struct {
	*trash.Entry
	element *rse.RSE
	// snapshot holds the catalogue records that were saved when the file was moved to the trash, or is nil if the
	// file was not a replica. file is the file's current DID record, or nil if the DID no longer exists.
	snapshot *trash.Snapshot
	file     *did.DID
	// seen is the log time at which the list of the file's former datasets was saved.
	seen int64
	// work is the cost so far, in records, of reattaching the file to its former datasets.
	work int
	// replaces is set if the restore gives the trashed content to an existing file of the same name whose content
	// is being replaced (DID.Withdrawn).
	replaces bool
	// vacant is the file's replica at the RSE, if it has one that lacks its data. The restore fills that replica.
	vacant *did.Replica
}

// planRestore returns the plan for restoring a trash entry, or an error if the file's name or path is in use.
func planRestore(v kv.View, now int64, e *trash.Entry) (p *restore, err error) {
	p = &restore{Entry: e, seen: e.Deleted}
	if p.element, err = rse.SharedByID(v, e.RSE); err != nil {
		return nil, err
	}
	if e.File.Name != "" {
		if err := p.checkName(v, now); err != nil {
			return nil, err
		}
	}
	var own kv.Ref
	if p.vacant != nil {
		own = e.File
	}
	other, taken, err := did.OtherAtPath(v, p.element, own, "/"+strings.TrimLeft(e.Path, "/"))
	if err != nil || !taken {
		return p, err
	}
	name, err := did.NameOf(v, kv.ScopeNames{}, other)
	if err != nil {
		return nil, err
	}
	return nil, command.Errorf(command.CodeReplicaExists, "entry %d is not restored: its path %s at %s is in use by %s", e.ID, e.Path, p.element.Name, name)
}

func (p *restore) checkName(v kv.View, now int64) error {
	name, err := did.NameOf(v, kv.ScopeNames{}, p.File)
	if err != nil {
		return err
	}
	if p.file, _, err = did.Load(v, p.File); err != nil {
		return err
	}
	if p.IsReplica() {
		if p.snapshot, err = trash.LoadSnapshot(v, p.ID); err != nil {
			return err
		}
		other, err := p.hasOtherContent(v)
		if err != nil {
			return err
		}
		if other {
			if p.replaces, err = catalogue.IsReplaceable(v, p.file); !p.replaces {
				return cmp.Or[error](err, command.Errorf(command.CodeDIDExists, "entry %d is not restored: the name %s is in use by another DID", p.ID, name))
			}
		}
		if p.element.Deterministic && p.element.Path(name.Scope, name.Name) != p.Path {
			return command.Errorf(command.CodeInvalidPath, "entry %d is not restored: the path algorithm of %s has changed", p.ID, p.element.Name)
		}
	}
	if p.file == nil {
		return nil
	}
	return p.checkVacant(v, now, name)
}

// hasOtherContent reports whether the name of a trashed replica now belongs to another file, or to other content.
func (p *restore) hasOtherContent(v kv.View) (bool, error) {
	was := p.snapshot.DID
	switch {
	case p.file == nil:
		return false, nil
	case !isSameFile(p.file, was):
		return true, nil
	case p.Release.Cause != command.DeletedAsOutdated || !was.HasChecksum():
		return false, nil
	}
	// One log entry can create a file, replace it, delete it, and create another with its name and its time of
	// creation. So since feature level 14, a checksum must show that an outdated copy has the file's content.
	level14, err := kv.Reached(v, kv.Level14)
	return level14 && !did.ChecksumsOf(p.file).HasStrongKindOf(was), err
}

// checkVacant refuses the restore if the file has a replica at the RSE. Since feature level 12, it accepts a replica
// without data, such as one that a later rule waits for, unless only a stranger vouches for the trashed file.
func (p *restore) checkVacant(v kv.View, now int64, name did.FullName) error {
	i, there := p.file.Replica(p.RSE)
	fills, err := kv.Reached(v, kv.Level12)
	if err != nil || !there {
		return err
	}
	r := &p.file.Replicas[i]
	isSame := p.snapshot != nil && !p.replaces && p.snapshot.DID.Replicas[0].Claimant == 0
	if !fills || !isSame || r.IsPresent() || r.HasReaper(now) {
		return command.Errorf(command.CodeReplicaExists, "entry %d is not restored: the name is in use, since %s has a replica at %s in the state %s",
			p.ID, name, p.element.Name, r.State)
	}
	p.vacant = r
	return nil
}

// isPaidByRule reports whether a rule locks the replica that the restore fills, so that the restore needs no quota.
func (p *restore) isPaidByRule() bool { return p.vacant != nil && len(p.vacant.Locks) > 0 }

// isBeingRestored reports whether a file is about to return from the trash of an RSE. It returns false below feature
// level 12, where no restore fills an existing replica.
func isBeingRestored(v kv.View, element uint32, file kv.Ref) (bool, error) {
	if fills, err := kv.Reached(v, kv.Level12); err != nil || !fills {
		return false, err
	}
	e, err := findEntry(v, element, file, func(e *trash.Entry) bool { return e.Task == trash.TaskRestore })
	return e != nil, err
}

// isSameFile reports whether two records are those of one file at different times, and not of two files with one name,
// or of two contents of one file.
func isSameFile(a, b *did.DID) bool {
	return a.Type == b.Type && a.Created == b.Created && a.Replaced == b.Replaced && a.Bytes == b.Bytes && !did.ChecksumsOf(a).Contradict(b)
}

// failRestore cancels the restore of a trash entry if err is a *command.Error, such as a name conflict. It then
// stores the error's message in the entry and returns nil. It returns any other error, and CodeTooManyItems,
// unchanged.
func failRestore(e *trash.Entry, err error) error {
	refusal, ok := errors.AsType[*command.Error](err)
	if !ok || refusal.Code == command.CodeTooManyItems {
		return err
	}
	e.Task, e.Lease, e.Until, e.Error = trash.TaskNone, 0, 0, shortenReason(refusal.Message)
	return nil
}

// abandonRestore ends a restore that has failed at the mover. Since feature level 15, a kept entry then pauses for a
// day, because the next attempt to purge it would overwrite the reason.
func abandonRestore(e *trash.Entry, level uint64, now int64, reason string) {
	e.Task, e.Until, e.Error = trash.TaskNone, 0, reason
	if level >= kv.Level15 && e.Tried != 0 {
		e.Tried, e.Pause, e.Until = now, oneDay, now+oneDay
	}
	if level >= kv.Level20 && e.IsKept() { // so that FindRetries does not end the pause
		e.Awaits = trash.AwaitsOther
	}
}

// finishRestore registers a file that a mover has moved back from the trash, and deletes its entry. If the file's name
// has been taken since, the entry stays, so that the restore can be repeated. It adds its cost in records to *work.
// unmoved is set if the mover has found equal content at the path, and has left the file in the trash.
func finishRestore(tx changes.Tx, at kv.Stamp, e *trash.Entry, unmoved bool, work *int) error {
	if err := trash.UnmarkRestored(tx, e); err != nil { // the file may have been deleted again since the request
		return err
	}

	p, err := planRestore(tx, at.Time, e)
	if err != nil {
		if err := failRestore(e, err); err != nil {
			return err
		}
		e.Error = shortenReason("the file is back at its path, but " + e.Error)
		return trash.Put(tx, e)
	}
	if p.snapshot != nil {
		var before *did.DID
		if p.file != nil {
			before = new(*p.file)
		}
		if err := p.registerFile(tx, at); err != nil {
			return err
		}
		if err := p.restoreLasting(tx); err != nil {
			return err
		}
		if err := p.settleWithdrawal(tx, at, before); err != nil {
			return err
		}
	}
	*work += p.work
	if unmoved && e.TrashPath != e.Path {
		return holdDuplicate(tx, at, e)
	}
	return trash.Delete(tx, e)
}

func (p *restore) registerFile(tx changes.Tx, at kv.Stamp) error {
	if p.replaces {
		return p.replaceContent(tx, at)
	}
	// If the file still exists and has data, it is still in its datasets, so only the replica is added. A lost
	// file, or one without replicas, may have been detached and must be reattached.
	if p.file != nil && !p.file.Lost && (len(p.file.Replicas) > 0 || p.file.Constituent) {
		return p.addReplica(tx, at)
	}
	last, err := p.lastSnapshot(tx)
	if err != nil {
		return err
	}
	if p.file == nil {
		if err := p.addDID(tx, at, last); err != nil {
			return err
		}
	}
	if err := p.addReplica(tx, at); err != nil {
		return err
	}
	return p.reattachFile(tx, at, last.Datasets)
}

// replaceContent restores a trash entry into a withdrawn file, that is, one whose content is being replaced. The
// file gets the entry's size, checksums and replica, and keeps its metadata and datasets. It stays withdrawn, which
// exempts it from rules, so that no rule asks for a copy at an RSE where another restore is under way.
func (p *restore) replaceContent(tx changes.Tx, at kv.Stamp) error {
	former, was := *p.file, p.snapshot.DID
	p.file.Created, p.file.Replaced, p.file.Bytes, p.file.Replicas = was.Created, was.Replaced, was.Bytes, nil
	p.file.Adler32, p.file.MD5, p.file.SHA256 = was.Adler32, was.MD5, was.SHA256
	if err := catalogue.ReplaceContent(tx, at, p.File, &former, p.file); err != nil {
		return err
	}
	return p.addReplica(tx, at)
}

// lastSnapshot returns the newest copy of the file's catalogue records that was saved with a trash entry. That may
// be the entry of another replica of the file, which was trashed later.
func (p *restore) lastSnapshot(v kv.View) (*trash.Snapshot, error) {
	last, looks := p.snapshot, laterSnapshots
	for e, err := range trash.Named(v, p.File, p.ID+1) {
		if looks--; err != nil || looks < 0 {
			return last, err
		}
		if !e.IsReplica() {
			continue
		}
		s, err := trash.LoadSnapshot(v, e.ID)
		if err != nil {
			return nil, err
		}
		// Skip a snapshot that was saved while the file was lost: the file had already left its datasets, so the
		// snapshot does not say where to reattach it.
		if isSameFile(s.DID, last.DID) && !s.DID.Lost {
			last, p.seen = s, e.Deleted
		}
	}
	return last, nil
}

func (p *restore) addDID(tx changes.Tx, at kv.Stamp, s *trash.Snapshot) error {
	was := s.DID
	p.file = &did.DID{
		Type: command.TypeFile, Account: was.Account, Created: was.Created, Updated: at.Time, Replaced: was.Replaced,
		Bytes: was.Bytes, Adler32: was.Adler32, MD5: was.MD5, SHA256: was.SHA256,
	}
	p.file.Revision = tx.Note(at, did.Added(p.File, p.file))
	end, ends, err := did.ExpiryOf(s.Meta)
	if err != nil {
		return err
	}
	// Drop an expired lifetime: it would make the restored file lose its metadata and datasets again.
	meta := slices.DeleteFunc(s.Meta, func(e did.MetadataEntry) bool { return e.Key == did.MetaExpiredAt && ends && end <= at.Time })
	return did.PutMetadata(tx, at, p.File, p.file, meta)
}

// addReplica adds the replica in the state that it had before its deletion, and stores the file.
func (p *restore) addReplica(tx changes.Tx, at kv.Stamp) error {
	was := &p.snapshot.DID.Replicas[0]
	r := did.Replica{RSE: p.RSE, State: command.StateAvailable, Created: was.Created, Updated: at.Time, Path: was.Path}
	r.Claimant, r.Registrant, r.Adopted, r.Written, r.Changed = was.Claimant, was.Registrant, was.Adopted, was.WrittenAt(), was.Changed
	if was.Unproven {
		r.State = command.StateUnavailable
	}
	if !p.Permanent {
		r.Tombstone = at.Time + restoredKeep
	}
	if p.vacant != nil {
		return catalogue.RefillReplica(tx, at, p.element, p.File, &r)
	}
	added := did.ReplicaChange(changes.ReplicaAdded, p.File, p.element.Name, &r)
	added.Locked = p.file.IsLocked()
	r.Revision = tx.Note(at, added)
	i, _ := p.file.Replica(p.RSE)
	p.file.Replicas, p.file.Revision = slices.Insert(p.file.Replicas, i, r), r.Revision
	did.Put(tx, p.File, p.file)
	if r.Path != "" {
		if err := did.PutPath(tx, p.RSE, r.Path, p.File); err != nil {
			return err
		}
	}
	if err := did.IndexObsolete(tx, p.File, &did.Replica{}, &r); err != nil {
		return err
	}
	var counters rse.CounterChanges
	counters.AddReplica(p.RSE, p.File, r.State, p.file.Bytes)
	custody.Track(tx, &counters, p.File, p.file.Bytes, &did.Replica{}, &r)
	if err := rse.AdjustCounters(tx, at, &counters); err != nil || !p.file.Lost && p.file.BadSince == 0 {
		return err
	}
	// The file is marked as lost or as having no good replica. Write the restored replica through ReplicaEdits,
	// which clears those marks if the replica is good.
	edits := catalogue.NewReplicaEdits(tx, at)
	found, _, err := edits.FindRef(p.element, p.File)
	if err != nil {
		return err
	}
	edits.Touch(found)
	return edits.Write(tx)
}

// reattachFile puts the file into those of its former datasets that still exist, also if they are closed.
func (p *restore) reattachFile(tx changes.Tx, at kv.Stamp, datasets []kv.Ref) error {
	file, err := did.MustLoad(tx, p.File)
	if err != nil || file.Lost {
		return err
	}
	events, err := did.StoredEvents(tx, p.File, file)
	if err != nil {
		return err
	}
	ancestors := did.Ancestors{View: tx}
	for _, ref := range datasets {
		if err := p.awaitDataset(tx, at, ref); err != nil {
			return err
		}
		d, fits, err := p.fitsInto(tx, ref, events)
		if fits {
			fits, err = p.chargeAttachment(&ancestors, ref, d)
		}
		if err != nil {
			return err
		}
		if !fits {
			continue
		}
		did.PutParent(tx, p.File, file, ref)
		d.Revision, d.Updated = did.PutAttachment(tx, at, ref, p.File, command.TypeFile), at.Time
		d.CountChild(file)
		d.Archive = d.Archive || file.Archive
		if err := did.AddEvents(tx, at, ref, d, events); err != nil {
			return err
		}
		did.Put(tx, ref, d)
	}
	did.Put(tx, p.File, file)
	return nil
}

// awaitDataset records the file as a former child of an expired dataset, so that restoring the dataset reattaches the
// file. It does nothing below feature level 11.
func (p *restore) awaitDataset(tx changes.Tx, at kv.Stamp, ref kv.Ref) error {
	if reached, err := kv.Reached(tx, kv.Level11); err != nil || !reached {
		return err
	}
	d, err := did.LoadRestorable(tx, ref)
	if d != nil && d.Type == command.TypeDataset && d.Created <= p.seen {
		p.work += datasetWork
		did.KeepFile(tx, at, ref, p.File)
	}
	return err
}

// chargeAttachment adds the cost, in records, of reattaching the restored file to a dataset to the restore's
// total, and reports whether the total stays within the limit mostRestoreWork. Datasets in the file's own scope
// always fit.
func (p *restore) chargeAttachment(ancestors *did.Ancestors, ref kv.Ref, d *did.DID) (bool, error) {
	if p.work += datasetWork; ref.Scope == p.File.Scope {
		return true, nil
	}
	if p.work >= mostRestoreWork {
		return false, nil
	}
	above, err := ancestors.AboveUpTo(ref, d, mostRestoreWork-p.work)
	if errors.Is(err, did.ErrCrowded) {
		p.work = mostRestoreWork
		return false, nil
	}
	p.work += len(above)
	return err == nil, err
}

// fitsInto loads a dataset and reports whether the restored file can be reattached to it: the dataset was not
// created again since the file left it, does not contain the file, and its size and event count would not
// overflow.
func (p *restore) fitsInto(v kv.View, ref kv.Ref, events int64) (*did.DID, bool, error) {
	d, found, err := did.Load(v, ref)
	if err != nil || !found || d.Hidden || d.Type != command.TypeDataset || d.Created > p.seen || p.file.Bytes > did.MaxFileBytes-min(d.Size, did.MaxFileBytes) {
		return nil, false, err
	}
	if _, there, err := v.Get(did.AttachmentKey(ref, p.File)); err != nil || there {
		return nil, false, err
	}
	held, err := did.StoredEvents(v, ref, d)
	var sum did.WideInt
	sum.Add(held)
	sum.Add(events)
	return d, err == nil && sum.Fits(), err
}

package catalogue

import (
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/custody"
	"github.com/dapple-catalogue/dapple/catalogue/storage/trash"
	"github.com/dapple-catalogue/dapple/command"
)

// Since feature level 20, a request can state that it deletes files deliberately. With a lifetime, the statement waits in
// did.DID.DeletedBy until the DID expires. With tombstones, or the removal of replicas, it takes effect at once. It marks
// files (see trash.Mark), and all replicas of a marked file go to the trash as soon as no rule locks them.

// stateDeletion plans that the new lifetime of a DID is a deliberate deletion.
func (c *didChanges) stateDeletion(d *changedDID, m *command.DIDMetadata) error {
	level20, err := kv.Reached(c.v, kv.Level20)
	if err != nil {
		return err
	}
	if !level20 {
		return nil
	}

	if end, _ := d.meta.Get(did.MetaExpiredAt); end == "" {
		return command.Errorf(command.CodeInvalidValue, "the deliberate deletion of %s:%s needs a lifetime", m.Scope, m.Name)
	}
	if d.did.Type == command.TypeFile && !d.did.Lost {
		return command.Errorf(command.CodeInvalidValue, "%s:%s is a file, whose lifetime deletes no copy", m.Scope, m.Name)
	}
	d.isDeliberate = true
	return nil
}

// deleterOfFiles returns the account that deletes the files of an expired collection, or nil.
func (w *didWork) deleterOfFiles(ref kv.Ref, collection *did.DID) (*custody.Deleter, error) {
	if collection.DeletedBy == 0 || collection.Type != command.TypeDataset {
		return nil, nil
	}

	spares, err := custody.SparesReplicas(w.tx, ref, collection)
	if err != nil {
		return nil, err
	}
	if spares {
		return nil, nil
	}
	return custody.NewDeleter(w.tx, collection.DeletedBy)
}

// markReleased marks a file that has just left a deliberately deleted dataset, unless something else holds the file.
func (w *didWork) markReleased(deleter *custody.Deleter, ref kv.Ref, file *did.DID) error {
	others, err := did.FirstParents(w.tx, ref, file, kv.Ref{}, 1)
	if err != nil {
		return err
	}
	hold, err := deleter.HoldOn(w.tx, ref, file, len(others) > 0)
	if err != nil {
		return err
	}
	if hold != custody.NotHeld {
		return nil
	}

	if err := w.markFile(ref, file); err != nil {
		return err
	}

	// The replicas that rules still lock become obsolete with their last lock.
	return w.changeTombstones(ref, file, func(r *did.Replica) int64 {
		if r.Tombstone == 0 || r.MustGo() {
			return r.Tombstone
		}
		return did.Obsolete
	})
}

// markLost marks a lost file whose lifetime has ended, if that lifetime was a deliberate deletion.
func (w *didWork) markLost(ref kv.Ref, file *did.DID) error {
	if file.DeletedBy == 0 {
		return nil
	}

	deleter, err := custody.NewDeleter(w.tx, file.DeletedBy)
	if err != nil {
		return err
	}
	administers, err := deleter.Administers(w.tx, ref, file.Account)
	if err != nil {
		return err
	}
	if !administers {
		return nil
	}
	return w.markFile(ref, file)
}

func (w *didWork) markFile(ref kv.Ref, file *did.DID) error {
	search := trash.EntrySearch{View: w.tx}
	entries, err := search.ToMark(ref, file.Created)
	if err != nil {
		return err
	}
	w.left -= search.Work

	file.Deleted = true
	did.Put(w.tx, ref, file)
	return trash.Mark(w.tx, w.at.Time, entries)
}

// unmarkRestored takes back the deletion of a file that has returned to its restored dataset. The replicas that no mover
// has taken yet stay, as those of an ended rule do.
func (w *didWork) unmarkRestored(ref kv.Ref, file *did.DID) error {
	if !file.Deleted {
		return nil
	}
	if err := trash.Unmark(w.tx, ref, file); err != nil {
		return err
	}

	return w.changeTombstones(ref, file, func(r *did.Replica) int64 {
		if r.Tombstone != did.Obsolete || r.State != command.StateAvailable {
			return r.Tombstone
		}
		return max(r.Created, r.Accessed)
	})
}

// changeTombstones gives each replica of a stored file the tombstone that choose returns. The record file is stale afterwards.
func (w *didWork) changeTombstones(ref kv.Ref, file *did.DID, choose func(*did.Replica) int64) error {
	edits := NewReplicaEdits(w.tx, w.at)
	for i := range file.Replicas {
		tombstone := choose(&file.Replicas[i])
		if tombstone == file.Replicas[i].Tombstone {
			continue
		}

		element, err := rse.SharedByID(w.tx, file.Replicas[i].RSE)
		if err != nil {
			return err
		}
		r, _, err := edits.FindRef(element, ref)
		if err != nil {
			return err
		}
		r.Replica.Tombstone = tombstone
		edits.Touch(r)
		w.left--
	}
	return edits.Write(w.tx)
}

// fileDeletion plans the marks of a request that gives up replicas, and states that it deletes their files.
type fileDeletion struct {
	v       kv.View
	deleter *custody.Deleter
	work    did.WorkLimit
	entries []*trash.Entry
	// mayDeleteAll is set if the issuer has the permission to delete the files of every account.
	mayDeleteAll bool
}

// newFileDeletion returns nil unless the request states a deletion, and the cluster has feature level 20.
func newFileDeletion(v kv.View, at kv.Stamp, isStated bool, items int) (*fileDeletion, error) {
	level20, err := kv.Reached(v, kv.Level20)
	if err != nil {
		return nil, err
	}
	if !isStated || !level20 {
		return nil, nil
	}

	issuer, err := account.GetActive(v, at.Issuer)
	if err != nil {
		return nil, err
	}
	deleter, err := custody.NewDeleter(v, issuer.ID)
	if err != nil {
		return nil, err
	}

	deletion := &fileDeletion{v: v, deleter: deleter, work: did.WorkLimit{Limited: true, Left: did.MaxExtraWork}}
	deletion.work.Allow(items)
	return deletion, nil
}

// plan marks the record d, which the caller stores, if the file is in no dataset and all its replicas must go. The
// replica at the RSE removed is about to leave the record. It reports whether it has marked the file.
func (f *fileDeletion) plan(ref kv.Ref, d *did.DID, removed uint32) (bool, error) {
	stays := func(r did.Replica) bool { return r.RSE != removed && !r.MustGo() }
	if d.Deleted || d.Withdrawn || slices.ContainsFunc(d.Replicas, stays) {
		return false, nil
	}

	datasets, err := did.FirstParents(f.v, ref, d, kv.Ref{}, 1)
	if err != nil {
		return false, err
	}
	administers, err := f.deleter.Administers(f.v, ref, d.Account)
	if err != nil {
		return false, err
	}
	mayDelete := administers || f.mayDeleteAll
	if len(datasets) > 0 || !mayDelete {
		return false, nil
	}

	search := trash.EntrySearch{View: f.v}
	entries, err := search.ToMark(ref, d.Created)
	if err != nil {
		return false, err
	}
	if err := f.work.SpendOn(search.Work, "the trash entries of '"+ref.Name+"'"); err != nil {
		return false, err
	}

	d.Deleted = true
	f.entries = append(f.entries, entries...)
	return true, nil
}

// markDoomed marks the files whose replicas at an RSE the command c is about to remove, if c states a deletion.
func markDoomed(tx changes.Tx, at kv.Stamp, c *command.DeleteReplicas, element *rse.RSE, files []doomedFile) error {
	deletion, err := newFileDeletion(tx, at, c.Deliberate, len(files))
	if err != nil {
		return err
	}
	if deletion == nil {
		return nil
	}

	var marked []doomedFile
	for _, f := range files {
		isMarked, err := deletion.plan(f.ref, f.d, element.ID)
		if err != nil {
			return err
		}
		if isMarked {
			marked = append(marked, f)
		}
	}

	for _, f := range marked {
		did.Put(tx, f.ref, f.d)
	}
	return trash.Mark(tx, at.Time, deletion.entries)
}

// markObsolete marks the files of the replicas that the command has made obsolete, if it states a deletion.
func (t *tombstoneChange) markObsolete(tx changes.Tx, c *command.SetTombstones) error {
	deletion, err := newFileDeletion(tx, t.edits.at, c.Deliberate, len(c.Replicas))
	if err != nil {
		return err
	}
	if deletion == nil {
		return nil
	}

	deletion.mayDeleteAll = t.denial == nil
	for _, r := range t.named {
		isMarked, err := deletion.plan(r.ref, r.File(), 0)
		if err != nil {
			return err
		}
		if isMarked {
			t.edits.markForWrite(r)
		}
	}
	return trash.Mark(tx, t.edits.at.Time, deletion.entries)
}

// unmark takes back the deletion of a file that is registered again, or gets new content.
func (p *plannedFile) unmark(tx changes.Tx) error {
	if p.former == nil {
		return trash.Unmark(tx, p.ref, p.d)
	}

	p.d.Deleted = false
	return trash.Unmark(tx, p.ref, p.former)
}

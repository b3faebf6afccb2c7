package catalogue

import (
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// ExpireDIDs executes command.ExpireDIDs: it removes DIDs whose lifetime has ended, first those that the
// command names and then the earliest, and continues what earlier commands have not finished. Only the
// cluster itself proposes it. The result is a command.ExpiredDIDs.
func ExpireDIDs(tx changes.Tx, at kv.Stamp, c *command.ExpireDIDs) ([]byte, error) {
	if err := requireClusterIssuer(at, "ends DIDs"); err != nil {
		return nil, err
	}
	w, err := newDIDWork(tx, at, int(c.Limit))
	if err != nil {
		return nil, err
	}
	named, err := w.findNamedRefs(c.Dids)
	if err != nil {
		return nil, err
	}
	if err := w.forEachDID(named, w.expireOrResume); err != nil {
		return nil, err
	}
	due, err := did.FirstTimes(tx, kv.TableEnd, at.Time, w.left)
	if err != nil {
		return nil, err
	}
	if err := w.forEachDID(due, w.expireOrResume); err != nil {
		return nil, err
	}
	begun, err := did.FirstRefs(tx, []byte{kv.TableEnding}, w.left)
	if err != nil {
		return nil, err
	}
	if err := w.forEachDID(begun, w.resumeCollection); err != nil {
		return nil, err
	}
	if err := w.resumeFiles(); err != nil {
		return nil, err
	}
	return w.encodeResult(named)
}

// didWork holds the state of one command that expires and restores DIDs. left is the number of changes that
// the command may still make.
type didWork struct {
	tx    changes.Tx
	at    kv.Stamp
	left  int
	ended uint32
	// level9 is set if the cluster has reached feature level 9. From that level on, one command divides its budget
	// of changes among all DIDs that wait to be expired or restored, and a lost file keeps its DID record.
	level9 bool
	// looks limits the reads that change nothing. An expiring file is detached from its datasets, but stays in
	// some, such as monotonic ones, which may not lose files. looks is the number of such datasets that the
	// command may still read and skip.
	looks int
	// orphans are files that existed only inside a removed archive, and so must be removed too.
	orphans []kv.Ref
	// endsEmptied is set if removing the last file of a closed dataset must also make that dataset expire.
	endsEmptied bool
	deleted     deletionEvents
}

func newDIDWork(tx changes.Tx, at kv.Stamp, limit int) (*didWork, error) {
	level, err := kv.FeatureLevel(tx)
	w := &didWork{tx: tx, at: at, left: max(limit, 1), level9: level >= kv.Level9, looks: did.MaxExtraWork / 2}
	w.deleted.reads = level >= kv.Level20
	return w, err
}

// findNamedRefs returns the references of the named DIDs, each once, without those in unknown scopes.
func (w *didWork) findNamedRefs(names []*command.DIDName) (refs []kv.Ref, err error) {
	var scopes did.ScopeIDs
	seen := map[kv.Ref]bool{}
	for _, n := range names {
		id, found, err := scopes.Find(w.tx, n.GetScope())
		if err != nil {
			return nil, err
		}
		if ref := (kv.Ref{Scope: id, Name: n.GetName()}); found && !seen[ref] {
			seen[ref] = true
			refs = append(refs, ref)
		}
	}
	return refs, nil
}

// maxLimitParts bounds how finely a command that expires DIDs divides the number of changes that it may make. If
// several DIDs wait to be expired, each gets an equal share, but at least 1/maxLimitParts of the total.
const maxLimitParts = 4

// hashMultiplier hashes the revision of an expiry command to pick which of the waiting DIDs it handles first. The
// plain revision modulo the number of DIDs could always pick the same one, because revisions may grow by a fixed
// step.
const hashMultiplier = 0x9e3779b97f4a7c15

// forEachDID calls do for every DID until the command has used up its budget of changes (w.left). Since feature
// level 9, a large collection gets only a part of the budget while other DIDs wait, and each command begins with a
// different DID.
func (w *didWork) forEachDID(refs []kv.Ref, do func(kv.Ref) error) error {
	share := w.left
	if w.level9 && len(refs) > 1 {
		share = max(w.left/min(len(refs), maxLimitParts), 1)
		first := int(w.at.Revision * hashMultiplier >> 32 % uint64(len(refs)))
		refs = slices.Concat(refs[first:], refs[:first])
	}
	for _, ref := range refs {
		if w.left <= 0 {
			return nil
		}
		rest := max(w.left-share, 0)
		w.left -= rest
		if err := do(ref); err != nil {
			return fmt.Errorf("lifetime of %d:%s: %w", ref.Scope, ref.Name, err)
		}
		w.left += rest
	}
	return nil
}

// expireOrResume removes a DID whose lifetime has ended, or resumes the work that an earlier command began on
// the DID.
func (w *didWork) expireOrResume(ref kv.Ref) error {
	e, kept, err := did.LoadEnded(w.tx, ref)
	if err != nil {
		return err
	}
	if kept && e.Phase != did.PhaseEnded {
		return w.resumeCollection(ref)
	}
	d, found, err := did.Load(w.tx, ref)
	if err != nil || !found {
		return err
	}
	over, err := w.hasExpired(ref, d)
	if err != nil || !over {
		return err
	}
	if err := w.expireRules(ref, d); err != nil {
		return err
	}
	// Charge the DID to the command's limit only afterwards, so that a limit of 1 still makes progress.
	defer func() { w.left-- }()
	if d.Type == command.TypeFile {
		return w.expireFile(ref, d)
	}
	if kept { // an earlier collection with this name expired: first delete the data saved for restoring it
		if forgotten, err := w.forgetCollection(ref, e); err != nil || !forgotten {
			return err
		}
	}
	did.PutPhase(w.tx, ref, did.PhaseRemoving)
	return w.removeCollection(ref, d)
}

func (w *didWork) hasExpired(ref kv.Ref, d *did.DID) (bool, error) {
	if d.Kept {
		return false, nil
	}
	return did.HasExpired(w.tx, ref, d, w.at.Time)
}

func (w *didWork) expireRules(ref kv.Ref, d *did.DID) error {
	if !d.Ruled {
		return nil
	}
	meta, err := did.LoadMetadata(w.tx, ref, d)
	if err != nil {
		return err
	}
	purge, _ := did.FindMetadata(meta, "purge_replicas")
	w.tx.Note(w.at, changes.Change{Kind: changes.DIDEnding, Ref: ref, DID: d.Type, Value: purge})
	return nil
}

func (w *didWork) resumeCollection(ref kv.Ref) error {
	e, found, err := did.LoadEnded(w.tx, ref)
	if err != nil || !found || e.Phase == did.PhaseEnded {
		return err
	}
	d, err := did.MustLoad(w.tx, ref)
	if err != nil {
		return err
	}
	defer func() { w.left-- }()
	if e.Phase == did.PhaseRestoring {
		return w.restoreCollection(ref, d)
	}
	return w.removeCollection(ref, d)
}

// removeCollection continues the removal of an expired collection. The collection stays visible until it has left
// all its parents. If its lifetime was extended meanwhile, it is restored instead.
func (w *didWork) removeCollection(ref kv.Ref, d *did.DID) error {
	if !d.Hidden {
		over, err := w.hasExpired(ref, d)
		if err != nil {
			return err
		}
		if !over {
			did.PutPhase(w.tx, ref, did.PhaseRestoring)
			return w.restoreCollection(ref, d)
		}
		out, err := w.leaveParents(ref, d)
		if err != nil {
			return err
		}
		if !out {
			did.Put(w.tx, ref, d)
			return nil
		}
		if err := did.ForgetEnd(w.tx, ref, d); err != nil {
			return err
		}
		d.Hidden = true
	}
	if err := w.releaseChildren(ref, d); err != nil {
		return err
	}
	if d.Length > 0 {
		did.Put(w.tx, ref, d)
		return nil
	}

	whole, err := w.releaseTrashed(ref, d)
	if err != nil {
		return err
	}
	if !whole {
		did.Put(w.tx, ref, d)
		return nil
	}
	return w.finishRemoval(ref, d)
}

// leaveParents detaches a collection from its parents, including monotonic ones, and saves the attachments
// for a restore. It reports whether the collection has no parents left.
func (w *didWork) leaveParents(ref kv.Ref, d *did.DID) (out bool, err error) {
	parents, err := did.FirstParents(w.tx, ref, d, kv.Ref{}, max(w.left, 0)+1)
	if err != nil {
		return false, err
	}
	for _, parent := range parents {
		if w.left <= 0 {
			return false, nil
		}
		w.left--
		value, found, err := w.tx.Get(did.AttachmentKey(parent, ref))
		if err != nil {
			return false, err
		}
		if !found {
			return false, fmt.Errorf("%w: %d:%s is not attached to its parent %d:%s", kv.ErrRecord, ref.Scope, ref.Name, parent.Scope, parent.Name)
		}
		w.tx.Put(did.EndedParentKey(ref, parent), value)
		if err := did.Detach(w.tx, w.at, parent, ref, d, 0); err != nil {
			return false, err
		}
	}
	return true, nil
}

// releaseChildren detaches children from an expired collection until the command's budget of changes is used up.
// It saves the attachments, so that the collection can be restored. The caller must store the modified record d.
func (w *didWork) releaseChildren(ref kv.Ref, d *did.DID) error {
	rows, err := did.KeptAttachments(w.tx, did.ChildrenPrefix(ref), w.left)
	if err != nil {
		return err
	}

	deleter, err := w.deleterOfFiles(ref, d)
	if err != nil {
		return err
	}

	var events int64
	for _, row := range rows {
		if w.left <= 0 { // marking a file costs more than one change
			break
		}
		w.left--
		child, err := did.MustLoad(w.tx, row.Other)
		if err != nil {
			return err
		}
		n, err := fileEvents(w.tx, row.Other, child)
		if err != nil {
			return err
		}
		events += n
		w.tx.Put(did.EndedChildKey(ref, row.Other), did.AppendAttachment(nil, row.Attachment))
		if did.DeleteParent(w.tx, row.Other, child, ref) {
			did.Put(w.tx, row.Other, child)
		}
		d.Revision = did.DeleteAttachment(w.tx, w.at, ref, row.Other, child.Type)
		d.UncountChild(child)
		d.Updated = w.at.Time

		if deleter == nil || !d.DeletionCovers(row.Attachment.Created()) {
			continue
		}
		if err := w.markReleased(deleter, row.Other, child); err != nil {
			return err
		}
	}
	return did.AddEvents(w.tx, w.at, ref, d, -events)
}

// fileEvents returns the number of physics events that a file's metadata records, or 0 for any other DID.
func fileEvents(v kv.View, ref kv.Ref, d *did.DID) (int64, error) {
	if d.Type != command.TypeFile {
		return 0, nil
	}
	return did.StoredEvents(v, ref, d)
}

// finishRemoval completes the removal of a collection that has no children left.
func (w *didWork) finishRemoval(ref kv.Ref, d *did.DID) error {
	meta, err := did.LoadMetadata(w.tx, ref, d)
	if err != nil {
		return err
	}
	if level10, err := kv.Reached(w.tx, kv.Level10); err != nil {
		return err
	} else if level10 {
		w.left -= did.MetadataBytes(meta) / metadataPerChange
	}
	if d.HasMetadata {
		if err := did.DeleteMetadata(w.tx, ref, d); err != nil {
			return err
		}
	}
	w.tx.Delete(did.Key(ref))
	if err := did.ForgetCollection(w.tx, ref); err != nil {
		return err
	}
	w.tx.Delete(did.EndingKey(ref))
	d.Hidden, d.HasMetadata, d.Ruled, d.DeletedBy = false, false, false, 0
	meta = did.MergeMetadata(meta, []did.MetadataEntry{{Key: did.MetaExpiredAt}})
	w.tx.Put(did.EndedKey(ref), did.AppendEnded(nil, &did.Ended{Phase: did.PhaseEnded, At: w.at.Time, DID: d, Meta: meta}))
	w.tx.Put(did.EndedAtKey(w.at.Time, ref), nil)
	w.tx.Note(w.at, changes.Change{Kind: changes.DIDDeleted, Ref: ref, DID: d.Type, Deletion: &changes.Deletion{Cause: changes.ByExpiry}})
	w.ended++
	return nil
}

// expireFile expires a file, or resumes the expiry or removal that an earlier command began.
func (w *didWork) expireFile(ref kv.Ref, d *did.DID) error {
	step, _, err := LoadFileStep(w.tx, ref)
	if err != nil {
		return err
	}
	return w.resumeFile(ref, d, step)
}

func (w *didWork) encodeResult(named []kv.Ref) ([]byte, error) {
	done := &command.ExpiredDIDs{Ended: w.ended}
	for _, ref := range named {
		waits, err := w.hasPendingWork(ref)
		if err != nil {
			return nil, err
		}
		if waits {
			done.Left++
		}
	}
	return proto.MarshalOptions{Deterministic: true}.Marshal(done)
}

// hasPendingWork reports whether a DID has pending work: it has expired but is still visible, or it is being
// restored.
func (w *didWork) hasPendingWork(ref kv.Ref) (bool, error) {
	d, found, err := did.Load(w.tx, ref)
	if err != nil || !found {
		return false, err
	}
	e, kept, err := did.LoadEnded(w.tx, ref)
	switch {
	case err != nil:
		return false, err
	case kept && e.Phase == did.PhaseRestoring:
		return true, nil
	case d.Hidden:
		return false, nil
	}
	return w.hasExpired(ref, d)
}

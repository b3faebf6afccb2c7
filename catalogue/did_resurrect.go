package catalogue

import (
	"fmt"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// ResurrectDIDs executes command.ResurrectDIDs: it restores collections that expired within the resurrect window, all or none.
// Each is reattached to those of its former children and parents that still exist. A DID that has expired but has not been
// removed only loses its lifetime. Later ExpireDIDs commands finish large restores. The result is a command.ExpiredDIDs.
func ResurrectDIDs(tx changes.Tx, at kv.Stamp, c *command.ResurrectDIDs) ([]byte, error) {
	if err := account.Authorize(tx, at.Issuer, account.ActionResurrect); err != nil {
		return nil, err
	}
	window, err := resurrectWindow(tx)
	if err != nil {
		return nil, err
	}
	w, err := newDIDWork(tx, at, int(c.Limit))
	if err != nil {
		return nil, err
	}
	if len(c.Dids) > maxResurrected {
		return nil, command.Errorf(command.CodeTooManyItems, "%d data identifiers are to be brought back, and at most %d can be at once", len(c.Dids), maxResurrected)
	}
	for _, n := range c.Dids {
		if err := w.checkRestorable(n, window); err != nil {
			return nil, err
		}
	}
	named, err := w.findNamedRefs(c.Dids)
	if err != nil {
		return nil, err
	}
	for _, ref := range named {
		if err := w.beginRestore(ref); err != nil {
			return nil, err
		}
	}
	if err := w.forEachDID(named, w.resumeCollection); err != nil {
		return nil, err
	}
	return w.encodeResult(named)
}

// maxResurrected is the maximum number of expired DIDs that one command may restore.
const maxResurrected = 1000

func (w *didWork) checkRestorable(n *command.DIDName, window int64) error {
	missing := command.Errorf(command.CodeDIDNotFound, "Deleted Data identifier '%s:%s' not found", n.GetScope(), n.GetName())
	id, found, err := account.FindScopeID(w.tx, n.GetScope())
	if err != nil {
		return err
	}
	if !found {
		return missing
	}
	ref := kv.Ref{Scope: id, Name: n.GetName()}
	e, kept, err := did.LoadEnded(w.tx, ref)
	if err != nil || kept && e.Phase != did.PhaseEnded {
		return err
	}
	d, exists, err := did.Load(w.tx, ref)
	if err != nil {
		return err
	}
	if exists {
		over, err := did.HasExpired(w.tx, ref, d, w.at.Time)
		switch {
		case err != nil || over:
			return err
		case kept:
			return did.AlreadyExists(n.GetScope(), n.GetName(), d)
		}
		return missing
	}
	if !kept || e.At <= restoreCutoff(w.at.Time, window) {
		return missing
	}
	return nil
}

// beginRestore begins to restore a DID that checkRestorable has accepted.
func (w *didWork) beginRestore(ref kv.Ref) error {
	e, kept, err := did.LoadEnded(w.tx, ref)
	if err != nil {
		return err
	}
	d, exists, err := did.Load(w.tx, ref)
	if err != nil {
		return err
	}
	if exists {
		if kept && e.Phase == did.PhaseRemoving {
			did.PutPhase(w.tx, ref, did.PhaseRestoring)
		}
		return w.removeLifetime(ref, d)
	}
	if !kept || e.Phase != did.PhaseEnded {
		return fmt.Errorf("%w: %d:%s has not ended", kv.ErrRecord, ref.Scope, ref.Name)
	}
	w.tx.Delete(did.EndedAtKey(e.At, ref))
	did.PutPhase(w.tx, ref, did.PhaseRestoring)
	d = e.DID
	d.Hidden, d.Updated = true, w.at.Time
	d.Revision = w.tx.Note(w.at, did.Added(ref, d))
	if !d.Open {
		d.Revision = w.tx.Note(w.at, changes.Change{Kind: changes.DIDChanged, Ref: ref, Old: statusText(true), New: statusText(false)})
	}
	if err := did.PutMetadata(w.tx, w.at, ref, d, e.Meta); err != nil {
		return err
	}
	did.Put(w.tx, ref, d)
	return did.IndexNew(w.tx, ref, d.Type)
}

func (w *didWork) removeLifetime(ref kv.Ref, d *did.DID) error {
	meta, err := did.LoadMetadata(w.tx, ref, d)
	if err != nil {
		return err
	}
	if _, found, err := did.ExpiryOf(meta); err != nil || !found {
		return err
	}
	if err := did.PutMetadata(w.tx, w.at, ref, d, []did.MetadataEntry{{Key: did.MetaExpiredAt}}); err != nil {
		return err
	}
	did.Put(w.tx, ref, d)
	return nil
}

func (w *didWork) restoreCollection(ref kv.Ref, d *did.DID) error {
	if d.Hidden {
		whole, err := w.restoreChildren(ref, d)
		if err != nil {
			return err
		}
		d.Hidden = !whole
	}
	if !d.Hidden {
		whole, err := w.restoreParents(ref, d)
		if err != nil {
			return err
		}
		if whole {
			w.tx.Delete(did.EndedKey(ref))
			w.tx.Delete(did.EndingKey(ref))
		}
	}
	did.Put(w.tx, ref, d)
	return nil
}

// restoreChildren reattaches the former children to an expired collection, which is hidden while it is being
// restored. It stops at the command's work limit, and reports whether it has handled all children.
func (w *didWork) restoreChildren(ref kv.Ref, d *did.DID) (whole bool, err error) {
	rows, err := did.KeptAttachments(w.tx, did.EndedChildrenPrefix(ref), w.left)
	if err != nil {
		return false, err
	}
	whole = w.left > len(rows)
	held, err := did.StoredEvents(w.tx, ref, d)
	if err != nil {
		return false, err
	}
	var sum did.WideInt
	sum.Add(held)
	for _, row := range rows {
		if w.left <= 0 {
			whole = false
			break
		}
		w.left--
		w.tx.Delete(did.EndedChildKey(ref, row.Other))
		if err := w.saveAttachmentInTrash(ref, row); err != nil {
			return false, err
		}
		child, found, err := did.Load(w.tx, row.Other)
		if err != nil {
			return false, err
		}
		if !found || child.Hidden {
			// The child has expired too: save the attachment, so that restoring the child restores it.
			if err := w.saveAttachment(row, did.EndedParentKey(row.Other, ref), row.Attachment.Child); err != nil {
				return false, err
			}
			continue
		}
		if child.Lost {
			continue
		}
		n, err := fileEvents(w.tx, row.Other, child)
		if err != nil {
			return false, err
		}
		with := sum
		if with.Add(n); !with.Fits() {
			continue // do not reattach the file: the dataset's total of the metadata value "events" would overflow
		}
		attached, err := w.restoreAttachment(ref, d, row.Other, child, row.Attachment)
		if err != nil {
			return false, err
		}
		if !attached {
			continue
		}
		did.Put(w.tx, row.Other, child)
		if err := w.unmarkRestored(row.Other, child); err != nil {
			return false, err
		}
		sum = with
	}
	sum.Subtract(held)
	return whole, did.AddEvents(w.tx, w.at, ref, d, sum.Low())
}

// restoreParents reattaches a collection to its former parents, up to the command's limit. It reports
// whether it has handled all of them. The caller stores the collection.
func (w *didWork) restoreParents(ref kv.Ref, d *did.DID) (whole bool, err error) {
	rows, err := did.KeptAttachments(w.tx, did.EndedParentsPrefix(ref), w.left)
	if err != nil {
		return false, err
	}
	whole = w.left > len(rows)
	search := ancestorSearch{of: ref, work: did.WorkLimit{Limited: true, Left: did.MaxExtraWork}, none: map[kv.Ref]bool{}}
	for i, row := range rows {
		parent, found, err := did.Load(w.tx, row.Other)
		if err != nil {
			return false, err
		}
		there, fits := found && !parent.Hidden, true
		// Check that the attachment forms no cycle. Only a container can cause one, because a dataset contains no
		// collections.
		if there && d.Type == command.TypeContainer {
			if fits, err = w.canAttachWithoutCycle(&search, row.Other, parent); err != nil {
				return false, err
			}
			if search.work.Exceeded() && i > 0 {
				// The search for cycles has used up its work limit. The next command resumes with this parent.
				return false, nil
			}
		}
		w.left--
		w.tx.Delete(did.EndedParentKey(ref, row.Other))
		if !there {
			if err := w.saveAttachment(row, did.EndedChildKey(row.Other, ref), command.TypeContainer); err != nil {
				return false, err
			}
			continue
		}
		if !fits {
			continue
		}
		attached, err := w.restoreAttachment(row.Other, parent, ref, d, row.Attachment)
		if err != nil {
			return false, err
		}
		if attached {
			did.Put(w.tx, row.Other, parent)
		}
	}
	return whole, nil
}

// saveAttachment saves an attachment to another expired collection (row.Other) under key, so that restoring
// that collection restores the attachment. It does nothing unless that collection is restorable and still has
// type t.
func (w *didWork) saveAttachment(row did.KeptAttachment, key []byte, t command.DIDType) error {
	if t == command.TypeFile {
		// Save nothing for a file. Attachments are saved only for expired collections, to be restored with them. A
		// deleted file can be restored only from the trash.
		return nil
	}
	comes, err := did.ComesBack(w.tx, row.Other, t)
	if err == nil && comes {
		w.tx.Put(key, did.AppendAttachment(nil, row.Attachment))
	}
	return err
}

// restoreAttachment restores an attachment, unless it exists, the types of the DIDs no longer match or the parent's
// size would overflow. The caller stores both DIDs.
func (w *didWork) restoreAttachment(parent kv.Ref, p *did.DID, child kv.Ref, d *did.DID, a did.Attachment) (attached bool, err error) {
	if d.Type != a.Child || p.Type != did.ParentType(d.Type) || d.Type == command.TypeFile && d.Bytes > did.MaxFileBytes-min(p.Size, did.MaxFileBytes) {
		return false, nil
	}
	key := did.AttachmentKey(parent, child)
	if _, there, err := w.tx.Get(key); err != nil || there {
		return false, err
	}
	w.tx.Put(key, did.AppendAttachment(nil, a))
	did.PutParent(w.tx, child, d, parent)
	p.Revision, p.Updated = w.tx.Note(w.at, changes.EdgeChange(changes.AttachmentAdded, parent, child, d.Type)), w.at.Time
	p.CountChild(d)
	p.Archive = p.Archive || d.Archive
	return true, nil
}

// ancestorSearch checks whether one collection, held in the field "of", is an ancestor of other collections.
// The field "none" caches the collections for which it is not.
type ancestorSearch struct {
	of   kv.Ref
	work did.WorkLimit
	none map[kv.Ref]bool
}

// canAttachWithoutCycle reports whether the collection being restored (s.of) can be attached to parent without
// becoming its own ancestor. d is the record of parent. It returns false if the search exceeds its work limit.
func (w *didWork) canAttachWithoutCycle(s *ancestorSearch, parent kv.Ref, d *did.DID) (bool, error) {
	if parent == s.of {
		return false, nil
	}
	fits, seen := true, []kv.Ref{parent}
	for at := 0; at < len(seen) && fits; at++ {
		record := d
		if at > 0 {
			var err error
			if record, err = did.MustLoad(w.tx, seen[at]); err != nil {
				return false, err
			}
		}
		s.none[seen[at]] = true
		err := did.ScanParentRefs(w.tx, seen[at], record, func(up kv.Ref) (bool, error) {
			if fits = up != s.of && s.work.Spend(did.ScanWork); fits && !s.none[up] {
				s.none[up] = true
				seen = append(seen, up)
			}
			return fits, nil
		})
		if err != nil {
			return false, err
		}
	}
	if !fits {
		for _, ref := range seen {
			// The search stopped early, so the collection being restored may still be an ancestor of the visited
			// collections. Remove them from the cache of collections that are known not to be below it.
			delete(s.none, ref)
		}
	}
	return fits, nil
}

// ForgetExpired executes command.ForgetExpired: it deletes the data saved for restoring collections that
// expired before the resurrect window. Only the cluster itself proposes it.
func ForgetExpired(tx changes.Tx, at kv.Stamp, c *command.ForgetExpired) ([]byte, error) {
	if err := requireClusterIssuer(at, "forgets what has ended"); err != nil {
		return nil, err
	}
	window, err := resurrectWindow(tx)
	if err != nil {
		return nil, err
	}
	old, err := did.FirstTimes(tx, kv.TableEndedAt, restoreCutoff(at.Time, window), int(c.Limit))
	if err != nil {
		return nil, err
	}
	w, err := newDIDWork(tx, at, int(c.Limit))
	if err != nil {
		return nil, err
	}
	return nil, w.forEachDID(old, func(ref kv.Ref) error {
		e, found, err := did.LoadEnded(tx, ref)
		if err == nil && !found {
			err = kv.ErrRecord
		}
		if err != nil {
			return err
		}
		_, err = w.forgetCollection(ref, e)
		w.left--
		return err
	})
}

// markPartlyForgotten sets the removal time of an expired collection to 0 after a part of its saved data has been
// deleted, so that the incomplete collection can never be restored.
func (w *didWork) markPartlyForgotten(ref kv.Ref, e *did.Ended) {
	w.tx.Delete(did.EndedAtKey(e.At, ref))
	e.At = 0
	w.tx.Put(did.EndedKey(ref), did.AppendEnded(nil, e))
	w.tx.Put(did.EndedAtKey(e.At, ref), nil)
}

// forgetCollection deletes the data saved for restoring an expired collection, up to the command's limit. It reports
// whether it has deleted everything.
func (w *didWork) forgetCollection(ref kv.Ref, e *did.Ended) (all bool, err error) {
	for _, prefix := range [...][]byte{did.EndedChildrenPrefix(ref), did.EndedParentsPrefix(ref)} {
		rows, err := did.KeptAttachments(w.tx, prefix, w.left)
		if err != nil {
			return false, err
		}
		for _, row := range rows {
			w.left--
			w.tx.Delete(kv.AppendRef(prefix, row.Other))
		}
		if w.left <= 0 {
			w.markPartlyForgotten(ref, e)
			return false, nil
		}
	}
	w.tx.Delete(did.EndedKey(ref))
	w.tx.Delete(did.EndedAtKey(e.At, ref))
	return true, nil
}

// SettingResurrectWindow is the setting that says how long an expired DID can be restored.
const SettingResurrectWindow = "resurrect-window"

// DefaultResurrectWindow is the default period during which an expired DID can be restored.
const DefaultResurrectWindow = 7 * 24 * time.Hour

// maxResurrectWindow is the upper bound of the configurable period during which an expired DID can be restored.
// The bound keeps the sum of a timestamp and that period from overflowing.
const maxResurrectWindow = 100 * 366 * 24 * time.Hour

func checkResurrectWindow(_, value string) error {
	if d, err := time.ParseDuration(value); err != nil || d < 0 || d > maxResurrectWindow {
		return command.Errorf(command.CodeInvalidValue, "the resurrect window '%s' must be a time from 0s to %s, such as 168h or 90m", value, maxResurrectWindow)
	}
	return nil
}

// resurrectWindow returns how long an expired DID can be restored, in microseconds.
func resurrectWindow(v kv.View) (int64, error) {
	return durationSetting(v, SettingResurrectWindow, DefaultResurrectWindow)
}

// restoreCutoff returns a log time: collections removed at or before it can no longer be restored. The result
// is never negative, because the removal time 0 marks collections whose restore data is partly deleted, and
// these must stay unrestorable.
func restoreCutoff(now, window int64) int64 { return max(now-window, 0) }

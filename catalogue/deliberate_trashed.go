package catalogue

import (
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/storage/custody"
	"github.com/dapple-catalogue/dapple/catalogue/storage/trash"
	"github.com/dapple-catalogue/dapple/command"
)

// releaseTrashed is releaseChildren for the files that have left an expired dataset for the trash, since feature level 20.
// It reports whether it has handled all of them.
func (w *didWork) releaseTrashed(ref kv.Ref, dataset *did.DID) (whole bool, _ error) {
	level20, err := kv.Reached(w.tx, kv.Level20)
	if err != nil {
		return false, err
	}
	if !level20 {
		return true, nil
	}

	deleter, err := w.deleterOfFiles(ref, dataset)
	if err != nil {
		return false, err
	}

	for {
		e, err := firstFormerlyIn(w.tx, ref)
		if err != nil {
			return false, err
		}
		if e == nil {
			return true, nil
		}
		if w.left <= 0 {
			return false, nil
		}

		if err := w.releaseEntries(deleter, ref, dataset, e); err != nil {
			return false, err
		}
	}
}

func firstFormerlyIn(v kv.View, dataset kv.Ref) (*trash.Entry, error) {
	for e, err := range trash.FormerlyIn(v, dataset) {
		return e, err
	}
	return nil, nil
}

// releaseEntries makes the entries of e's file forget an expired dataset. If that was the file's last dataset, and its
// deliberate deletion covers the file, it marks them. deleter is nil for any other expiry. record is that of the dataset.
func (w *didWork) releaseEntries(deleter *custody.Deleter, dataset kv.Ref, record *did.DID, e *trash.Entry) error {
	search := trash.EntrySearch{View: w.tx}
	entries, created, err := search.OfSameFile(e)
	if err != nil {
		return err
	}
	w.left -= max(search.Work, 1)

	if !slices.ContainsFunc(entries, func(found *trash.Entry) bool { return found.ID == e.ID }) { // as after trash empty
		entries = []*trash.Entry{e}
		return trash.RememberDatasets(w.tx, entries, otherDatasets(entries, dataset))
	}

	others := otherDatasets(entries, dataset)
	if err := trash.RememberDatasets(w.tx, entries, others); err != nil {
		return err
	}

	isNameTaken, err := hasNamesake(w.tx, dataset, e.File)
	if err != nil {
		return err
	}
	if isNameTaken {
		return nil
	}
	w.tx.Put(did.EndedChildKey(dataset, e.File), did.AppendAttachment(nil, did.FileAttachedAt(created)))

	if deleter == nil || len(others) > 0 || !record.DeletionCovers(e.LastAttached) {
		return nil
	}
	administers, err := deleter.Administers(w.tx, e.File, e.Owner)
	if err != nil {
		return err
	}
	if !administers {
		return nil
	}
	return trash.Mark(w.tx, w.at.Time, entries)
}

// otherDatasets returns the datasets that any entry of a file remembers, except one. The restore of a dataset reaches only
// some of the entries. It stops as soon as there are too many to remember.
func otherDatasets(entries []*trash.Entry, except kv.Ref) (others []kv.Ref) {
	for _, e := range entries {
		for _, dataset := range e.FormerDatasets {
			if dataset != except && !slices.Contains(others, dataset) {
				others = append(others, dataset)
			}
		}
		if len(others) > trash.MaxFormerDatasets {
			break
		}
	}
	return others
}

// hasNamesake reports whether the restore of an expired dataset would take another file for the trashed one with a name.
// That file is in the catalogue, or the dataset has released it already.
func hasNamesake(v kv.View, dataset, file kv.Ref) (bool, error) {
	_, isReleased, err := v.Get(did.EndedChildKey(dataset, file))
	if err != nil {
		return false, err
	}

	_, isInCatalogue, err := did.Load(v, file)
	return isReleased || isInCatalogue, err
}

// saveAttachmentInTrash is called while an expired dataset is restored, for a file that it used to contain. It adds
// the dataset to that file's trash entries, so that restoring the file from the trash attaches the file to the
// dataset again. It does so even if the file's record still exists, because a mover may be about to report the
// file's deletion. The entries also lose the mark of a deliberate deletion. It does nothing below
// feature level 11.
func (w *didWork) saveAttachmentInTrash(dataset kv.Ref, row did.KeptAttachment) error {
	level11, err := kv.Reached(w.tx, kv.Level11)
	if err != nil {
		return err
	}
	if !level11 || row.Attachment.Child != command.TypeFile {
		return nil
	}

	read, err := trash.AddDataset(w.tx, row.Other, dataset, row.Attachment.Created())
	if err != nil {
		return err
	}
	w.left -= (read + metadataPerChange - 1) / metadataPerChange

	work, err := trash.UnmarkAttached(w.tx, row.Other, row.Attachment.Created())
	w.left -= work
	return err
}

package catalogue

import (
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/custody"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/trash"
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

		if err := w.releaseEntries(deleter, ref, e); err != nil {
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
// deletion is deliberate, it marks them. deleter is nil for any other expiry.
func (w *didWork) releaseEntries(deleter *custody.Deleter, dataset kv.Ref, e *trash.Entry) error {
	search := trash.EntrySearch{View: w.tx}
	entries, created, err := search.OfSameFile(e)
	if err != nil {
		return err
	}
	w.left -= max(search.Work, 1)

	others := slices.DeleteFunc(slices.Clone(e.FormerDatasets), func(other kv.Ref) bool { return other == dataset })
	if !slices.ContainsFunc(entries, func(found *trash.Entry) bool { return found.ID == e.ID }) { // as after trash empty
		return trash.RememberDatasets(w.tx, []*trash.Entry{e}, others)
	}
	if err := trash.RememberDatasets(w.tx, entries, others); err != nil {
		return err
	}

	// A restore of the dataset would take another file with this name for the trashed one.
	_, isNameTaken, err := did.Load(w.tx, e.File)
	if err != nil {
		return err
	}
	if isNameTaken {
		return nil
	}
	w.tx.Put(did.EndedChildKey(dataset, e.File), did.AppendAttachment(nil, did.FileAttachedAt(created)))

	if deleter == nil || len(others) > 0 {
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

package trash

import (
	"iter"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// A file leaves its datasets when its last replica goes to the trash. Since feature level 20, its entries remember these
// datasets, so that the deliberate deletion of the last one still reaches the file. An entry that remembers none is never
// marked in that way.

// MaxFormerDatasets is the maximum number of datasets that an entry remembers. A file in more of them remembers none.
const MaxFormerDatasets = 8

func formerDatasetPrefix(dataset kv.Ref) []byte {
	return kv.AppendRef0([]byte{kv.TableTrashDataset}, dataset)
}

// FormerDatasetKeys returns the keys of the entry in kv.TableTrashDataset. A nil entry has none.
func (e *Entry) FormerDatasetKeys() (keys [][]byte) {
	if e == nil {
		return nil
	}

	for _, dataset := range e.FormerDatasets {
		keys = append(keys, kv.AppendNumber(formerDatasetPrefix(dataset), e.ID))
	}
	return keys
}

// indexFormerDatasets updates kv.TableTrashDataset. was is nil for a new entry, and e for a deleted one.
func indexFormerDatasets(tx kv.Writer, was, e *Entry) {
	if was != nil && e != nil && slices.Equal(was.FormerDatasets, e.FormerDatasets) {
		return
	}

	for _, key := range was.FormerDatasetKeys() {
		tx.Delete(key)
	}
	for _, key := range e.FormerDatasetKeys() {
		tx.Put(key, nil)
	}
}

// FormerlyIn returns the entries that remember a dataset.
func FormerlyIn(v kv.View, dataset kv.Ref) iter.Seq2[*Entry, error] {
	prefix := formerDatasetPrefix(dataset)
	return entriesInRange(v, prefix, kv.PrefixEnd(prefix))
}

// RememberDatasets stores the datasets that a file has left in its entries, as ToMark has found them.
func RememberDatasets(tx kv.Writer, entries []*Entry, datasets []kv.Ref) error {
	if len(datasets) > MaxFormerDatasets {
		datasets = nil
	}

	for _, e := range entries {
		if slices.Equal(e.FormerDatasets, datasets) {
			continue
		}

		e.FormerDatasets = datasets
		if err := Put(tx, e); err != nil {
			return err
		}
	}
	return nil
}

// rememberRestored adds a restored dataset to those of an entry, if the deletion of a dataset can mark the entry or has done so.
func rememberRestored(tx kv.Writer, e *Entry, dataset kv.Ref) error {
	isMarkable := e.Deliberate || len(e.FormerDatasets) > 0
	if !isMarkable || slices.Contains(e.FormerDatasets, dataset) {
		return nil
	}

	_, isInCatalogue, err := did.Load(tx, e.File)
	if err != nil {
		return err
	}
	if isInCatalogue {
		return nil
	}
	return RememberDatasets(tx, []*Entry{e}, append(slices.Clone(e.FormerDatasets), dataset))
}

// forgetDatasets makes all entries of e's file forget its former datasets, because the file returns to the catalogue.
func forgetDatasets(tx kv.Writer, e *Entry) error {
	level20, err := kv.Reached(tx, kv.Level20)
	if err != nil {
		return err
	}

	// An emptied or held entry may lack the datasets that the file's other entries have.
	mayRemember := len(e.FormerDatasets) > 0 || e.Task == TaskPurge || e.IsHeld()
	if !level20 || !mayRemember {
		return nil
	}

	search := EntrySearch{View: tx}
	entries, _, err := search.OfSameFile(e)
	if err != nil {
		return err
	}
	kv.CountObjects(tx, search.Work)

	e.FormerDatasets = nil
	return RememberDatasets(tx, entries, nil)
}

// OfSameFile is ToMark for the file of an entry. It also returns the log time of that file's creation.
func (s *EntrySearch) OfSameFile(e *Entry) (entries []*Entry, created int64, err error) {
	created, err = s.fileCreated(e)
	if err != nil {
		return nil, 0, err
	}

	entries, err = s.ToMark(e.File, created)
	return entries, created, err
}

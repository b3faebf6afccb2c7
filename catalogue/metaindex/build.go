package metaindex

import (
	"bytes"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// Prefixes of system keys, each followed by a metadata key. They store the progress of building the index of that key,
// and the progress of deleting its entries after the key was removed from the cluster setting that lists the
// indexed metadata keys.
const (
	systemBuilt    = "indexed/"
	systemClearing = "unindexed/"
)

// systemFacts names the progress of adding Facts to the entries from before feature level 20. The record exists only
// while that work remains.
const systemFacts = "index-facts"

// Start marks the index of the files' GUID metadata as complete. Call it for a new catalogue, which has no DIDs to
// index yet.
func Start(tx kv.Writer) { kv.PutIndexProgress(tx, systemBuilt+GUID, nil, true) }

// ScheduleFacts lets Step add Facts to the existing entries. Call it when the cluster rises to feature level 20.
func ScheduleFacts(tx kv.Writer) error {
	setting, err := kv.GetSetting(tx, Setting)
	if setting != "" {
		kv.PutIndexProgress(tx, systemFacts, nil, false)
	}
	return err
}

// awaitsFacts reports whether Step has yet to add Facts to entries from before feature level 20.
func awaitsFacts(v kv.View) (bool, error) {
	level20, err := kv.Reached(v, kv.Level20)
	if err != nil {
		return false, err
	}
	if !level20 {
		return false, nil
	}

	_, found, err := v.Get(kv.SystemKey(systemFacts))
	return found, err
}

// ChangeKeys handles a change, from old to value, of the cluster setting that lists the indexed metadata keys. It
// schedules the deletion of the index entries of each key that is no longer listed.
func ChangeKeys(tx kv.Writer, old, value string) {
	kept := SplitKeys(value)
	for _, key := range SplitKeys(old) {
		if !slices.Contains(kept, key) {
			tx.Delete(kv.SystemKey(systemBuilt + key))
			kv.PutIndexProgress(tx, systemClearing+key, nil, false)
		}
	}
}

// Has reports whether the index of a metadata key is complete, so that Scan finds every DID with a given value.
func Has(v kv.View, key string) (bool, error) {
	keys, err := Keys(v)
	if err != nil || !slices.Contains(keys, key) {
		return false, err
	}
	_, done, err := kv.IndexProgress(v, systemBuilt+key)
	return done, err
}

// clearingKeys returns the metadata keys that are no longer indexed, and whose index entries are still being deleted.
func clearingKeys(v kv.View) ([]string, error) {
	prefix := kv.SystemKey(systemClearing)
	return kv.List(v, prefix, func(key, _ []byte) (string, error) { return string(key[len(prefix):]), nil })
}

// Built reports whether the index of every configured metadata key is complete and has its Facts, and the entries of keys
// that are no longer configured are deleted. Entries of recent bulk registrations may still be queued for insertion.
func Built(v kv.View) (bool, error) {
	keys, err := Keys(v)
	if err != nil {
		return false, err
	}
	for _, key := range keys {
		if done, err := Has(v, key); err != nil || !done {
			return false, err
		}
	}
	awaits, err := awaitsFacts(v)
	if err != nil {
		return false, err
	}

	clearing, err := clearingKeys(v)
	return !awaits && len(clearing) == 0, err
}

// Step does background work on the index, about as much as reading limit records. It deletes the entries of keys that
// are no longer indexed, builds the indexes of new keys, moves queued entries into the index, and adds Facts to old
// entries. This order ensures that a key which is removed and added again is cleared before it is rebuilt.
func Step(tx kv.Writer, limit uint32, termsOf TermsOf) error {
	keys, err := Keys(tx)
	if err != nil || len(keys) == 0 {
		return err
	}
	clearing, err := clearingKeys(tx)
	if err != nil {
		return err
	}
	w := &work{tx: tx, termsOf: termsOf, keys: keys, left: int64(limit)}
	for _, key := range clearing {
		if err := w.clearKey(key); err != nil {
			return err
		}
	}
	for _, key := range keys {
		if _, err := w.build(systemBuilt+key, []string{key}); err != nil {
			return err
		}
	}
	if err := w.drainQueue(); err != nil {
		return err
	}
	return w.addFacts()
}

// work holds the state of one round of background maintenance of the metadata index (a call of Step), including
// how many more records the round may read.
type work struct {
	tx      kv.Writer
	termsOf TermsOf
	keys    []string
	left    int64 // number of records that this round of index maintenance may still read
}

// Background work on the metadata index has a budget, counted in record reads. Decoding bytesPerRead bytes of
// metadata counts as one read. Writing an index entry counts as readsPerEntry reads.
const bytesPerRead, readsPerEntry = 256, 2

func (w *work) chargeRead(size int) { w.left -= 1 + int64(size/bytesPerRead) }

func (w *work) putEntry(t Term, ref kv.Ref) {
	t.Put(w.tx, ref)
	w.left -= readsPerEntry
}

// resumeScan continues a scan of the store keys that have prefix, from the position saved under name, until this
// round of index maintenance has used up its budget of record reads. It stores the progress, and reports whether
// this call has reached the last key.
func (w *work) resumeScan(name string, prefix []byte, visit func(key, value []byte) error) (ended bool, err error) {
	last, done, err := kv.IndexProgress(w.tx, name)
	if err != nil || done || w.left <= 0 {
		return false, err
	}
	low := prefix
	if len(last) > 0 {
		low = append(bytes.Clone(last), 0)
	}
	err = w.tx.Scan(low, kv.PrefixEnd(prefix), func(key, value []byte) (bool, error) {
		last = append(last[:0], key...)
		err := visit(last, value)
		return w.left > 0, err
	})
	if ended = w.left > 0; ended {
		last = nil
	}
	kv.PutIndexProgress(w.tx, name, last, ended)
	return ended, err
}

func (w *work) clearKey(key string) error {
	ended, err := w.resumeScan(systemClearing+key, kv.TextKey0(kv.TableMetadataIndex, key), func(entry, _ []byte) error {
		w.tx.Delete(entry)
		w.left -= readsPerEntry
		return nil
	})
	if ended {
		w.tx.Delete(kv.SystemKey(systemClearing + key))
	}
	return err
}

// build continues to write the entries of all DIDs for some keys. name is that of its progress.
func (w *work) build(name string, keys []string) (ended bool, err error) {
	return w.resumeScan(name, []byte{kv.TableMetadata}, func(stored, record []byte) error {
		w.chargeRead(len(record))
		ref, err := kv.ParseRef(stored[1:])
		if err != nil {
			return err
		}
		terms, err := w.termsOf(w.tx, ref, record, keys)
		for _, t := range terms {
			w.putEntry(t, ref)
		}
		return err
	})
}

// addFacts builds the indexes of the setting's keys once more, in one pass. Searches go on using them meanwhile.
func (w *work) addFacts() error {
	awaits, err := awaitsFacts(w.tx)
	if err != nil {
		return err
	}
	if !awaits {
		return nil
	}

	ended, err := w.build(systemFacts, WithoutGUID(w.keys))
	if ended {
		w.tx.Delete(kv.SystemKey(systemFacts))
	}
	return err
}

package did

import (
	"bytes"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// Prefixes of the stored names of system keys, which end with a metadata key: how far the index of that key is built,
// and how far its entries are deleted after it has left SettingIndexedKeys.
const (
	systemBuilt    = "indexed/"
	systemClearing = "unindexed/"
)

// StartIndex marks the index of GUIDs as complete in a catalogue that has no DIDs yet.
func StartIndex(tx kv.Writer) { kv.PutIndexProgress(tx, systemBuilt+metaGUID, nil, true) }

// ChangeIndexedKeys starts to delete the entries of the keys that a new value of SettingIndexedKeys no longer lists.
func ChangeIndexedKeys(tx kv.Writer, old, value string) {
	kept := splitKeys(value)
	for _, key := range splitKeys(old) {
		if !slices.Contains(kept, key) {
			tx.Delete(kv.SystemKey(systemBuilt + key))
			kv.PutIndexProgress(tx, systemClearing+key, nil, false)
		}
	}
}

// HasIndex reports whether ScanTerms finds all DIDs by their values of a key.
func HasIndex(v kv.View, key string) (bool, error) {
	keys, err := IndexedKeys(v)
	if err != nil || !slices.Contains(keys, key) {
		return false, err
	}
	_, done, err := kv.IndexProgress(v, systemBuilt+key)
	return done, err
}

// clearingKeys returns the keys whose entries are being deleted.
func clearingKeys(v kv.View) ([]string, error) {
	prefix := kv.SystemKey(systemClearing)
	return kv.List(v, prefix, func(key, _ []byte) (string, error) { return string(key[len(prefix):]), nil })
}

// MetadataIndexed reports whether IndexMetadata has nothing to do, apart from the queue.
func MetadataIndexed(v kv.View) (bool, error) {
	keys, err := IndexedKeys(v)
	if err != nil {
		return false, err
	}
	for _, key := range keys {
		if done, err := HasIndex(v, key); err != nil || !done {
			return false, err
		}
	}
	clearing, err := clearingKeys(v)
	return len(clearing) == 0, err
}

// IndexMetadata does about as much work on the index as reading limit records: it deletes the entries of former keys,
// then builds the indexes of new keys, and then drains the queue. So a key that returns is built after it is cleared.
func IndexMetadata(tx kv.Writer, limit uint32) error {
	keys, err := IndexedKeys(tx)
	if err != nil || len(keys) == 0 {
		return err
	}
	clearing, err := clearingKeys(tx)
	if err != nil {
		return err
	}
	w := &indexWork{tx: tx, keys: keys, left: int64(limit)}
	for _, key := range clearing {
		if err := w.clear(key); err != nil {
			return err
		}
	}
	for _, key := range keys {
		if err := w.build(key); err != nil {
			return err
		}
	}
	return w.drainQueue()
}

// indexWork is one command of the leader.
type indexWork struct {
	tx   kv.Writer
	keys []string
	left int64 // in records read
}

// What counts as reading one more record: so many bytes of metadata to decode, and half an entry to write.
const bytesPerRead, readsPerEntry = 256, 2

func (w *indexWork) read(size int) { w.left -= 1 + int64(size/bytesPerRead) }

func (w *indexWork) put(t Term, ref kv.Ref) {
	w.tx.Put(t.entry(ref), nil)
	w.left -= readsPerEntry
}

// resume visits the keys with a prefix from where the progress with a name stands, until the work is used up. It stores
// the progress, and reports whether it has just reached the end.
func (w *indexWork) resume(name string, prefix []byte, visit func(key, value []byte) error) (ended bool, err error) {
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

func (w *indexWork) clear(key string) error {
	ended, err := w.resume(systemClearing+key, kv.TextKey0(kv.TableMetadataIndex, key), func(entry, _ []byte) error {
		w.tx.Delete(entry)
		w.left -= readsPerEntry
		return nil
	})
	if ended {
		w.tx.Delete(kv.SystemKey(systemClearing + key))
	}
	return err
}

func (w *indexWork) build(key string) error {
	_, err := w.resume(systemBuilt+key, []byte{kv.TableMetadata}, func(stored, record []byte) error {
		w.read(len(record))
		ref, err := kv.ParseRef(stored[1:])
		if err != nil {
			return err
		}
		meta, err := ParseMetadata(record)
		if err != nil {
			return kv.RecordError(err, "metadata", ref.Name)
		}
		t, has, err := termOf(w.tx, ref, meta, key)
		if has {
			w.put(t, ref)
		}
		return err
	})
	return err
}

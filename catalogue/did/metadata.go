package did

import (
	"fmt"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/metaindex"
	"github.com/dapple-catalogue/dapple/command"
)

// MetadataEntry is one key of a DID's metadata with its value as JSON. Keys that the API defines have
// values of a fixed type. A time is a log time in microseconds.
type MetadataEntry struct{ Key, Value string }

// AppendMetadata appends a metadata record, which ParseMetadata reads. The entries must be in order of key.
func AppendMetadata(b []byte, entries []MetadataEntry) []byte {
	b = slices.Grow(b, MetadataBytes(entries)+command.MetadataOverhead(len(entries)))
	b = command.BeginMetadata(b, len(entries))
	for _, e := range entries {
		b = command.AppendMetadataEntry(b, e.Key, e.Value)
	}
	return b
}

// ParseMetadata decodes a metadata record. The entries do not alias b.
func ParseMetadata(b []byte) ([]MetadataEntry, error) { return parseMetadataInto(nil, b) }

// parseMetadataInto is ParseMetadata with a result that uses the capacity of space, if that is enough.
func parseMetadataInto(space []MetadataEntry, b []byte) ([]MetadataEntry, error) {
	r, all := kv.NewRecordReader(b, command.MetadataFormat), string(b)
	text := func() string { // returns substrings of one copy of the record, to avoid an allocation per string
		size := len(r.Bytes())
		end := len(all) - len(r.Rest)
		return all[end-size : end]
	}
	n := r.Count(2)
	entries := space[:0]
	if space == nil || cap(space) < n {
		entries = make([]MetadataEntry, 0, n+n/16+1) // spare capacity for a few more keys
	}

	for range n {
		e := MetadataEntry{Key: text(), Value: text()}
		if n := len(entries); n > 0 && entries[n-1].Key >= e.Key {
			r.Fail()
		}
		entries = append(entries, e)
	}
	return entries, r.Done()
}

// MetadataOf returns the metadata of a DID whose record has been read.
func MetadataOf(v kv.View, scope, name string, d *DID) ([]MetadataEntry, error) {
	if !d.HasMetadata {
		return nil, nil
	}
	id, found, err := account.FindScopeID(v, scope)
	if err != nil || !found {
		return nil, err
	}
	return LoadMetadata(v, kv.Ref{Scope: id, Name: name}, d)
}

// LoadMetadata returns the metadata of a DID in ascending order of key. It reads nothing if there is none.
func LoadMetadata(v kv.View, ref kv.Ref, d *DID) ([]MetadataEntry, error) {
	if !d.HasMetadata {
		return nil, nil
	}
	b, found, err := v.Get(MetadataKey(ref))
	if err == nil && !found {
		err = kv.ErrRecord
	}
	if err == nil {
		var entries []MetadataEntry
		if entries, err = ParseMetadata(b); err == nil {
			return d.withEvents(entries), nil
		}
	}
	return nil, fmt.Errorf("metadata of %d:%s: %w", ref.Scope, ref.Name, err)
}

// FindMetadata returns the JSON value of a key, or false. The entries must be in ascending order of key.
func FindMetadata(entries []MetadataEntry, key string) (string, bool) {
	i, found := searchMetadata(entries, key)
	if !found {
		return "", false
	}
	return entries[i].Value, true
}

func searchMetadata(entries []MetadataEntry, key string) (int, bool) {
	return slices.BinarySearchFunc(entries, key, func(e MetadataEntry, key string) int { return strings.Compare(e.Key, key) })
}

// MergeMetadata returns old with the changes applied. Both must be in order of key. An empty value removes its key.
func MergeMetadata(old, changes []MetadataEntry) []MetadataEntry {
	return slices.DeleteFunc(LayMetadata(old, changes), removesKey)
}

func removesKey(e MetadataEntry) bool { return e.Value == "" }

// LayMetadata merges two lists of metadata changes, both sorted by key. If both contain a key, the entry
// in later wins.
func LayMetadata(earlier, later []MetadataEntry) []MetadataEntry {
	laid := make([]MetadataEntry, 0, len(earlier)+len(later))
	for _, e := range later { // later is usually much shorter than earlier, so search instead of stepping through both
		at, found := searchMetadata(earlier, e.Key)
		laid = append(append(laid, earlier[:at]...), e)
		if found {
			at++
		}
		earlier = earlier[at:]
	}
	return append(laid, earlier...)
}

// PutMetadata applies validated entries to the metadata of a DID and updates d, which the caller stores.
func PutMetadata(tx changes.Tx, at kv.Stamp, ref kv.Ref, d *DID, changes []MetadataEntry) error {
	return PutMetadataBatched(tx, at, ref, d, changes, nil)
}

// PutMetadataBatched applies validated changes to the metadata of a DID and updates its record d, which the caller
// stores. It adds new entries for the metadata index to batch instead of writing them.
func PutMetadataBatched(tx changes.Tx, at kv.Stamp, ref kv.Ref, d *DID, changes []MetadataEntry, batch *metaindex.Batch) error {
	if len(changes) == 0 {
		return nil
	}
	old, err := LoadMetadata(tx, ref, d)
	if err != nil {
		return err
	}
	return putMetadata(tx, at, ref, d, old, changes, batch)
}

// maxEditsInPlace is the maximum number of metadata changes that EditMetadata applies one by one to the existing
// list of entries. With more changes, it merges both into a new list.
const maxEditsInPlace = 8

// EditMetadata returns entries with the changes applied. Both must be in order of key, and an empty value removes
// its key. It may modify entries in place, which avoids copying the whole list if there are few changes.
func EditMetadata(entries, changes []MetadataEntry) []MetadataEntry {
	if len(changes) > maxEditsInPlace {
		return MergeMetadata(entries, changes)
	}
	for _, e := range changes {
		at, found := searchMetadata(entries, e.Key)
		switch {
		case found && e.Value == "":
			entries = slices.Delete(entries, at, at+1)
		case found:
			entries[at] = e
		case e.Value != "":
			entries = slices.Insert(entries, at, e)
		}
	}
	return entries
}

// PutMetadataOver applies the validated changes in delta to a DID's metadata, which the caller has already read
// into old. It updates the DID's record d, which the caller stores. It may modify old.
func PutMetadataOver(tx changes.Tx, at kv.Stamp, ref kv.Ref, d *DID, old, delta []MetadataEntry) error {
	return putMetadata(tx, at, ref, d, old, delta, nil)
}

// recordBuffers has buffers for metadata records, which a transaction copies.
var recordBuffers command.BufferPool

func putMetadata(tx changes.Tx, at kv.Stamp, ref kv.Ref, d *DID, old, delta []MetadataEntry, batch *metaindex.Batch) error {
	if err := chargeKeys(tx, len(old)+len(delta)); err != nil {
		return err
	}
	for _, e := range delta {
		d.Revision = tx.NoteKey(at, ref, e.Key, e.Value)
	}
	d.Updated = at.Time
	delta = d.takeOwnTimes(delta)
	if d.Type != command.TypeFile {
		emitMetadataEdits(tx, at, ref, old, delta)
	}
	if _, changesLifetime := FindMetadata(delta, MetaExpiredAt); changesLifetime {
		d.DeletedBy = 0
	}
	if err := updateExpiryIndex(tx, ref, d, old, delta); err != nil {
		return err
	}
	if err := updateMetadataIndex(tx, ref, d, old, delta, batch); err != nil {
		return err
	}
	had, merged := len(old) > 0, delta
	// takeEvents modifies the entries of a dataset, and delta belongs to the caller.
	if had || d.Type == command.TypeDataset || slices.ContainsFunc(delta, removesKey) {
		merged = EditMetadata(old, delta)
	}
	merged, err := d.takeEvents(tx, merged)
	if err != nil {
		return err
	}
	d.HasMetadata = len(merged) > 0
	if d.HasMetadata {
		record := AppendMetadata(recordBuffers.Get(0), merged)
		tx.Put(MetadataKey(ref), record)
		recordBuffers.Put(record)
	} else if had {
		tx.Delete(MetadataKey(ref))
	}
	return nil
}

// DeleteMetadata deletes the metadata record of a DID that is removed, and its entries in the index.
func DeleteMetadata(tx kv.Writer, ref kv.Ref, d *DID) error {
	keys, err := metaindex.Keys(tx)
	var meta []MetadataEntry
	if len(keys) > 0 && err == nil {
		meta, err = LoadMetadata(tx, ref, d)
	}
	if err != nil {
		return err
	}
	for _, key := range keys {
		if value, found := FindMetadata(meta, key); found {
			tx.Delete(storedTerm(key, value, d.Type).Entry(ref))
		}
	}
	tx.Delete(MetadataKey(ref))
	return nil
}

// chargeKeys counts the cost of handling a metadata record with more than 64 keys against the command's work
// limit, since feature level 10.
func chargeKeys(v kv.View, keys int) error {
	const freeKeys, keysPerRecord = 64, 4
	if keys <= freeKeys {
		return nil
	}
	if level10, err := kv.Reached(v, kv.Level10); err != nil || !level10 {
		return err
	}
	return kv.Spend(v, keys/keysPerRecord)
}

// emitMetadataEdits emits a MetadataEdited event for each changed value of a collection's metadata, so that
// subscriptions evaluate the collection again. Setting the key is_new to true always emits one. It ignores the
// number of physics events (MetaEvents), which the catalogue maintains.
func emitMetadataEdits(tx changes.Tx, at kv.Stamp, ref kv.Ref, old, delta []MetadataEntry) {
	for _, e := range delta {
		before, _ := FindMetadata(old, e.Key)
		noted := before != e.Value
		switch e.Key {
		case MetaEvents:
			noted = false
		case MetaIsNew:
			noted = e.Value == "true"
		}
		if noted {
			tx.Note(at, changes.Change{Kind: changes.MetadataEdited, Ref: ref, Key: e.Key, Old: before})
		}
	}
}

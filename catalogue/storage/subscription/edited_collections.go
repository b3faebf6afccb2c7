package subscription

import (
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// A collection whose metadata has changed is matched against the subscriptions again, but only after editPause,
// because programs set one key after another. The due time is rounded up to a multiple of editStep, so all changes
// within one step are matched together. Both are in microseconds and affect the replicated state: never change
// them.
const editPause, editStep = 2 * second, 2 * second

// maxEarlier is the maximum length in bytes of a collection's previous metadata value that is saved to find out
// which subscriptions matched the collection before a change. A longer value is treated as unset.
const maxEarlier = 256

// editedCollection is an entry of kv.TableEdited: a collection whose metadata has changed.
type editedCollection struct {
	key []byte
	ref kv.Ref
	// earlier holds each changed metadata key with its value before the first queued change, or "" if it was unset.
	earlier []did.MetadataEntry
}

// isMarkedNew reports whether a client has set the collection's metadata key is_new. That makes all subscriptions
// treat the collection as new, including those that already matched it.
func (e *editedCollection) isMarkedNew() bool {
	_, marked := did.FindMetadata(e.earlier, did.MetaIsNew)
	return marked
}

// beforeEdits returns the collection with the metadata that it had before the changes.
func (e *editedCollection) beforeEdits(c *collection) *collection {
	earlier := *c
	earlier.meta = did.MergeMetadata(c.meta, e.earlier)
	return &earlier
}

// queueEdited queues the collections whose metadata the running command has changed, to be matched against the
// subscriptions again, since feature level 9. If there are no subscriptions, it queues only those on which a client
// has set is_new, because processing the queue entry clears that key.
func queueEdited(tx changes.Tx, at kv.Stamp, edits []changes.Edit) error {
	if len(edits) == 0 {
		return nil
	}
	if level9, err := kv.Reached(tx, kv.Level9); err != nil || !level9 {
		return err
	}
	subscribed := false
	low := []byte{kv.TableSubscription}
	err := tx.Scan(low, kv.PrefixEnd(low), func(_, _ []byte) (bool, error) {
		subscribed = true
		return false, nil
	})
	if err != nil {
		return err
	}
	due := kv.TimeKey(kv.TableEdited, (at.Time+editPause+editStep)/editStep*editStep)
	for len(edits) > 0 {
		e := editedCollection{ref: edits[0].Ref}
		for len(edits) > 0 && edits[0].Ref == e.ref && (len(e.earlier) == 0 || e.earlier[len(e.earlier)-1].Key < edits[0].Key) {
			if len(edits[0].Old) > maxEarlier {
				edits[0].Old = ""
			}
			e.earlier = append(e.earlier, did.MetadataEntry{Key: edits[0].Key, Value: edits[0].Old})
			edits = edits[1:]
		}
		if !subscribed && !e.isMarkedNew() {
			continue
		}
		e.key = kv.AppendRef(due[:len(due):len(due)], e.ref)
		stored, found, err := tx.Get(e.key)
		if err != nil {
			return err
		}
		if found {
			first, err := did.ParseMetadata(stored)
			if err != nil {
				return err
			}
			e.earlier = did.LayMetadata(e.earlier, first)
		}
		tx.Put(e.key, did.AppendMetadata(nil, e.earlier))
	}
	return nil
}

// ParseEdited decodes an entry of the queue of collections whose metadata has changed (kv.TableEdited). It returns
// the collection and the earlier values of the changed keys. key must not include its first byte, which identifies
// the table.
func ParseEdited(key, value []byte) (kv.Ref, []did.MetadataEntry, error) {
	_, rest, err := kv.ParseNumber(key)
	if err != nil {
		return kv.Ref{}, nil, err
	}
	ref, err := kv.ParseRef(rest)
	if err != nil {
		return kv.Ref{}, nil, err
	}
	earlier, err := did.ParseMetadata(value)
	return ref, earlier, kv.RecordError(err, "edited collection", ref.Name)
}

// firstEdited returns up to limit collections whose metadata has changed and that are due to be matched against the
// subscriptions again, the earliest first.
func firstEdited(v kv.View, now int64, limit int) (all []editedCollection, err error) {
	err = v.Scan([]byte{kv.TableEdited}, kv.TimeKey(kv.TableEdited, now+1), func(key, value []byte) (bool, error) {
		ref, earlier, err := ParseEdited(key[1:], value)
		all = append(all, editedCollection{append([]byte(nil), key...), ref, earlier})
		return len(all) < limit, err
	})
	return all, err
}

// compareEdited matches the collections whose metadata has changed against the subscriptions again, once a short
// delay after the change has passed. It stops when the command has used up its work limit.
func (m *matching) compareEdited() error {
	if m.budget <= 0 {
		return nil
	}
	all, err := firstEdited(m.tx, m.at.Time, min(collectionsPerCommand, 1+m.budget/(1+len(m.active))))
	if err != nil {
		return err
	}
	for i := range all {
		if m.budget <= 0 {
			return nil
		}
		m.budget--
		m.tx.Delete(all[i].key)
		if err := m.compareCollection(all[i].ref, &all[i]); err != nil {
			return err
		}
	}
	return nil
}

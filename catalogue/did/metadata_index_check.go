package did

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// IndexCheck compares the index with the metadata, for package invariants. Its methods report a difference as kv.ErrRecord.
type IndexCheck struct {
	v              kv.View
	keys, clearing []string
	queue          IndexQueue
	queued         map[queued]bool
}

// NewIndexCheck reads the queue.
func NewIndexCheck(v kv.View) (c *IndexCheck, err error) {
	c = &IndexCheck{v: v, queued: map[queued]bool{}}
	if c.keys, err = IndexedKeys(v); err != nil {
		return nil, err
	}
	if c.clearing, err = clearingKeys(v); err != nil {
		return nil, err
	}
	if c.queue, err = GetIndexQueue(v); err != nil {
		return nil, err
	}
	for n := c.queue.Head; n < c.queue.End; n++ {
		entries, err := getChunk(v, n)
		if err != nil {
			return nil, err
		}
		for _, e := range entries {
			c.queued[e] = true
		}
	}
	return c, nil
}

// Metadata checks that the values of a DID are in the index or the queue, as far as the index is built.
func (c *IndexCheck) Metadata(ref kv.Ref, meta []MetadataEntry) error {
	for _, key := range c.keys {
		t, has, err := termOf(c.v, ref, meta, key)
		if err != nil {
			return err
		}
		if !has || c.queued[queued{Term{digest: t.digest}, ref}] {
			continue
		}
		last, done, err := kv.IndexProgress(c.v, systemBuilt+key)
		if err != nil {
			return err
		}
		_, found, err := c.v.Get(t.entry(ref))
		if err != nil {
			return err
		}
		if !found && (done || bytes.Compare(MetadataKey(ref), last) <= 0) {
			return fmt.Errorf("%w: the value of %q is not in the index", kv.ErrRecord, key)
		}
	}
	return nil
}

// Entry checks that the DID of a key of kv.TableMetadataIndex has that value, unless the entry is about to be deleted.
func (c *IndexCheck) Entry(entry []byte) error {
	key, ref, err := parseIndexEntry(entry)
	if err != nil || len(c.keys) == 0 || slices.Contains(c.clearing, key) {
		return err
	}
	meta, _, err := findMetadataRecord(c.v, ref)
	if err != nil {
		return err
	}
	t, has, err := termOf(c.v, ref, meta, key)
	if err == nil && (!has || !slices.Contains(c.keys, key) || !bytes.Equal(entry, t.entry(ref))) {
		err = fmt.Errorf("%w: the DID has no such value of an indexed key", kv.ErrRecord)
	}
	return err
}

// Chunk checks that a key of kv.TableIndexQueue is within the bounds of the queue.
func (c *IndexCheck) Chunk(key []byte) error {
	for _, part := range [...]byte{chunkDigests, chunkRefs} {
		if bytes.Compare(chunkKey(part, c.queue.Head), key) <= 0 && bytes.Compare(key, chunkKey(part, c.queue.End)) < 0 {
			return nil
		}
	}
	return fmt.Errorf("%w: the queue has the chunks from %d up to %d", kv.ErrRecord, c.queue.Head, c.queue.End)
}

package metaindex

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// Check verifies that the search index of metadata values agrees with the DIDs' stored metadata. Package invariants
// uses it to check the catalogue's consistency. Its methods report a difference as kv.ErrRecord.
type Check struct {
	v              kv.View
	termsOf        TermsOf
	keys, clearing []string
	queue          Queue
	queued         map[queuedEntry]bool
}

// NewCheck returns a consistency check of the metadata index in v. It loads into memory all entries that are queued
// to be added to that index.
func NewCheck(v kv.View, termsOf TermsOf) (c *Check, err error) {
	c = &Check{v: v, termsOf: termsOf, queued: map[queuedEntry]bool{}}
	if c.keys, err = Keys(v); err != nil {
		return nil, err
	}
	if c.clearing, err = clearingKeys(v); err != nil {
		return nil, err
	}
	if c.queue, err = GetQueue(v); err != nil {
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

// Metadata checks that each indexed metadata value of a DID has an entry in the index, or in the queue of pending
// entries. It skips a value if the backfill of its key has not reached the DID.
func (c *Check) Metadata(ref kv.Ref, record []byte) error {
	terms, err := c.termsOf(c.v, ref, record, c.keys)
	if err != nil {
		return err
	}
	for _, t := range terms {
		if c.queued[queuedEntry{Term{digest: t.digest}, ref}] {
			continue
		}
		last, done, err := kv.IndexProgress(c.v, systemBuilt+t.key)
		if err != nil {
			return err
		}
		_, found, err := c.v.Get(t.Entry(ref))
		if err != nil {
			return err
		}
		if !found && (done || hasPassed(last, ref)) {
			return fmt.Errorf("%w: the value of %q is not in the index", kv.ErrRecord, t.key)
		}
	}
	return nil
}

// Entry checks one record of kv.TableMetadataIndex: the DID that it names must have the indexed value, and the facts
// that it states. It skips the entries of metadata keys whose index is being deleted.
func (c *Check) Entry(entry, facts []byte) error {
	key, ref, err := parseEntry(entry)
	if err != nil || len(c.keys) == 0 || slices.Contains(c.clearing, key) {
		return err
	}
	terms, _, err := c.termsOf.loadTerms(c.v, ref, c.keys)
	if err != nil {
		return err
	}

	i := slices.IndexFunc(terms, func(t Term) bool { return bytes.Equal(entry, t.Entry(ref)) })
	if i < 0 {
		return fmt.Errorf("%w: the DID has no such value of an indexed key", kv.ErrRecord)
	}
	return c.checkFacts(ref, facts, terms[i].facts)
}

// checkFacts compares the value of a DID's entry with the facts that belong there. The value may be empty until
// addFacts has reached the DID.
func (c *Check) checkFacts(ref kv.Ref, stored []byte, want Facts) error {
	if bytes.Equal(stored, want.encode()) {
		return nil
	}
	if len(stored) > 0 {
		return fmt.Errorf("%w: the entry has the facts %q, not %q", kv.ErrRecord, stored, want.encode())
	}

	awaits, err := awaitsFacts(c.v)
	if err != nil {
		return err
	}
	last, _, err := kv.IndexProgress(c.v, systemFacts)
	if err != nil {
		return err
	}
	if !awaits || hasPassed(last, ref) {
		return fmt.Errorf("%w: the entry lacks the file's size and value", kv.ErrRecord)
	}
	return nil
}

// hasPassed reports whether a backfill has passed a DID, given the key of the last metadata record that it has read.
func hasPassed(last []byte, ref kv.Ref) bool {
	return bytes.Compare(kv.AppendRef([]byte{kv.TableMetadata}, ref), last) <= 0
}

// Chunk checks a key of kv.TableIndexQueue, which stores pending entries of the metadata index in numbered chunks.
// The chunk's number must lie between the recorded head and end of that queue.
func (c *Check) Chunk(key []byte) error {
	for _, part := range [...]byte{chunkDigests, chunkRefs} {
		if bytes.Compare(chunkKey(part, c.queue.Head), key) <= 0 && bytes.Compare(key, chunkKey(part, c.queue.End)) < 0 {
			return nil
		}
	}
	return fmt.Errorf("%w: the queue has the chunks from %d up to %d", kv.ErrRecord, c.queue.Head, c.queue.End)
}

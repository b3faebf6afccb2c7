package metaindex

import (
	"bytes"
	"encoding/binary"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// Entries of the metadata index are in random order, which makes them expensive to write. So a bulk registration
// packs its entries into chunks and appends these to a queue, from which the leader moves them into the index. A
// chunk has two records: the digests (hashes) of the metadata keys and values, which every lookup searches, and the
// DIDs in the same order.

const (
	// minQueued is the number of new index entries from which a command queues them, instead of writing them to the index.
	minQueued = 32
	// chunkEntries is the number of pending index entries per chunk of the queue, and maxChunks the maximum number
	// of chunks. Every metadata lookup scans the hashes of all queued entries, and these limits keep them within 24
	// MiB. If the queue is full, commands write directly to the index.
	chunkEntries, maxChunks = 1024, 4096

	chunkDigests, chunkRefs byte = 0, 1
	chunkFormat                  = 1

	// systemQueue is the name of the system record that stores the bounds of the queue of pending index entries.
	systemQueue = "index-queue"
)

// Queue is the range [Head, End) of the numbers of the chunks of entries that have yet to be moved into the metadata index.
type Queue struct{ Head, End uint64 }

// GetQueue returns the bounds of the queue of entries that have yet to be moved into the metadata index.
func GetQueue(v kv.View) (q Queue, err error) {
	b, found, err := v.Get(kv.SystemKey(systemQueue))
	if err != nil || !found {
		return q, err
	}
	r := kv.NewRecordReader(b, kv.SystemFormat)
	q.Head, q.End = r.Uvarint(), r.Uvarint()
	return q, kv.RecordError(r.Done(), "bounds", systemQueue)
}

func (q Queue) putBounds(tx kv.Writer) {
	tx.Put(kv.SystemKey(systemQueue), binary.AppendUvarint(binary.AppendUvarint([]byte{kv.SystemFormat}, q.Head), q.End))
}

func chunkKey(part byte, number uint64) []byte {
	return kv.AppendNumber([]byte{kv.TableIndexQueue, part}, number)
}

// queuedEntry is an entry that waits to be moved into the metadata index. Of its metadata key and value (Term),
// only the hash is stored.
type queuedEntry struct {
	term Term
	ref  kv.Ref
}

// Batch collects the entries that a command adds to the metadata index. The zero value is empty.
type Batch struct {
	keys    []string
	read    bool // set once the indexed metadata keys have been loaded into keys
	entries []queuedEntry
}

// Keys returns the metadata keys that the cluster indexes. It caches them in the batch, unless b is nil.
func (b *Batch) Keys(v kv.View) (keys []string, err error) {
	if b == nil {
		return Keys(v)
	}
	if !b.read {
		b.keys, err = Keys(v)
		b.read = true
	}
	return b.keys, err
}

// Add collects an entry of the metadata index, which Write stores later. It writes the entry at once if b is nil,
// or if the DID is not a file.
func (b *Batch) Add(tx kv.Writer, t Term, ref kv.Ref) {
	if b == nil || !t.files {
		t.Put(tx, ref)
		return
	}
	b.entries = append(b.entries, queuedEntry{t, ref})
}

// Write stores the collected entries of the metadata index, either directly or in the queue from which they are
// indexed later. The metadata of their files must not have changed since they were collected.
func (b *Batch) Write(tx kv.Writer) error {
	rest := b.entries
	if len(rest) >= minQueued {
		q, err := GetQueue(tx)
		if err != nil {
			return err
		}
		for ; len(rest) > 0 && q.End-q.Head < maxChunks; q.End++ {
			n := min(len(rest), chunkEntries)
			putChunk(tx, q.End, rest[:n])
			rest = rest[n:]
		}
		q.putBounds(tx)
	}
	for _, e := range rest {
		e.term.Put(tx, e.ref)
	}
	// Count the queued entries against the command's work limit too. Otherwise an account could evade that limit
	// by having its index entries queued instead of written.
	return kv.Spend(tx, len(b.entries)-len(rest))
}

// putChunk stores a chunk of queued entries. Each file name is stored without the prefix that it shares with the previous name.
func putChunk(tx kv.Writer, number uint64, entries []queuedEntry) {
	digests, refs := make([]byte, 0, termSize*len(entries)), append(make([]byte, 0, 32*len(entries)), chunkFormat)
	previous := ""
	for _, e := range entries {
		name, shared := e.ref.Name, 0
		for shared < len(name) && shared < len(previous) && name[shared] == previous[shared] {
			shared++
		}
		digests = append(digests, e.term.digest[:]...)
		refs = kv.AppendString(binary.AppendUvarint(binary.AppendUvarint(refs, uint64(e.ref.Scope)), uint64(shared)), name[shared:])
		previous = name
	}
	tx.Put(chunkKey(chunkDigests, number), digests)
	tx.Put(chunkKey(chunkRefs, number), refs)
}

// getChunk returns the entries of a chunk that is in the queue.
func getChunk(v kv.View, number uint64) ([]queuedEntry, error) {
	digests, _, err := v.Get(chunkKey(chunkDigests, number))
	if err != nil {
		return nil, err
	}
	entries := make([]queuedEntry, len(digests)/termSize)
	for i := range entries {
		entries[i].term.digest = [termSize]byte(digests[i*termSize:])
	}
	refs, _, err := v.Get(chunkKey(chunkRefs, number))
	if err != nil {
		return nil, err
	}
	r, previous := kv.NewRecordReader(refs, chunkFormat), ""
	for i := range entries {
		scope, shared := r.Uvarint(), r.Uvarint()
		if shared > uint64(len(previous)) {
			r.Fail()
			break
		}
		previous = previous[:shared] + string(r.Take(r.Uvarint()))
		entries[i].ref = kv.Ref{Scope: uint32(scope), Name: previous}
	}
	return entries, kv.RecordError(r.Done(), "chunk", systemQueue)
}

// scanQueue visits, in no order, the files whose queued index entries match one of the terms. Their metadata may have
// changed since they were queued.
func scanQueue(v kv.View, terms []Term, visit func(kv.Ref) (more bool)) error {
	terms = slices.DeleteFunc(slices.Clone(terms), func(t Term) bool { return !t.files })
	q, err := GetQueue(v)
	if err != nil || q.Head == q.End || len(terms) == 0 {
		return err
	}
	return v.Scan(chunkKey(chunkDigests, q.Head), chunkKey(chunkDigests, q.End), func(key, digests []byte) (bool, error) {
		if !slices.ContainsFunc(terms, func(t Term) bool { return bytes.Contains(digests, t.digest[:]) }) {
			return true, nil
		}
		number, _, err := kv.ParseNumber(key[2:])
		if err != nil {
			return false, err
		}
		entries, err := getChunk(v, number)
		for _, e := range entries {
			if err == nil && slices.ContainsFunc(terms, func(t Term) bool { return t.digest == e.term.digest }) && !visit(e.ref) {
				return false, nil
			}
		}
		return err == nil, err
	})
}

// drainQueue moves entries from the queue into the index. It drops an entry if the file no longer has that metadata value.
func (w *work) drainQueue() error {
	q, err := GetQueue(w.tx)
	if err != nil || q.Head == q.End {
		return err
	}
	for ; q.Head < q.End && w.left > 0; q.Head++ {
		entries, err := getChunk(w.tx, q.Head)
		for ; err == nil && len(entries) > 0 && w.left > 0; entries = entries[1:] {
			err = w.indexQueuedEntry(entries[0])
		}
		if err != nil {
			return err
		}
		if len(entries) > 0 {
			putChunk(w.tx, q.Head, entries)
			break
		}
		w.tx.Delete(chunkKey(chunkDigests, q.Head))
		w.tx.Delete(chunkKey(chunkRefs, q.Head))
	}
	q.putBounds(w.tx)
	return nil
}

func (w *work) indexQueuedEntry(e queuedEntry) error {
	terms, size, err := w.termsOf.loadTerms(w.tx, e.ref, w.keys)
	w.chargeRead(size)
	for _, t := range terms {
		if t.digest == e.term.digest {
			w.putEntry(t, e.ref)
		} else {
			w.chargeRead(0)
		}
	}
	return err
}

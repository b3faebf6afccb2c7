package metaindex

import (
	"bytes"
	"errors"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

const (
	// entriesAtOnce is the number of index entries per searched value that a scan reads ahead.
	entriesAtOnce = 128
	// maxFromQueue is the maximum number of files that a scan takes from the queue of entries not yet merged into
	// the index. It sorts them in memory. If more match, the scan reads all DIDs instead.
	maxFromQueue = 1 << 16
)

// Lookup finds the DIDs that have any of some metadata values.
type Lookup struct {
	// Terms are the values. The index of each term's key must be complete (see Has).
	Terms []Term
	// Preview, if set, gets the key and the facts of each DID that the index names, before Scan reads its record. The
	// facts may be zero, and are valid until the next call. If Preview needs no record, Scan does not visit the DID.
	Preview func(key []byte, facts Facts) (needsRecord bool, err error)
}

// Scan visits the DID records with keys in [low, high), in order. It uses the index to skip DIDs that have none of the
// values, but may visit such DIDs too. It is a kv.Source.
func (l Lookup) Scan(v kv.View, low, high []byte, visit func(key, value []byte) (bool, error)) error {
	var queued []posting
	err := scanQueue(v, l.Terms, func(ref kv.Ref) bool {
		if key := kv.AppendRef([]byte{kv.TableDID}, ref); bytes.Compare(low, key) <= 0 && bytes.Compare(key, high) < 0 {
			queued = append(queued, posting{key: key})
		}
		return len(queued) <= maxFromQueue
	})
	if err != nil {
		return err
	}
	if len(queued) > maxFromQueue {
		return v.Scan(low, high, visit)
	}

	slices.SortFunc(queued, func(a, b posting) int { return bytes.Compare(a.key, b.key) })
	queued = slices.CompactFunc(queued, func(a, b posting) bool { return bytes.Equal(a.key, b.key) })
	lists := []*postings{{pending: queued}}
	for _, t := range l.Terms {
		lists = append(lists, newPostings(t, low, high))
	}
	return l.merge(v, lists, visit)
}

// merge visits the DIDs of all lists in order, each once.
func (l Lookup) merge(v kv.View, lists []*postings, visit func(key, value []byte) (bool, error)) error {
	var copied []byte
	var texts kv.TextArena
	for {
		next, err := takeFirst(v, lists)
		if err != nil || next.key == nil {
			return err
		}

		needsRecord, err := l.preview(next, &texts)
		if err != nil {
			return err
		}
		if !needsRecord {
			continue
		}

		record, found, err := v.Get(next.key)
		if err != nil && !errors.Is(err, kv.ErrConfined) { // a refusal would tell a confined account that another scope has its GUID
			return err
		}
		if !found { // the queue may still list a deleted DID
			continue
		}
		copied = append(copied[:0], record...) // a Get by visit would invalidate the record
		if more, err := visit(next.key, copied); err != nil || !more {
			return err
		}
	}
}

func (l Lookup) preview(p posting, texts *kv.TextArena) (needsRecord bool, err error) {
	if l.Preview == nil {
		return true, nil
	}

	texts.Reset()
	facts, err := parseFacts(p.facts, texts)
	if err != nil {
		return false, kv.RecordError(err, "index entry of", string(p.key[1:]))
	}
	return l.Preview(p.key, facts)
}

// posting is the key of a DID that matches a search, and the value of its entry. A queued entry has no value.
type posting struct{ key, facts []byte }

// postings is an ascending list of the DIDs that match a search. pending holds those already read, and [low, high)
// is the range of index entries still to read.
type postings struct {
	pending   []posting
	low, high []byte // low is nil once all entries have been read
	prefix    int    // number of bytes in an index key before the DID's reference
	// buffer and batch are the memory of pending, which each read-ahead reuses.
	buffer []byte
	batch  []posting
}

func newPostings(t Term, low, high []byte) *postings {
	prefix := slices.Clip(t.keyPrefix())
	p := &postings{low: append(prefix, low[1:]...), high: kv.PrefixEnd(prefix), prefix: len(prefix)}
	if high[0] == kv.TableDID {
		p.high = append(prefix, high[1:]...)
	}
	return p
}

func (p *postings) readAhead(v kv.View) error {
	low := p.low
	if len(p.pending) > 0 || low == nil {
		return nil
	}
	p.low = nil
	if bytes.Compare(low, p.high) >= 0 {
		return nil
	}
	p.buffer, p.batch = p.buffer[:0], p.batch[:0]
	err := v.Scan(low, p.high, func(entry, facts []byte) (bool, error) {
		if len(p.batch) == entriesAtOnce {
			p.low = bytes.Clone(entry)
			return false, nil
		}
		start := len(p.buffer)
		p.buffer = append(append(p.buffer, kv.TableDID), entry[p.prefix:]...)
		keyEnd := len(p.buffer)
		p.buffer = append(p.buffer, facts...)
		p.batch = append(p.batch, posting{key: p.buffer[start:keyEnd:keyEnd], facts: p.buffer[keyEnd:]})
		return true, nil
	})
	p.pending = p.batch
	return err
}

// takeFirst returns the DID with the lowest key in the sorted lists, and removes it from each list that has it. The
// key is nil once all lists are exhausted.
func takeFirst(v kv.View, lists []*postings) (first posting, err error) {
	for _, p := range lists {
		if err := p.readAhead(v); err != nil {
			return posting{}, err
		}
		// Of equal keys the last wins, because the queue, which has no facts, is the first list.
		if len(p.pending) > 0 && (first.key == nil || bytes.Compare(p.pending[0].key, first.key) <= 0) {
			first = p.pending[0]
		}
	}
	for _, p := range lists {
		if len(p.pending) > 0 && bytes.Equal(p.pending[0].key, first.key) {
			p.pending = p.pending[1:]
		}
	}
	return first, nil
}

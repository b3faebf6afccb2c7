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

// Scan visits the DID records with keys in [low, high), in order. It uses the index to skip DIDs that have none of the
// metadata values in terms, but may visit such DIDs too. The index of each term's key must be complete (see Has).
func Scan(v kv.View, terms []Term, low, high []byte, visit func(key, value []byte) (bool, error)) error {
	fromQueue := &postings{}
	err := scanQueue(v, terms, func(ref kv.Ref) bool {
		if key := kv.AppendRef([]byte{kv.TableDID}, ref); bytes.Compare(low, key) <= 0 && bytes.Compare(key, high) < 0 {
			fromQueue.keys = append(fromQueue.keys, key)
		}
		return len(fromQueue.keys) <= maxFromQueue
	})
	if err != nil {
		return err
	}
	if len(fromQueue.keys) > maxFromQueue {
		return v.Scan(low, high, visit)
	}
	slices.SortFunc(fromQueue.keys, bytes.Compare)
	fromQueue.keys = slices.CompactFunc(fromQueue.keys, bytes.Equal)
	lists := []*postings{fromQueue}
	for _, t := range terms {
		lists = append(lists, newPostings(t, low, high))
	}
	var copied []byte
	for {
		key, err := takeFirst(v, lists)
		if err != nil || key == nil {
			return err
		}
		record, found, err := v.Get(key)
		if err != nil && !errors.Is(err, kv.ErrConfined) { // a refusal would tell a confined account that another scope has its GUID
			return err
		}
		if !found { // the index is updated asynchronously, so it may still list a deleted DID
			continue
		}
		copied = append(copied[:0], record...) // a Get by visit would invalidate the record
		if more, err := visit(key, copied); err != nil || !more {
			return err
		}
	}
}

// postings is an ascending list of the keys of DIDs that match a search. keys holds those already read, and [low, high)
// is the range of index entries still to read.
type postings struct {
	keys      [][]byte
	low, high []byte // low is nil once all entries have been read
	prefix    int    // number of bytes in an index key before the DID's reference
	// buffer and batch are the memory of keys, which each read-ahead reuses.
	buffer []byte
	batch  [][]byte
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
	if len(p.keys) > 0 || low == nil {
		return nil
	}
	p.low = nil
	if bytes.Compare(low, p.high) >= 0 {
		return nil
	}
	p.buffer, p.batch = p.buffer[:0], p.batch[:0]
	err := v.Scan(low, p.high, func(entry, _ []byte) (bool, error) {
		if len(p.batch) == entriesAtOnce {
			p.low = bytes.Clone(entry)
			return false, nil
		}
		start := len(p.buffer)
		p.buffer = append(append(p.buffer, kv.TableDID), entry[p.prefix:]...)
		p.batch = append(p.batch, slices.Clip(p.buffer[start:]))
		return true, nil
	})
	p.keys = p.batch
	return err
}

// takeFirst returns the lowest DID key in the sorted lists, and removes it from each list that has it. It returns
// nil once all lists are exhausted.
func takeFirst(v kv.View, lists []*postings) (first []byte, err error) {
	for _, p := range lists {
		if err := p.readAhead(v); err != nil {
			return nil, err
		}
		if len(p.keys) > 0 && (first == nil || bytes.Compare(p.keys[0], first) < 0) {
			first = p.keys[0]
		}
	}
	for _, p := range lists {
		if len(p.keys) > 0 && bytes.Equal(p.keys[0], first) {
			p.keys = p.keys[1:]
		}
	}
	return first, nil
}

package fsm

import (
	"bytes"
	"hash/maphash"

	"github.com/dapple-catalogue/dapple/catalogue/kv"

	"github.com/cockroachdb/pebble/v2"
)

const (
	// unflushedKeys is the capacity of a generation in keys, enough for several memtables.
	unflushedKeys = 1 << 20
	// keysPerWord makes the filters so large that few keys are found that were not written.
	keysPerWord = 4
)

// unflushed remembers which DIDs have been written since they were last known to be on disk. A look into memtables
// for a new name costs much, because the way there is in no processor cache (DESIGN.md). The keys are in two Bloom
// filters. When the newer is full the store is flushed; then the older is cleared and takes its place.
type unflushed struct {
	db           *pebble.DB
	seed         maphash.Seed
	newer, older []uint64
	room         int             // for more keys in newer
	added        []filterPlace   // that are not in newer yet
	flushed      <-chan struct{} // closed when what older holds is on disk; nil where it is
	disk         *pebble.Iterator
}

// addedTogether is the number of keys added to the filter at a time. Their places are in no processor cache,
// and the processor fetches many at once if nothing else comes between.
const addedTogether = 128

// filterPlace is a word of a filter and the bits there that stand for a key.
type filterPlace struct {
	word int
	bits uint64
}

// newUnflushed returns a filter for a store with empty memtables. keys is the capacity of one generation.
func newUnflushed(db *pebble.DB, keys int) *unflushed {
	words := keys / keysPerWord
	return &unflushed{
		db: db, seed: maphash.MakeSeed(), newer: make([]uint64, words), older: make([]uint64, words), room: keys,
		added: make([]filterPlace, 0, addedTogether),
	}
}

// place returns the word of a key, and four bits there.
func (u *unflushed) place(key []byte) filterPlace {
	h := maphash.Bytes(u.seed, key)
	return filterPlace{int((h >> 32) % uint64(len(u.newer))), 1<<(h&63) | 1<<(h>>6&63) | 1<<(h>>12&63) | 1<<(h>>18&63)}
}

// add takes note of a key that is about to be written or deleted. It counts from the next turn on.
func (u *unflushed) add(key []byte) {
	if !kv.IsDID(key) {
		return
	}
	if len(u.added) == addedTogether {
		u.enter()
	}
	u.added = append(u.added, u.place(key))
}

// enter puts the added keys into the filter.
func (u *unflushed) enter() {
	for _, p := range u.added {
		if u.newer[p.word]&p.bits != p.bits {
			u.newer[p.word] |= p.bits
			u.room--
		}
	}
	u.added = u.added[:0]
}

// holds reports whether a key may be in a memtable.
func (u *unflushed) holds(key []byte) bool {
	if !kv.IsDID(key) {
		return true
	}
	p := u.place(key)
	return u.newer[p.word]&p.bits == p.bits || u.older[p.word]&p.bits == p.bits
}

// get reads a key of which holds said no. The value is valid until the next get or done.
func (u *unflushed) get(key []byte) (value []byte, found bool, err error) {
	if u.disk == nil {
		if u.disk, err = u.db.NewIter(&pebble.IterOptions{OnlyReadGuaranteedDurable: true}); err != nil {
			return nil, false, err
		}
	}
	if !u.disk.SeekPrefixGE(key) || !bytes.Equal(u.disk.Key(), key) {
		return nil, false, u.disk.Error()
	}
	value, err = u.disk.ValueAndErr()
	return value, err == nil, err
}

// done lets go of what reads hold: what has been flushed since is not seen before.
func (u *unflushed) done() error {
	if u == nil || u.disk == nil {
		return nil
	}
	disk := u.disk
	u.disk = nil
	return disk.Close()
}

// turn forgets what is on disk by now and ends a generation that is full, unless the one before it is still
// being flushed.
func (u *unflushed) turn() (err error) {
	u.enter()
	select {
	case <-u.flushed:
		clear(u.older)
		u.flushed = nil
	default:
	}
	if u.room > 0 || u.flushed != nil {
		return nil
	}
	u.newer, u.older, u.room = u.older, u.newer, keysPerWord*len(u.newer)
	u.flushed, err = u.db.AsyncFlush()
	return err
}

package trash

import (
	"bytes"
	"iter"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// Wait says what a kept entry waits for. Its values are stored in records, so they must not change.
type Wait byte

const (
	// AwaitsCopy is for a file of which no other copy counts. Below feature level 20, it is the only value.
	AwaitsCopy Wait = iota
	// AwaitsMover is for a file whose other copy a mover is expected to verify soon.
	AwaitsMover
	// AwaitsVerify is for a file whose other copy needs dapple verify: it is on a tape, or no mover has read it in time.
	AwaitsVerify
	// AwaitsOther is for a file that no verification of another copy releases.
	AwaitsOther
)

// Waits returns what the entry waits for. It is AwaitsCopy unless the entry is kept.
func (e *Entry) Waits() Wait {
	if !e.IsKept() {
		return AwaitsCopy
	}
	return e.Awaits
}

// AwaitsVerification reports whether the entry is kept until another copy is verified.
func (e *Entry) AwaitsVerification() bool {
	return e.Waits() == AwaitsMover || e.Waits() == AwaitsVerify
}

// Kept returns the kept entries at an RSE whose pause or lease ends between two log times, both included. Those that
// await a verification come first. Due omits them all.
func Kept(v kv.View, element uint32, from, to int64) iter.Seq2[*Entry, error] {
	return func(yield func(*Entry, error) bool) {
		for _, awaiting := range [...]bool{true, false} {
			for e, err := range KeptOfKind(v, element, awaiting, from, to) {
				if !yield(e, err) {
					return
				}
			}
		}
	}
}

// KeptOfKind is Kept for only the entries that await a verification, or only the others.
func KeptOfKind(v kv.View, element uint32, awaiting bool, from, to int64) iter.Seq2[*Entry, error] {
	prefix := keptPrefix
	if awaiting {
		prefix = awaitingPrefix
	}
	return entriesInRange(v, kv.AppendNumber(prefix(element), uint64(from)), kv.AppendNumber(prefix(element), uint64(to+1)))
}

// AwaitingAfter returns the entries at an RSE that await a verification, and whose DueKey follows the key after.
func AwaitingAfter(v kv.View, element uint32, after []byte) iter.Seq2[*Entry, error] {
	low, high := awaitingPrefix(element), kv.PrefixEnd(awaitingPrefix(element))
	if bytes.Compare(after, low) >= 0 {
		low = append(bytes.Clone(after), 0)
	}

	if bytes.Compare(low, high) >= 0 {
		return func(func(*Entry, error) bool) {}
	}
	return entriesInRange(v, low, high)
}

// DueKey returns the entry's key in the index by due time, which is ordered by the id of the RSE first.
func (e *Entry) DueKey() []byte { return e.IndexKeys()[3] }

// Package idset combines indexes of records that have a number as their key, such as rules and trash entries.
package idset

import (
	"bytes"
	"iter"
	"math"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// Set is a set of record numbers, as a function that returns its smallest number that is at least from, or the constant
// end if there is none. A Set serves one scan of one view, so from never decreases between calls.
type Set func(v kv.View, from uint64) (uint64, error)

const (
	end         = math.MaxUint64
	numberBytes = 8
)

func numberOf(key, _ []byte) (uint64, error) {
	number, _, err := kv.ParseNumber(key[max(len(key)-numberBytes, 0):])
	return number, err
}

// Of returns the set of some numbers.
func Of(numbers []uint64) Set {
	sorted := append(slices.Sorted(slices.Values(numbers)), end)
	return func(_ kv.View, from uint64) (uint64, error) {
		i, _ := slices.BinarySearch(sorted, from)
		return sorted[i], nil
	}
}

// Ordered returns the set of the record numbers in an index whose keys begin with prefix and a number. Such keys
// sort by number, so the set reads them on demand.
func Ordered(prefix []byte) Set {
	next, known := uint64(0), false
	return func(v kv.View, from uint64) (uint64, error) {
		if known && from <= next {
			return next, nil
		}
		next, known = end, true
		err := v.Scan(kv.AppendNumber(bytes.Clone(prefix), from), kv.PrefixEnd(prefix), func(key, _ []byte) (_ bool, err error) {
			next, _, err = kv.ParseNumber(key[len(prefix):])
			return false, err
		})
		return next, err
	}
}

// Unordered returns the set of the record numbers at the end of all index keys that start with prefix. These keys
// need not sort by number, so the set reads all of them when it is first used.
func Unordered(prefix []byte) Set {
	var read Set
	return func(v kv.View, from uint64) (uint64, error) {
		if read == nil {
			numbers, err := kv.List(v, prefix, numberOf)
			if err != nil {
				return 0, err
			}
			read = Of(numbers)
		}
		return read(v, from)
	}
}

// Union returns the numbers that are in any of the sets.
func Union(sets ...Set) Set {
	return func(v kv.View, from uint64) (uint64, error) {
		least := uint64(end)
		for _, set := range sets {
			next, err := set(v, from)
			if err != nil {
				return 0, err
			}
			least = min(least, next)
		}
		return least, nil
	}
}

// Records iterates over the parsed records whose key is prefix followed by a number that is in all the sets.
// Without sets, it yields all records with that prefix. A pagination cursor is a record key, so it stays valid if
// the sets change between pages.
func Records[T any](v kv.View, prefix []byte, sets []Set, parse func(key, value []byte) (T, error)) iter.Seq2[T, error] {
	if len(sets) == 0 {
		return kv.Records(v, prefix, kv.PrefixEnd(prefix), parse)
	}
	source := func(v kv.View, low, _ []byte, visit func(key, value []byte) (bool, error)) error {
		start := make([]byte, numberBytes)
		copy(start, low[len(prefix):])
		for number, _ := numberOf(start, nil); ; number++ {
			var err error
			if number, err = nextInAll(v, sets, number); err != nil || number == end {
				return err
			}
			key := kv.AppendNumber(bytes.Clone(prefix), number)
			if bytes.Compare(key, low) < 0 { // the previous page has already returned this key
				continue
			}
			if more, err := kv.VisitRecord(v, key, visit); err != nil || !more {
				return err
			}
		}
	}
	return kv.Rows(func(yield func(T) bool) error {
		return kv.ScanFrom(v, source, prefix, kv.PrefixEnd(prefix), func(key, value []byte) (bool, error) {
			row, err := parse(key, value)
			return err == nil && yield(row), err
		})
	})
}

// nextInAll returns the smallest number that is at least from and is in all sets, or the sentinel value end if
// there is none. Each set skips ahead to the number that the previous set returned, so the smallest set bounds the
// work.
func nextInAll(v kv.View, sets []Set, from uint64) (uint64, error) {
	for i, agreed := 0, 0; agreed < len(sets) && from != end; i, agreed = i+1, agreed+1 {
		next, err := sets[i%len(sets)](v, from)
		if err != nil {
			return 0, err
		}
		if next != from {
			from, agreed = next, 0
		}
	}
	return from, nil
}

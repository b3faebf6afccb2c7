package kv

import (
	"bytes"
	"maps"
	"slices"
)

// MemStore is a Writer over a map, for tests and as a model of the real store. It is not safe for concurrent use.
type MemStore struct {
	values map[string][]byte
	// sorted holds the keys, in order, as of the last Scan. added holds the keys that were put since then, and
	// deleted is set if any key was deleted since then. The next Scan uses both to update sorted.
	sorted, added []string
	deleted       bool
	// Writes counts the calls of Put and Delete.
	Writes int
}

// NewMemStore returns an empty store.
func NewMemStore() *MemStore { return &MemStore{values: map[string][]byte{}} }

// Clone returns an independent copy of the store.
func (s *MemStore) Clone() *MemStore {
	return &MemStore{
		values: maps.Clone(s.values), sorted: s.sorted, added: slices.Clone(s.added), deleted: s.deleted, Writes: s.Writes,
	}
}

// Get implements View.
func (s *MemStore) Get(key []byte) ([]byte, bool, error) {
	v, ok := s.values[string(key)]
	return v, ok, nil
}

// Put implements Writer.
func (s *MemStore) Put(key, value []byte) {
	s.Writes++
	if _, found := s.values[string(key)]; !found {
		s.added = append(s.added, string(key))
	}
	s.values[string(key)] = bytes.Clone(value)
}

// Delete implements Writer.
func (s *MemStore) Delete(key []byte) {
	s.Writes++
	if _, found := s.values[string(key)]; found {
		delete(s.values, string(key))
		s.deleted = true
	}
}

// Scan implements View. It visits the keys that existed when it began and still exist.
func (s *MemStore) Scan(low, high []byte, visit func(key, value []byte) (bool, error)) error {
	for _, key := range s.sortedKeys(string(low), string(high)) {
		value, ok := s.values[key]
		if !ok {
			continue
		}
		if more, err := visit([]byte(key), value); err != nil || !more {
			return err
		}
	}
	return nil
}

func (s *MemStore) sortedKeys(low, high string) []string {
	if len(s.added) > 0 || s.deleted {
		slices.Sort(s.added)
		s.sorted = slices.DeleteFunc(mergeSorted(s.sorted, s.added), func(key string) bool {
			_, found := s.values[key]
			return !found
		})
		s.added, s.deleted = nil, false
	}
	from, _ := slices.BinarySearch(s.sorted, low)
	to := len(s.sorted)
	if high != "" {
		to, _ = slices.BinarySearch(s.sorted, high)
	}
	return s.sorted[from:max(from, to)]
}

// mergeSorted returns the texts of two ordered slices in order, each once.
func mergeSorted(a, b []string) []string {
	all := make([]string, 0, len(a)+len(b))
	for len(a) > 0 && len(b) > 0 {
		if a[0] < b[0] {
			all, a = append(all, a[0]), a[1:]
		} else {
			all, b = append(all, b[0]), b[1:]
		}
	}
	return slices.Compact(append(append(all, a...), b...))
}

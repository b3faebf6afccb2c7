package migration

import (
	"maps"
	"sync"
)

// syncMap is a map that is safe for concurrent use. The zero value is empty.
type syncMap[K comparable, V any] struct {
	mu  sync.Mutex
	all map[K]V
}

func (s *syncMap[K, V]) put(key K, value V) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.all == nil {
		s.all = map[K]V{}
	}
	s.all[key] = value
}

// add adds a key with the zero value. An existing key keeps its value.
func (s *syncMap[K, V]) add(key K) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.all == nil {
		s.all = map[K]V{}
	}
	value := s.all[key]
	s.all[key] = value
}

func (s *syncMap[K, V]) get(key K) (value V, found bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	value, found = s.all[key]
	return value, found
}

func (s *syncMap[K, V]) has(key K) bool {
	_, found := s.get(key)
	return found
}

func (s *syncMap[K, V]) snapshot() map[K]V {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.all)
}

package did

import (
	"maps"
	"slices"

	"github.com/dapple-catalogue/dapple/command"
)

// MaxMetadataBytes is the maximum size of the metadata of one DID since feature level 8, because a change to one
// key writes all of it.
const MaxMetadataBytes = 64 << 10

// MetadataEdits collects changes to the metadata of a DID. If a key is changed twice, the later change wins.
// The cost of changing one key does not depend on the number of earlier changes.
type MetadataEdits struct {
	Sorted []MetadataEntry   // the first batch of changes, in ascending order of key
	later  map[string]string // changes after the first batch, by key; they override those in Sorted
}

// Lay records metadata changes, which override earlier changes to the same keys. The argument must be in ascending
// order of key.
func (m *MetadataEdits) Lay(changes []MetadataEntry) {
	if len(m.Sorted) == 0 && m.later == nil {
		m.Sorted = changes
		return
	}
	if m.later == nil {
		m.later = map[string]string{}
	}
	for _, e := range changes {
		m.later[e.Key] = e.Value
	}
}

// Get returns the new value of a key, "" if it is removed, or false if it is not changed.
func (m *MetadataEdits) Get(key string) (string, bool) {
	if value, found := m.later[key]; found {
		return value, true
	}
	return FindMetadata(m.Sorted, key)
}

// Entries returns all changes in ascending order of key.
func (m *MetadataEdits) Entries() []MetadataEntry {
	if len(m.later) == 0 {
		return m.Sorted
	}
	later := make([]MetadataEntry, 0, len(m.later))
	for _, key := range slices.Sorted(maps.Keys(m.later)) {
		later = append(later, MetadataEntry{key, m.later[key]})
	}
	return LayMetadata(m.Sorted, later)
}

// MetadataBytes returns the size of all keys and values in bytes.
func MetadataBytes(entries []MetadataEntry) (size int) {
	for _, e := range entries {
		size += len(e.Key) + len(e.Value)
	}
	return size
}

const (
	// FreeMetadata is the number of bytes of a DID's metadata that a command may read for free. Further bytes
	// count against the limit on the work that one command may do.
	FreeMetadata = 4 << 10
	// MetadataPerRecord converts the size of large metadata to work. A command may read only a limited number of
	// records, and each MetadataPerRecord bytes of a DID's metadata beyond a free allowance count as one record.
	MetadataPerRecord = 1 << 10
)

// CheckMetadataBytes returns CodeTooManyItems if size exceeds MaxMetadataBytes.
func CheckMetadataBytes(name string, size int) error {
	if size <= MaxMetadataBytes {
		return nil
	}
	return command.Errorf(command.CodeTooManyItems, "metadata of '%s' would have %d bytes, and a DID may have %d", name, size, MaxMetadataBytes)
}

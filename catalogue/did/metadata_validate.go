package did

import (
	"maps"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/catalogue/unicode15"
	"github.com/dapple-catalogue/dapple/command"
)

// ValidateMetadata checks the metadata that a client sets on a DID of a type and returns the entries to
// store, in ascending order of key. An entry with an empty value removes its key.
func ValidateMetadata(v kv.View, at kv.Stamp, t command.DIDType, values map[string]string) ([]MetadataEntry, error) {
	return new(MetadataValidator).Validate(v, at, t, values)
}

// MetadataValidator validates the metadata of a command's DIDs. These usually have the same keys, which it sorts only once.
// The zero value is ready to use.
type MetadataValidator struct {
	keys []string // of the previous DID, in ascending order
}

// Validate has the results of ValidateMetadata.
func (m *MetadataValidator) Validate(v kv.View, at kv.Stamp, t command.DIDType, values map[string]string) ([]MetadataEntry, error) {
	entries := m.appendEntries(make([]MetadataEntry, 0, len(values)), values)
	if len(entries) < len(values) {
		m.keys = slices.AppendSeq(m.keys[:0], maps.Keys(values))
		slices.Sort(m.keys)
		entries = m.appendEntries(entries[:0], values)
	}
	renamed := false
	for i := range entries {
		if err := checkMetadata(v, at, t, &entries[i]); err != nil {
			return nil, err
		}
		renamed = renamed || entries[i].Key == MetaExpiredAt // it was the key lifetime
	}
	if renamed {
		slices.SortFunc(entries, func(a, b MetadataEntry) int { return strings.Compare(a.Key, b.Key) })
	}
	return entries, nil
}

// appendEntries appends the values of m.keys, up to the first key that values lacks.
func (m *MetadataValidator) appendEntries(entries []MetadataEntry, values map[string]string) []MetadataEntry {
	for _, key := range m.keys {
		value, found := values[key]
		if !found {
			break
		}
		entries = append(entries, MetadataEntry{key, value})
	}
	return entries
}

// checkMetadata checks one entry and converts it to the stored form.
func checkMetadata(v kv.View, at kv.Stamp, t command.DIDType, e *MetadataEntry) error {
	if e.Key == "" || len(e.Key) > names.MaxMetadataKey {
		return command.Errorf(command.CodeInvalidMetadata, "metadata key %s is empty or longer than %d bytes", unicode15.Quote(e.Key, 40), names.MaxMetadataKey)
	}
	if strings.Contains(e.Key, ".") {
		return command.Errorf(command.CodeInvalidMetadata, "Restricted character \".\" found in metadata key '%s'", e.Key)
	}
	if e.Value != "" && !definedKeys()[e.Key] {
		return nil
	}
	if imported, err := convertOwnTime(v, at, t, e); err != nil || imported {
		return err
	}
	if IsReserved(e.Key) {
		return command.Errorf(command.CodeAccessDenied, "the metadata key '%s' cannot be set", e.Key)
	}
	f, fixed := FindMetadataField(e.Key)
	if !fixed {
		if e.Value == "" {
			return command.Errorf(command.CodeInvalidMetadata, "metadata key '%s' has no value", e.Key)
		}
		return nil
	}
	if f.filesOnly && t != command.TypeFile {
		return command.Errorf(command.CodeUnsupportedOperation, "%s can be set on files only", e.Key)
	}
	return f.convertValue(v, at, e)
}

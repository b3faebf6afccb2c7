package did

import (
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/catalogue/unicode15"
	"github.com/dapple-catalogue/dapple/command"
)

// ValidateMetadata checks the metadata that a client sets on a DID of a type and returns the entries to
// store, in ascending order of key. An entry with an empty value removes its key.
func ValidateMetadata(v kv.View, at kv.Stamp, t command.DIDType, values command.Metadata) ([]MetadataEntry, error) {
	var m MetadataValidator
	entries, err := m.parse(values)
	if err != nil {
		return nil, err
	}
	return m.convert(v, at, t, entries)
}

// MetadataValidator validates the metadata of the new files of one command. These usually have the same keys, so it does
// not check a key of the user again if an earlier file had it at the same position. The zero value is ready to use.
type MetadataValidator struct {
	// Space is memory that the results use up, before the validator allocates any.
	Space []MetadataEntry

	// ownKeys has, by position, valid keys that the API does not define. It has "" at other positions.
	ownKeys []string
	// unchecked has the positions of the current entries that need the checks.
	unchecked []int
}

// Validate equals Schema.CheckMetadata followed by ValidateMetadata for a file. All calls must pass the same schema.
func (m *MetadataValidator) Validate(v kv.View, at kv.Stamp, schema *names.Schema, values command.Metadata) ([]MetadataEntry, error) {
	entries, err := m.parse(values)
	if err != nil {
		return nil, err
	}

	for _, i := range m.unchecked {
		if err := schema.CheckMetadataKey(entries[i].Key); err != nil {
			return nil, err
		}
	}
	return m.convert(v, at, command.TypeFile, entries)
}

// parse decodes a record, and finds its unchecked entries.
func (m *MetadataValidator) parse(values command.Metadata) ([]MetadataEntry, error) {
	m.unchecked = m.unchecked[:0]
	if len(values) == 0 {
		return nil, nil
	}

	entries, err := parseMetadataInto(slices.Clip(m.Space), values)
	if err != nil {
		return nil, command.Errorf(command.CodeInvalidValue, "the metadata is malformed")
	}
	m.Space = m.Space[min(len(entries), len(m.Space)):]

	if missing := len(entries) - len(m.ownKeys); missing > 0 {
		m.ownKeys = append(m.ownKeys, make([]string, missing)...)
	}
	for i, e := range entries {
		if e.Key != m.ownKeys[i] || e.Key == "" || e.Value == "" {
			m.unchecked = append(m.unchecked, i)
		}
	}
	return entries, nil
}

// convert checks the unchecked entries, and converts them to the stored form.
func (m *MetadataValidator) convert(v kv.View, at kv.Stamp, t command.DIDType, entries []MetadataEntry) ([]MetadataEntry, error) {
	renamed := false
	for _, i := range m.unchecked {
		e := &entries[i]
		if err := checkMetadataKey(e.Key); err != nil {
			return nil, err
		}
		if e.Value != "" && !definedKeys()[e.Key] {
			m.ownKeys[i] = e.Key
			continue
		}

		if err := convertEntry(v, at, t, e); err != nil {
			return nil, err
		}
		renamed = renamed || e.Key == MetaExpiredAt // it was the key lifetime
	}

	if renamed {
		slices.SortFunc(entries, func(a, b MetadataEntry) int { return strings.Compare(a.Key, b.Key) })
	}
	return slices.Clip(entries), nil // several DIDs may share the entries
}

func checkMetadataKey(key string) error {
	if key == "" || len(key) > names.MaxMetadataKey {
		return command.Errorf(command.CodeInvalidMetadata, "metadata key %s is empty or longer than %d bytes", unicode15.Quote(key, 40), names.MaxMetadataKey)
	}
	if strings.Contains(key, ".") {
		return command.Errorf(command.CodeInvalidMetadata, "Restricted character \".\" found in metadata key '%s'", key)
	}
	return nil
}

// convertEntry checks an entry that has a key of the API or no value, and converts it to the stored form.
func convertEntry(v kv.View, at kv.Stamp, t command.DIDType, e *MetadataEntry) error {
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

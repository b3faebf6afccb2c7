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
	if len(values) == 0 {
		return nil, nil
	}
	entries, err := ParseMetadata(values)
	if err != nil {
		return nil, command.Errorf(command.CodeInvalidValue, "the metadata is malformed")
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
	return slices.Clip(entries), nil // several DIDs may share the entries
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

package did

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/metaindex"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/command"
)

// maxIndexedKeys is the maximum number of indexed metadata keys. It bounds the index entries that a command writes per DID.
const maxIndexedKeys = 8

// CheckIndexedKeys refuses an invalid value of the setting that lists the metadata keys with an index.
func CheckIndexedKeys(_, value string) error {
	refuse := func(format string, args ...any) error {
		return command.Errorf(command.CodeInvalidValue, "setting '%s': %s", metaindex.Setting, fmt.Sprintf(format, args...))
	}
	keys := metaindex.SplitKeys(value)
	if len(keys) > maxIndexedKeys {
		return refuse("at most %d keys can have an index, not %d", maxIndexedKeys, len(keys))
	}
	for i, key := range keys {
		field, fixed := FindMetadataField(key)
		switch {
		case key == "" || len(key) > names.MaxMetadataKey || strings.Contains(key, "."):
			return refuse("'%.64s' is not a metadata key: list keys of 1 to %d bytes without dots, separated by commas", key, names.MaxMetadataKey)
		case key == metaindex.GUID:
			return refuse("guid always has an index, so leave it out")
		case IsReserved(key) || key == MetaEvents || fixed && field.Kind != MetaText && field.Kind != MetaInteger:
			return refuse("'%s' cannot have an index: only your own keys can, and Rucio's keys for texts and numbers that clients set", key)
		case slices.Contains(keys[:i], key):
			return refuse("'%s' is listed twice", key)
		}
	}
	return nil
}

// updateMetadataIndex updates a DID's entries in the index for metadata searches, when its metadata changes.
func updateMetadataIndex(tx kv.Writer, ref kv.Ref, d *DID, old, delta []MetadataEntry, batch *metaindex.Batch) error {
	keys, err := batch.Keys(tx)
	for _, key := range keys {
		value, changed := FindMetadata(delta, key)
		before, _ := FindMetadata(old, key)
		if !changed || value == before {
			continue
		}
		if before != "" {
			tx.Delete(storedTerm(key, before, d.Type).Entry(ref))
		}
		if value == "" {
			continue
		}
		term, err := entryTerm(tx, key, value, d.Type, d.Bytes)
		if err != nil {
			return err
		}
		batch.Add(tx, term, ref)
	}
	return err
}

// IndexNewSize rewrites a file's entries in the index for metadata searches, which hold its size since feature level
// 20. d is the file's record with the new size.
func IndexNewSize(tx kv.Writer, ref kv.Ref, d *DID) error {
	level20, err := kv.Reached(tx, kv.Level20)
	if err != nil {
		return err
	}
	if !level20 || !d.HasMetadata {
		return nil
	}

	keys, err := metaindex.Keys(tx)
	if err != nil {
		return err
	}
	if keys = metaindex.WithoutGUID(keys); len(keys) == 0 {
		return nil
	}

	meta, err := LoadMetadata(tx, ref, d)
	if err != nil {
		return err
	}
	for _, key := range keys {
		value, found := FindMetadata(meta, key)
		if !found {
			continue
		}
		term, err := entryTerm(tx, key, value, d.Type, d.Bytes)
		if err != nil {
			return err
		}
		term.Put(tx, ref)
	}
	return chargeKeys(tx, len(meta))
}

// SearchTerm returns the lookup key in the metadata index for a value in a search: a text without quotes, a number or a
// boolean.
func SearchTerm(key, text string, t command.DIDType) metaindex.Term {
	if key == metaindex.GUID {
		return metaindex.NewTerm(key, text, true)
	}
	return metaindex.NewTerm(key, normalizeValue(text), t == command.TypeFile)
}

// storedTerm returns the lookup key in the metadata index for a stored JSON value.
func storedTerm(key, value string, t command.DIDType) metaindex.Term {
	if strings.HasPrefix(value, `"`) {
		value, _ = TextOf(value)
	}
	return SearchTerm(key, value, t)
}

// entryTerm is storedTerm with the facts that the entry of a DID with this type and size holds.
func entryTerm(v kv.View, key, value string, t command.DIDType, size uint64) (metaindex.Term, error) {
	return storedTerm(key, value, t).WithFacts(v, metaindex.Facts{Bytes: size, Value: value})
}

// TermsOf decodes a DID's metadata record, and returns one metadata-index lookup key for each of the given keys
// that has a value.
func TermsOf(v kv.View, ref kv.Ref, record []byte, keys []string) (terms []metaindex.Term, err error) {
	meta, err := ParseMetadata(record)
	if err != nil {
		return nil, kv.RecordError(err, "metadata", ref.Name)
	}
	t, size, typed := command.TypeFile, uint64(0), false
	for _, key := range keys {
		value, found := FindMetadata(meta, key)
		if !found {
			continue
		}
		if !typed && key != metaindex.GUID {
			if t, size, err = loadTypeAndSize(v, ref); err != nil {
				return nil, err
			}
			typed = true
		}
		term, err := entryTerm(v, key, value, t, size)
		if err != nil {
			return nil, err
		}
		terms = append(terms, term)
	}
	return terms, nil
}

// loadTypeAndSize returns the type of a DID and, if it is a file, its size.
func loadTypeAndSize(v kv.View, ref kv.Ref) (command.DIDType, uint64, error) {
	record, _, err := v.Get(Key(ref))
	if err != nil {
		return 0, 0, err
	}
	if t := TypeOf(record); t != command.TypeFile {
		return t, 0, nil
	}

	var file FileSummary
	err = file.Parse(record)
	return command.TypeFile, file.Bytes, kv.RecordError(err, "DID", ref.Name)
}

// normalizeValue maps all values that a search treats as equal, such as 5 and 5.0, to the same text. The stored
// entries of the metadata index depend on the result, so it must never change.
func normalizeValue(text string) string {
	if n, ok := ParseDecimal(text); ok {
		return strconv.Itoa(n.sign()) + n.digits + "e" + strconv.FormatInt(n.point, 10)
	}
	if len(text) >= len(time.DateOnly) && (text[4] == '-' || text[3] == ',') { // parsing is slow, so try it only on texts that look like a date
		if micros, ok := ParseSearchTime(text); ok {
			return strconv.FormatInt(micros, 10)
		}
	}
	for _, boolean := range [...]string{"true", "false"} {
		if strings.EqualFold(text, boolean) {
			return boolean
		}
	}
	return text
}

// ParseSearchTime reads a time in any form that clients write, in UTC if it names no zone.
func ParseSearchTime(text string) (micros int64, ok bool) {
	for _, layout := range [...]string{time.RFC3339Nano, "2006-01-02 15:04:05.999999999Z07:00"} {
		if t, err := time.Parse(layout, text); err == nil {
			return t.UnixMicro(), true
		}
	}
	return ParseTime(text)
}

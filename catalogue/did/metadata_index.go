package did

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/command"
)

// Since kv.Level10, an index finds DIDs by their GUID, and by the values of the keys in SettingIndexedKeys. It holds
// digests of values, so a reader must check each DID that it finds there. See "The metadata index" in fsm/DESIGN.md.

const (
	// SettingIndexedKeys is the cluster setting that lists the metadata keys with an index, separated by commas.
	SettingIndexedKeys = "indexed-metadata"
	// maxIndexedKeys bounds the entries that one DID adds to a command.
	maxIndexedKeys = 8

	metaGUID = "guid"
)

// CheckIndexedKeys refuses an invalid value of SettingIndexedKeys.
func CheckIndexedKeys(_, value string) error {
	refuse := func(format string, args ...any) error {
		return command.Errorf(command.CodeInvalidValue, "setting '%s': %s", SettingIndexedKeys, fmt.Sprintf(format, args...))
	}
	keys := splitKeys(value)
	if len(keys) > maxIndexedKeys {
		return refuse("at most %d keys can have an index, not %d", maxIndexedKeys, len(keys))
	}
	for i, key := range keys {
		field, fixed := FindMetadataField(key)
		switch {
		case key == "" || len(key) > names.MaxMetadataKey || strings.Contains(key, "."):
			return refuse("'%.64s' is not a metadata key: list keys of 1 to %d bytes without dots, separated by commas", key, names.MaxMetadataKey)
		case key == metaGUID:
			return refuse("guid always has an index, so leave it out")
		case IsReserved(key) || key == MetaEvents || fixed && field.Kind != MetaText && field.Kind != MetaInteger:
			return refuse("'%s' cannot have an index: only your own keys can, and Rucio's keys for texts and numbers that clients set", key)
		case slices.Contains(keys[:i], key):
			return refuse("'%s' is listed twice", key)
		}
	}
	return nil
}

func splitKeys(setting string) (keys []string) {
	if setting == "" {
		return nil
	}
	for key := range strings.SplitSeq(setting, ",") {
		keys = append(keys, strings.TrimSpace(key))
	}
	return keys
}

// IndexedKeys returns the keys whose entries commands keep up to date.
func IndexedKeys(v kv.View) ([]string, error) {
	if reached, err := kv.Reached(v, kv.Level10); err != nil || !reached {
		return nil, err
	}
	setting, err := kv.GetSetting(v, SettingIndexedKeys)
	return append([]string{metaGUID}, splitKeys(setting)...), err
}

// termSize is the length of a digest. Among a billion entries, one lookup in 280,000 finds one of another value.
const termSize = 6

// Term stands for a value of a key, either of files or of collections. Files inherit values from their datasets, and a
// search for the datasets must not read them.
type Term struct {
	key    string
	digest [termSize]byte
	files  bool
}

// NewTerm returns the term of a value as a search writes it: a text without quotes, a number or a boolean.
func NewTerm(key, text string, files bool) Term {
	t := Term{key: key, files: files || key == metaGUID}
	if key != metaGUID {
		text = plainValue(text)
	}
	var room [96]byte
	sum := sha256.Sum256(append(append(kv.AppendBool(room[:0], t.files), key...), text...))
	t.digest = [termSize]byte(sum[:])
	return t
}

// storedTerm returns the term of a stored value.
func storedTerm(key, value string, files bool) Term {
	if strings.HasPrefix(value, `"`) {
		value, _ = TextOf(value)
	}
	return NewTerm(key, value, files)
}

// plainValue returns the same text for all values that a search takes as equal, such as 5 and 5.0. The stored entries
// depend on it, so it must not change.
func plainValue(text string) string {
	if n, ok := ParseDecimal(text); ok {
		return strconv.Itoa(n.sign()) + n.digits + "e" + strconv.FormatInt(n.point, 10)
	}
	if len(text) >= len(time.DateOnly) && (text[4] == '-' || text[3] == ',') { // parsing is slow, and most texts are no times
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

// prefix returns what the keys of the term's entries start with.
func (t Term) prefix() []byte {
	return append(kv.TextKey0(kv.TableMetadataIndex, t.key), t.digest[:]...)
}

func (t Term) entry(ref kv.Ref) []byte { return kv.AppendRef(t.prefix(), ref) }

// parseIndexEntry decodes a key of kv.TableMetadataIndex.
func parseIndexEntry(entry []byte) (key string, ref kv.Ref, err error) {
	key, rest, err := kv.ParseText0(entry[1:])
	if err != nil || len(rest) < termSize {
		return "", ref, kv.ErrKey
	}
	ref, err = kv.ParseRef(rest[termSize:])
	return key, ref, err
}

// reindex updates the entries of a DID whose metadata changes. It leaves new entries to batch, unless that is nil.
func reindex(tx kv.Writer, ref kv.Ref, d *DID, old, delta []MetadataEntry, batch *IndexBatch) error {
	keys, err := batch.indexedKeys(tx)
	for _, key := range keys {
		value, changed := FindMetadata(delta, key)
		before, _ := FindMetadata(old, key)
		if !changed || value == before {
			continue
		}
		file := d.Type == command.TypeFile
		if before != "" {
			tx.Delete(storedTerm(key, before, file).entry(ref))
		}
		switch {
		case value == "":
		case batch != nil && file:
			batch.entries = append(batch.entries, queued{storedTerm(key, value, file), ref})
		default:
			tx.Put(storedTerm(key, value, file).entry(ref), nil)
		}
	}
	return err
}

// DeleteMetadata deletes the metadata record of a DID that is removed, and its entries in the index.
func DeleteMetadata(tx kv.Writer, ref kv.Ref, d *DID) error {
	keys, err := IndexedKeys(tx)
	var meta []MetadataEntry
	if len(keys) > 0 && err == nil {
		meta, err = LoadMetadata(tx, ref, d)
	}
	if err != nil {
		return err
	}
	for _, key := range keys {
		if value, found := FindMetadata(meta, key); found {
			tx.Delete(storedTerm(key, value, d.Type == command.TypeFile).entry(ref))
		}
	}
	tx.Delete(MetadataKey(ref))
	return nil
}

// termOf returns the term that a DID with this metadata has for a key, or false.
func termOf(v kv.View, ref kv.Ref, meta []MetadataEntry, key string) (Term, bool, error) {
	value, found := FindMetadata(meta, key)
	if !found {
		return Term{}, false, nil
	}
	if key == metaGUID {
		return storedTerm(key, value, true), true, nil
	}
	record, found, err := v.Get(Key(ref))
	if err != nil || !found {
		return Term{}, false, err
	}
	return storedTerm(key, value, TypeOf(record) == command.TypeFile), true, nil
}

// findMetadataRecord returns the metadata of a DID that may not exist, and the size of its record.
func findMetadataRecord(v kv.View, ref kv.Ref) (meta []MetadataEntry, size int, err error) {
	record, found, err := v.Get(MetadataKey(ref))
	if err != nil || !found {
		return nil, 0, err
	}
	meta, err = ParseMetadata(record)
	return meta, len(record), kv.RecordError(err, "metadata", ref.Name)
}

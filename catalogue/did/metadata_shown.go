package did

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/internal/metaindex"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// shownMetadata are the keys that the API shows of every DID, apart from its account, scope and name, in
// ascending order.
var shownMetadata = [...]ShownField{
	{"access_cnt", MetaInteger, false},
	{MetaAccessedAt, MetaTime, false},
	{"adler32", MetaText, true},
	{"availability", MetaText, true},
	{"bytes", MetaInteger, true},
	{"campaign", MetaText, false},
	{MetaClosed, MetaTime, true},
	{"complete", MetaBoolean, true},
	{"constituent", MetaBoolean, true},
	{MetaCreated, MetaTime, true},
	{"datatype", MetaText, false},
	{"deleted_at", MetaTime, true},
	{"did_type", MetaText, true},
	{"eol_at", MetaTime, false},
	{MetaEvents, MetaInteger, false},
	{MetaExpiredAt, MetaTime, false},
	{"guid", MetaText, false},
	{"hidden", MetaBoolean, false},
	{"is_archive", MetaBoolean, true},
	{MetaIsNew, MetaBoolean, false},
	{"is_open", MetaBoolean, true},
	{"length", MetaInteger, true},
	{"lumiblocknr", MetaInteger, false},
	{"md5", MetaText, true},
	{"monotonic", MetaBoolean, true},
	{"obsolete", MetaBoolean, true},
	{"panda_id", MetaInteger, false},
	{"phys_group", MetaText, false},
	{"prod_step", MetaText, false},
	{"project", MetaText, false},
	{"provenance", MetaText, false},
	{"purge_replicas", MetaBoolean, false},
	{"run_number", MetaInteger, false},
	{"stream_name", MetaText, false},
	{"suppressed", MetaBoolean, true},
	{"task_id", MetaInteger, false},
	{"transient", MetaBoolean, false},
	{MetaUpdated, MetaTime, true},
	{"version", MetaText, false},
}

// ShownField is a key that the API shows of every DID, with the kind of its values: MetaText, MetaInteger,
// MetaBoolean or MetaTime.
type ShownField struct {
	Key  string
	Kind metadataKind
	// Recorded is set if the value is stored in the DID's record rather than in its metadata.
	Recorded bool
}

// ShownFields returns the metadata keys that the API shows for every DID, sorted by key. The caller must
// not modify the slice.
func ShownFields() []ShownField { return shownMetadata[:] }

// FindShown returns the field with a key, or false if the API does not show such a key of every DID.
func FindShown(key string) (ShownField, bool) {
	i, found := slices.BinarySearchFunc(shownMetadata[:], key, func(f ShownField, key string) int { return strings.Compare(f.Key, key) })
	if !found {
		return ShownField{}, false
	}
	return shownMetadata[i], true
}

// Value returns the field's value for a DID as text, or false if it has none. Times are in microseconds.
// meta may be nil if the field is Recorded.
func (f ShownField) Value(d *DID, meta []MetadataEntry) (text string, has bool) {
	if f.Recorded {
		return recordedValue(d, f.Key)
	}
	stored, found := FindMetadata(meta, f.Key)
	switch f.Key {
	case MetaAccessedAt:
		set, _ := strconv.ParseInt(stored, 10, 64) // 0 if there is none
		last := max(set, d.LastAccess())
		return strconv.FormatInt(last, 10), found || last != 0
	case MetaEvents:
		if _, counted := d.KnownLength(); d.Type != command.TypeFile {
			if !found {
				stored = "0"
			}
			return stored, counted
		}
	case "hidden", "transient":
		if !found {
			return "false", true
		}
	case MetaIsNew, "purge_replicas":
		if !found {
			return "true", true
		}
	}
	if f.Kind == MetaText && found {
		stored, found = TextOf(stored)
	}
	return stored, found
}

// recordedValue returns the value of a key that is stored in the DID's record instead of in its metadata.
func recordedValue(d *DID, key string) (text string, has bool) {
	switch key {
	case "availability":
		return d.Availability(), true
	case "did_type":
		return d.Type.String(), true
	case "is_open":
		return strconv.FormatBool(d.Open), d.Type != command.TypeFile
	case "monotonic":
		return strconv.FormatBool(d.Monotonic), true
	case "obsolete", "suppressed":
		return "false", true
	case "adler32":
		return d.Adler32, d.Adler32 != ""
	case "md5":
		return d.MD5, d.MD5 != ""
	case MetaCreated:
		return strconv.FormatInt(d.Created, 10), true
	case MetaUpdated:
		return strconv.FormatInt(d.Updated, 10), true
	case MetaClosed:
		return strconv.FormatInt(d.ClosedAt, 10), d.ClosedAt != 0
	case "is_archive":
		return "true", d.Archive
	case "constituent":
		return "true", d.Constituent
	case "bytes":
		n, has := d.KnownSize()
		return strconv.FormatUint(n, 10), has
	case "length":
		n, has := d.KnownLength()
		return strconv.FormatUint(n, 10), has
	default: // complete and deleted_at
		return "", false
	}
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

// TermsOf decodes the metadata record of a DID, and returns the lookup keys in the metadata index for its values of keys.
func TermsOf(v kv.View, ref kv.Ref, record []byte, keys []string) (terms []metaindex.Term, err error) {
	meta, err := ParseMetadata(record)
	if err != nil {
		return nil, kv.RecordError(err, "metadata", ref.Name)
	}
	t, typed := command.TypeFile, false
	for _, key := range keys {
		value, found := FindMetadata(meta, key)
		if !found {
			continue
		}
		if !typed && key != metaindex.GUID {
			own, _, err := v.Get(Key(ref))
			if err != nil {
				return nil, err
			}
			t, typed = TypeOf(own), true
		}
		terms = append(terms, storedTerm(key, value, t))
	}
	return terms, nil
}

// normalizeValue returns the same text for all values that a search takes as equal, such as 5 and 5.0. The stored entries
// depend on it, so it must not change.
func normalizeValue(text string) string {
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

package did

import (
	"encoding/json"
	"math"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
	"unicode/utf8"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// reservedMetadata are the metadata keys that clients cannot set, because they name the DID's own properties, such
// as its scope and size. They are in ascending order.
var reservedMetadata = [...]string{
	"account", "adler32", "availability", "bytes", "complete", "created_at", "deleted_at", "did_type", "expired_at", "is_open",
	"length", "md5", "monotonic", "name", "obsolete", "rule_evaluation_action", "rule_evaluation_required", "scope",
	"suppressed", "updated_at",
}

// IsReserved reports whether a key describes the DID itself, so that clients cannot set it.
func IsReserved(key string) bool {
	_, reserved := slices.BinarySearch(reservedMetadata[:], key)
	return reserved
}

// Inherited returns the metadata entries that a recursive metadata update also applies to the children of a
// collection.
func Inherited(entries []MetadataEntry) []MetadataEntry {
	return slices.DeleteFunc(slices.Clone(entries), func(e MetadataEntry) bool {
		switch e.Key {
		case "eol_at", MetaClosed, MetaEvents, "guid", MetaExpiredAt:
			return true
		}
		return !IsFixedMetadata(e.Key)
	})
}

type metadataKind byte

// The value types of the metadata keys that the API defines.
const (
	MetaText metadataKind = iota
	MetaInteger
	MetaBoolean
	MetaTime
	MetaGUID
	metaLifetime // a number of seconds from now, which is stored as a time under the key expired_at
	metaRefused  // a read-only key: the API shows it, but clients cannot set it
)

// MetadataField is a metadata key that the API defines, with its type.
type MetadataField struct {
	key       string
	Kind      metadataKind
	limit     int64 // for MetaText the length in characters, for MetaInteger the maximum below feature level 8
	filesOnly bool
}

// metadataFields are the DID metadata keys that are built into the API. Never change a row: old log entries must
// replay with the same result. Since feature level 8, the maximum (limit) in an integer key's row is ignored, and
// any 64-bit value is accepted.
var metadataFields = [...]MetadataField{
	{key: "access_cnt", Kind: MetaInteger, limit: math.MaxInt32},
	{key: MetaAccessedAt, Kind: MetaTime},
	{key: "campaign", Kind: MetaText, limit: 50},
	{key: MetaClosed, Kind: metaRefused},
	{key: "constituent", Kind: metaRefused},
	{key: "created_after", Kind: metaRefused},
	{key: "created_before", Kind: metaRefused},
	{key: "datatype", Kind: MetaText, limit: 50},
	{key: "eol_at", Kind: MetaTime},
	{key: MetaEvents, Kind: MetaInteger, limit: maxEvents, filesOnly: true},
	{key: "guid", Kind: MetaGUID, filesOnly: true},
	{key: "hidden", Kind: MetaBoolean},
	{key: "is_archive", Kind: metaRefused},
	{key: MetaIsNew, Kind: MetaBoolean},
	{key: "lifetime", Kind: metaLifetime},
	{key: "lumiblocknr", Kind: MetaInteger, limit: math.MaxInt32},
	{key: "panda_id", Kind: MetaInteger, limit: math.MaxInt32},
	{key: "phys_group", Kind: MetaText, limit: 25},
	{key: "prod_step", Kind: MetaText, limit: 50},
	{key: "project", Kind: MetaText, limit: 50},
	{key: "provenance", Kind: MetaText, limit: 2},
	{key: "purge_replicas", Kind: MetaBoolean},
	{key: "run_number", Kind: MetaInteger, limit: math.MaxInt32},
	{key: "stream_name", Kind: MetaText, limit: 70},
	{key: "task_id", Kind: MetaInteger, limit: math.MaxInt32},
	{key: "transient", Kind: MetaBoolean},
	{key: "type", Kind: metaRefused},
	{key: "version", Kind: MetaText, limit: 50},
}

const (
	// MetaExpiredAt is the key under which the end of a lifetime is stored, in microseconds.
	MetaExpiredAt = "expired_at"
	// MetaAccessedAt is the key of a last access time that a client has set. Reads that clients report are stored in
	// the DID's record instead.
	MetaAccessedAt = "accessed_at"
	// MetaIsNew is the metadata key that marks a collection as new. Subscriptions, which create rules for new
	// collections, then evaluate it even if they have done so before.
	MetaIsNew = "is_new"
)

// definedKeys returns the set of all reserved keys and all fields. Any other key is the user's own.
var definedKeys = sync.OnceValue(func() map[string]bool {
	keys := map[string]bool{}
	for _, key := range reservedMetadata {
		keys[key] = true
	}
	for _, f := range metadataFields {
		keys[f.key] = true
	}
	return keys
})

// FindMetadataField returns the field with a key, or false if the API does not define the key.
func FindMetadataField(key string) (MetadataField, bool) {
	for _, f := range metadataFields {
		if f.key == key {
			return f, true
		}
	}
	return MetadataField{}, false
}

// IsFixedMetadata reports whether a DID metadata key is built into the API. All other keys are user-defined.
func IsFixedMetadata(key string) bool {
	_, fixed := FindMetadataField(key)
	return fixed || key == MetaExpiredAt
}

// convertValue converts the client's value to the stored form. null removes the key.
func (f MetadataField) convertValue(v kv.View, at kv.Stamp, e *MetadataEntry) error {
	if f.Kind == metaRefused {
		return command.Errorf(command.CodeInvalidMetadata, "the metadata key '%s' cannot be set", e.Key)
	}
	if e.Value == "null" {
		if f.Kind == metaLifetime {
			e.Key = MetaExpiredAt
		}
		e.Value = ""
		return nil
	}
	stored, ok := f.Stored(at, e.Value)
	if !ok && f.Kind == MetaInteger {
		var err error
		if stored, ok, err = f.storedWideInteger(v, e.Value); err != nil {
			return err
		}
	}
	if !ok {
		return command.Errorf(command.CodeInvalidMetadata, "invalid value for metadata key '%s': %.80s", e.Key, e.Value)
	}
	if f.Kind == metaLifetime {
		e.Key = MetaExpiredAt
	}
	e.Value = stored
	return nil
}

// Stored returns the stored form of a value, or false if the field cannot have the value.
func (f MetadataField) Stored(at kv.Stamp, value string) (string, bool) {
	text, isText := TextOf(value)
	switch f.Kind {
	case MetaText:
		if !isText {
			text = value // a text field also accepts a JSON number, and stores it as written
			if _, err := strconv.ParseFloat(value, 64); err != nil {
				return "", false
			}
		}
		return kv.JSONText(text), utf8.RuneCountInString(text) <= int(f.limit)
	case MetaInteger:
		if !isText {
			text = value
		}
		n, err := strconv.ParseInt(text, 10, 64)
		return strconv.FormatInt(n, 10), err == nil && n <= f.limit && n >= -f.limit-1
	case MetaBoolean:
		switch value {
		case "true", "1":
			return "true", true
		case "false", "0":
			return "false", true
		}
		return "", false
	case MetaTime:
		micros, ok := ParseTime(text)
		return strconv.FormatInt(micros, 10), isText && ok
	case MetaGUID:
		guid := strings.ToLower(strings.ReplaceAll(strings.Trim(text, "{}"), "-", ""))
		return kv.JSONText(guid), isText && kv.ParseHex(make([]byte, 16), guid)
	case metaLifetime:
		if !isText {
			text = value
		}
		expires, ok := expiryAfter(at, text)
		return strconv.FormatInt(expires, 10), ok
	default:
		return "", false
	}
}

// TextOf decodes a JSON string, or returns false if value is not one. null decodes as "", as in encoding/json.
// For speed, TextOf avoids the JSON decoder where it can.
func TextOf(value string) (text string, ok bool) {
	if value != "" && (value[0] == '-' || value[0] >= '0' && value[0] <= '9') {
		return "", false
	}
	if n := len(value); n >= 2 && value[0] == '"' && value[n-1] == '"' && needsNoEscaping(value[1:n-1]) {
		return value[1 : n-1], true
	}
	ok = json.Unmarshal([]byte(value), &text) == nil
	return text, ok
}

// needsNoEscaping reports whether an ASCII text is the same in JSON, apart from the quotes.
func needsNoEscaping(text string) bool {
	for i := range len(text) {
		if c := text[i]; c < 0x20 || c >= 0x7f || c == '"' || c == '\\' {
			return false
		}
	}
	return true
}

// storedWideInteger returns the stored form of an integer metadata value by the rules of feature level 8 and
// later: it has 64 bits, and may be written with a fraction or exponent, such as 5.0 and 5e9. It returns false for
// any other value, and below that level.
func (f MetadataField) storedWideInteger(v kv.View, value string) (string, bool, error) {
	if wide, err := kv.Reached(v, kv.Level8); err != nil || !wide {
		return "", false, err
	}
	if text, isText := TextOf(value); isText {
		n, err := strconv.ParseInt(text, 10, 64)
		return strconv.FormatInt(n, 10), err == nil, nil
	}
	n, ok := parseWholeNumber(value)
	return strconv.FormatInt(n, 10), ok, nil
}

// expiryAfter returns the expiry time for a lifetime in seconds that starts at the command's log time. It
// returns false if seconds is not a number, or exceeds a thousand years.
func expiryAfter(at kv.Stamp, seconds string) (int64, bool) {
	const limit = 1000 * 366 * 24 * 3600
	s, err := strconv.ParseFloat(seconds, 64)
	if err != nil || math.IsNaN(s) || math.Abs(s) > limit {
		return 0, false
	}
	// Convert whole seconds and the fraction separately, to keep floating-point errors out of the stored value.
	whole := math.Trunc(s)
	return at.Time + int64(whole)*1e6 + int64(math.Round((s-whole)*1e6)), true
}

// ParseTime parses a time in one of the formats that the API accepts, in UTC, to microseconds since 1970-01-01.
func ParseTime(text string) (micros int64, ok bool) {
	for _, layout := range [...]string{
		time.DateOnly, time.DateTime, "2006-01-02T15:04:05", "2006-01-02 15:04:05.999999Z", "2006-01-02T15:04:05.999999Z",
		"Mon, 02 Jan 2006 15:04:05 UTC",
	} {
		if t, err := time.Parse(layout, text); err == nil {
			return t.UnixMicro(), true
		}
	}
	return 0, false
}

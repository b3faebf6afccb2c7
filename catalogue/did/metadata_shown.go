package did

import (
	"slices"
	"strconv"
	"strings"

	"github.com/dapple-catalogue/dapple/command"
)

// shownMetadata lists the metadata keys that the API returns for every DID, in ascending order. It omits
// account, scope and name.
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

// ShownField is a metadata key that the API returns for every DID, with the kind of its values: MetaText,
// MetaInteger, MetaBoolean or MetaTime.
type ShownField struct {
	Key  string
	Kind metadataKind
	// Recorded is set if the value is stored in the DID's record rather than in its metadata.
	Recorded bool
}

// ShownFields returns the metadata keys that the API shows for every DID, sorted by key. The caller must
// not modify the slice.
func ShownFields() []ShownField { return shownMetadata[:] }

// FindShown looks up a metadata key among those that the API returns for every DID. It returns false for any
// other key.
func FindShown(key string) (ShownField, bool) {
	i, found := slices.BinarySearchFunc(shownMetadata[:], key, func(f ShownField, key string) int { return strings.Compare(f.Key, key) })
	if !found {
		return ShownField{}, false
	}
	return shownMetadata[i], true
}

// Value returns the field's value for a DID as text, or false if it has none. Times are in microseconds. meta is
// the DID's metadata. It may be nil if the value is stored in d itself (f.Recorded).
func (f ShownField) Value(d *DID, meta []MetadataEntry) (text string, has bool) {
	if f.Recorded {
		return recordedValue(d, f.Key)
	}
	stored, found := FindMetadata(meta, f.Key)
	switch f.Key {
	case MetaAccessedAt:
		set, _ := strconv.ParseInt(stored, 10, 64) // the access time that a client has set, or 0 if there is none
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
	default: // the keys "complete" and "deleted_at" never have a value
		return "", false
	}
}

package did

import (
	"slices"
	"strconv"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// Metadata keys for a DID's own timestamps, which are stored in its record. Since feature level 9, admins can
// set them, so that an imported catalogue keeps its history.
const (
	MetaCreated = "created_at"
	MetaClosed  = "closed_at"
	MetaUpdated = "updated_at"
)

func isOwnTime(key string) bool { return key == MetaCreated || key == MetaClosed || key == MetaUpdated }

// convertOwnTime converts the value of a metadata key that names one of the DID's own timestamps, such as its creation
// time, to the stored form. It returns false for any other key, and if the issuer may not set such times.
func convertOwnTime(v kv.View, at kv.Stamp, t command.DIDType, e *MetadataEntry) (bool, error) {
	if !isOwnTime(e.Key) {
		return false, nil
	}
	if may, err := MayImport(v, at); err != nil || !may {
		return false, err
	}
	if e.Key == MetaClosed && t == command.TypeFile {
		return false, command.Errorf(command.CodeUnsupportedOperation, "%s can be set on collections only", e.Key)
	}
	text, isText := TextOf(e.Value)
	micros, ok := ParseTime(text)
	switch {
	case !isText || !ok || micros <= 0:
		return false, command.Errorf(command.CodeInvalidMetadata, "invalid value for metadata key '%s': %.80s", e.Key, e.Value)
	case micros > at.Time:
		return false, command.Errorf(command.CodeInvalidMetadata, "%s must not be in the future: %.80s", e.Key, e.Value)
	}
	e.Value = strconv.FormatInt(micros, 10)
	return true, nil
}

// MayImport reports whether the issuer may set the creation times of DIDs, replicas and rules. Admins may,
// because they need that to import a whole catalogue.
func MayImport(v kv.View, at kv.Stamp) (bool, error) {
	if reached, err := kv.Reached(v, kv.Level9); err != nil || !reached {
		return false, err
	}
	return account.IsAdmin(v, at.Issuer)
}

// CheckClosedAt refuses metadata that sets the closing time of a collection that has never been closed.
func CheckClosedAt(name string, d *DID, meta []MetadataEntry) error {
	if _, set := FindMetadata(meta, MetaClosed); set && d.ClosedAt == 0 {
		return command.Errorf(command.CodeUnsupportedOperation, "'%s' has never been closed: close it before you set %s", name, MetaClosed)
	}
	return nil
}

// CreatedIn returns the creation time that the metadata of a new replica gives. It returns the command's time if
// the metadata has none, or if the issuer may not set creation times.
func CreatedIn(v kv.View, at kv.Stamp, meta command.Metadata) (int64, error) {
	value, given := meta.Find(MetaCreated)
	if !given {
		return at.Time, nil
	}
	e := MetadataEntry{MetaCreated, value}
	imported, err := convertOwnTime(v, at, command.TypeFile, &e)
	if err != nil || !imported {
		return at.Time, err
	}
	return strconv.ParseInt(e.Value, 10, 64)
}

// takeOwnTimes applies to d the metadata changes that set timestamps stored in the DID's record, such as its
// creation time. It returns the other changes.
func (d *DID) takeOwnTimes(changes []MetadataEntry) []MetadataEntry {
	if !slices.ContainsFunc(changes, func(e MetadataEntry) bool { return isOwnTime(e.Key) }) {
		return changes
	}
	rest := make([]MetadataEntry, 0, len(changes))
	for _, e := range changes {
		micros, _ := strconv.ParseInt(e.Value, 10, 64) // cannot fail: convertOwnTime has written the value as an integer
		switch e.Key {
		case MetaCreated:
			d.Created = micros
		case MetaClosed:
			d.ClosedAt = micros
		case MetaUpdated:
			d.Updated = micros
		default:
			rest = append(rest, e)
		}
	}
	return rest
}

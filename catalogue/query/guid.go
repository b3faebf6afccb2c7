package query

import (
	"bytes"
	"iter"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/metaindex"
	"github.com/dapple-catalogue/dapple/command"
)

const keyGUID = metaindex.GUID

// HasGUIDIndex reports whether the index of GUIDs is built.
func HasGUIDIndex(v kv.View) (bool, error) { return metaindex.Has(v, keyGUID) }

// guidCheckInterval is the number of metadata records that a search by GUID reads between two calls of the callback
// proceed, with which the caller can abort the search.
const guidCheckInterval = 1024

// ParentsByGUID returns the collections that contain files with a GUID, or CodeDIDNotFound if there is no such
// file. Until the GUID index is built, it scans the metadata of all DIDs. It then calls proceed periodically,
// and stops if that returns an error.
func ParentsByGUID(v kv.View, guid string, proceed func() error) iter.Seq2[did.FullName, error] {
	return kv.Rows(func(yield func(did.FullName) bool) error {
		hiding, err := did.FindHidden(v)
		if err != nil {
			return err
		}
		names, known := kv.ScopeNames{}, false
		for file, err := range filesByGUID(v, guid, proceed) {
			if err != nil {
				return err
			}
			d, err := did.MustLoad(v, file)
			if err != nil {
				return err
			}
			known = true
			more := true
			err = hiding.ScanParentRefs(v, file, d, func(parent kv.Ref) (bool, error) {
				name, err := did.NameOf(v, names, parent)
				more = err == nil && yield(name)
				return more, err
			})
			if err != nil || !more {
				return err
			}
		}
		if !known {
			return command.Errorf(command.CodeDIDNotFound, "No file associated to GUID : %.64s", guid)
		}
		return nil
	})
}

func filesByGUID(v kv.View, guid string, proceed func() error) iter.Seq2[kv.Ref, error] {
	return kv.Rows(func(yield func(kv.Ref) bool) error {
		want, valid := did.MetadataField{Kind: did.MetaGUID}.Stored(kv.Stamp{}, kv.JSONText(guid))
		if !valid {
			return nil // no file can have this GUID
		}
		if indexed, err := HasGUIDIndex(v); err != nil {
			return err
		} else if indexed {
			return lookUpGUID(v, want, yield)
		}
		low, read := []byte{kv.TableMetadata}, 0
		return v.Scan(low, kv.PrefixEnd(low), func(key, value []byte) (bool, error) {
			if read++; read%guidCheckInterval == 0 {
				if err := proceed(); err != nil {
					return false, err
				}
			}
			if has, err := hasGUID(value, want); err != nil || !has {
				return true, err
			}
			ref, err := kv.ParseRef(key[1:])
			return err == nil && yield(ref), err
		})
	})
}

// lookUpGUID yields the files whose GUID is the JSON value want. It finds them through the metadata index.
func lookUpGUID(v kv.View, want string, yield func(kv.Ref) bool) error {
	text, _ := did.TextOf(want)
	low := []byte{kv.TableDID}
	lookup := metaindex.Lookup{Terms: []metaindex.Term{did.SearchTerm(keyGUID, text, command.TypeFile)}}
	return lookup.Scan(v, low, kv.PrefixEnd(low), func(key, _ []byte) (bool, error) {
		ref, err := kv.ParseRef(key[1:])
		if err != nil {
			return false, err
		}
		record, _, err := v.Get(did.MetadataKey(ref))
		if err != nil {
			return false, err
		}
		has, err := hasGUID(record, want)
		return err == nil && (!has || yield(ref)), err
	})
}

// hasGUID reports whether a metadata record has a GUID. It first searches the raw bytes, which excludes nearly
// all records without decoding.
func hasGUID(record []byte, want string) (bool, error) {
	if !bytes.Contains(record, []byte(want)) {
		return false, nil
	}
	entries, err := did.ParseMetadata(record)
	if err != nil {
		return false, kv.RecordError(err, "metadata with GUID", want)
	}
	guid, _ := did.FindMetadata(entries, keyGUID)
	return guid == want, nil
}

package metaindex

import (
	"crypto/sha256"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

const (
	// Setting is the cluster setting that lists the metadata keys with an index, separated by commas.
	Setting = "indexed-metadata"
	// GUID is the key that always has an index.
	GUID = "guid"
)

// SplitKeys returns the keys in a value of Setting.
func SplitKeys(setting string) (keys []string) {
	if setting == "" {
		return nil
	}
	for key := range strings.SplitSeq(setting, ",") {
		keys = append(keys, strings.TrimSpace(key))
	}
	return keys
}

// Keys returns the keys whose entries commands keep up to date.
func Keys(v kv.View) ([]string, error) {
	if reached, err := kv.Reached(v, kv.Level10); err != nil || !reached {
		return nil, err
	}
	setting, err := kv.GetSetting(v, Setting)
	return append([]string{GUID}, SplitKeys(setting)...), err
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

// NewTerm returns the term of a value, which must be the same text for all values that a search takes as equal.
func NewTerm(key, value string, files bool) Term {
	t := Term{key: key, files: files}
	var room [96]byte
	sum := sha256.Sum256(append(append(kv.AppendBool(room[:0], files), key...), value...))
	t.digest = [termSize]byte(sum[:])
	return t
}

// TermsOf returns the terms that the metadata record of a DID has for some keys.
type TermsOf func(v kv.View, ref kv.Ref, record []byte, keys []string) ([]Term, error)

// loadTerms returns the terms of a DID that may have no metadata, and the size of its record.
func (of TermsOf) loadTerms(v kv.View, ref kv.Ref, keys []string) (terms []Term, size int, err error) {
	record, found, err := v.Get(kv.AppendRef(kv.TableKey(kv.TableMetadata, 4+len(ref.Name)), ref))
	if err != nil || !found {
		return nil, 0, err
	}
	terms, err = of(v, ref, record, keys)
	return terms, len(record), err
}

// prefix returns what the keys of the term's entries start with.
func (t Term) prefix() []byte {
	return append(kv.TextKey0(kv.TableMetadataIndex, t.key), t.digest[:]...)
}

// Entry returns the key of the entry that says that a DID has the term.
func (t Term) Entry(ref kv.Ref) []byte { return kv.AppendRef(t.prefix(), ref) }

// parseEntry decodes a key of kv.TableMetadataIndex.
func parseEntry(entry []byte) (key string, ref kv.Ref, err error) {
	key, rest, err := kv.ParseText0(entry[1:])
	if err != nil || len(rest) < termSize {
		return "", ref, kv.ErrKey
	}
	ref, err = kv.ParseRef(rest[termSize:])
	return key, ref, err
}

package metaindex

import (
	"bytes"
	"crypto/sha256"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

const (
	// Setting is the cluster setting that lists the metadata keys with an index, separated by commas.
	Setting = "indexed-metadata"
	// GUID is the metadata key that is indexed even if the cluster setting indexed-metadata does not list it.
	GUID = "guid"
)

// SplitKeys splits a comma-separated list of metadata keys, as in the cluster setting indexed-metadata.
func SplitKeys(setting string) (keys []string) {
	if setting == "" {
		return nil
	}
	for key := range strings.SplitSeq(setting, ",") {
		keys = append(keys, strings.TrimSpace(key))
	}
	return keys
}

// Keys returns the metadata keys that are indexed: guid, and those in the cluster setting indexed-metadata. It
// returns none below feature level 10.
func Keys(v kv.View) ([]string, error) {
	if reached, err := kv.Reached(v, kv.Level10); err != nil || !reached {
		return nil, err
	}
	setting, err := kv.GetSetting(v, Setting)
	return append([]string{GUID}, SplitKeys(setting)...), err
}

// WithoutGUID returns those of the result of Keys whose entries can have Facts.
func WithoutGUID(keys []string) []string { return keys[min(1, len(keys)):] }

// termSize is the length in bytes of the hash that stands for a metadata value in the search index. Among a billion
// entries, one lookup in 280,000 hits a hash collision.
const termSize = 6

// Term is a lookup key in the index: a metadata key and the digest of one value. Files and collections have different terms for
// the same value. Files inherit values from their datasets, so a search for datasets would otherwise read all those files.
type Term struct {
	key    string
	digest [termSize]byte
	files  bool
	// facts are stored in the term's entry. A lookup ignores them.
	facts Facts
}

// NewTerm returns the index's lookup key for a value of a metadata key. The value must be normalized: 5 and 5.0, for
// example, must be the same text. files selects the entries of files instead of those of collections.
func NewTerm(key, value string, files bool) Term {
	t := Term{key: key, files: files}
	var room [96]byte
	sum := sha256.Sum256(append(append(kv.AppendBool(room[:0], files), key...), value...))
	t.digest = [termSize]byte(sum[:])
	return t
}

// TermsOf is a function that decodes a DID's metadata record, and returns one index lookup key (Term) for each
// of the given metadata keys that has a value.
type TermsOf func(v kv.View, ref kv.Ref, record []byte, keys []string) ([]Term, error)

// loadTerms reads the metadata record of a DID, if it has one, and returns the index lookup keys (terms) for its
// values of the given metadata keys. It also returns the record's size in bytes.
func (of TermsOf) loadTerms(v kv.View, ref kv.Ref, keys []string) (terms []Term, size int, err error) {
	record, found, err := v.Get(kv.AppendRef(kv.TableKey(kv.TableMetadata, 4+len(ref.Name)), ref))
	if err != nil || !found {
		return nil, 0, err
	}
	terms, err = of(v, ref, record, keys)
	return terms, len(record), err
}

// keyPrefix returns the key prefix of the index entries of all DIDs with this metadata value.
func (t Term) keyPrefix() []byte {
	return append(kv.TextKey0(kv.TableMetadataIndex, t.key), t.digest[:]...)
}

// Entry returns the key of the index entry that records that a DID has this metadata value.
func (t Term) Entry(ref kv.Ref) []byte { return kv.AppendRef(t.keyPrefix(), ref) }

// Put writes the index entry that records that a DID has this metadata value.
func (t Term) Put(tx kv.Writer, ref kv.Ref) { tx.Put(t.Entry(ref), t.facts.encode()) }

// EncodedRef returns the end of a key of kv.TableMetadataIndex, which is the DID's scope number and name.
func EncodedRef(entry []byte) []byte {
	_, rest, _ := bytes.Cut(entry, []byte{0})
	return rest[min(termSize, len(rest)):]
}

// parseEntry decodes a key of kv.TableMetadataIndex.
func parseEntry(entry []byte) (key string, ref kv.Ref, err error) {
	key, rest, err := kv.ParseText0(entry[1:])
	if err != nil || len(rest) < termSize {
		return "", ref, kv.ErrKey
	}
	ref, err = kv.ParseRef(rest[termSize:])
	return key, ref, err
}

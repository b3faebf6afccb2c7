package metaindex

import (
	"encoding/binary"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// Facts are what a file's entry in the index says of the file, since feature level 20. They are enough to count files,
// and to sort them by size, without their records. The zero value stands for an entry that says nothing.
type Facts struct {
	Bytes uint64
	// Value is the JSON that the file has under the entry's key, exactly as its metadata record holds it.
	Value string
}

const (
	factsFormat = 1
	// maxFactsValue is the size in bytes of the longest JSON that an entry holds.
	maxFactsValue = 64
)

// WithFacts returns the term for the entry of a DID with these facts. Only files' entries keep them, and not those of
// GUIDs, which are not counted, nor those of long values.
func (t Term) WithFacts(v kv.View, facts Facts) (Term, error) {
	if !t.files || t.key == GUID || len(facts.Value) > maxFactsValue {
		return t, nil
	}

	level20, err := kv.Reached(v, kv.Level20)
	if level20 {
		t.facts = facts
	}
	return t, err
}

// encode returns the value of an entry with these facts.
func (f Facts) encode() []byte {
	if f == (Facts{}) {
		return nil
	}

	b := append(make([]byte, 0, 1+binary.MaxVarintLen64+len(f.Value)), factsFormat)
	return append(binary.AppendUvarint(b, f.Bytes), f.Value...)
}

// parseFacts decodes the value of an entry, and copies its text to texts.
func parseFacts(b []byte, texts *kv.TextArena) (Facts, error) {
	if len(b) == 0 {
		return Facts{}, nil
	}

	r := kv.NewRecordReader(b, factsFormat)
	size := r.Uvarint()
	return Facts{Bytes: size, Value: texts.Copy(r.Rest)}, r.Err()
}

package did

import (
	"bytes"
	"encoding/json"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// HasMetadataValues reports whether a DID has all the metadata values that a client gives. It has no value that
// could not be set. The DID's own timestamps are not compared, because they change with it.
func HasMetadataValues(v kv.View, at kv.Stamp, ref kv.Ref, d *DID, values command.Metadata) (bool, error) {
	if len(values) == 0 {
		return true, nil
	}
	given, err := ValidateMetadata(v, at, d.Type, values)
	if err != nil {
		if command.CodeOf(err) == command.CodeInternal {
			return false, err
		}
		return false, nil
	}
	stored, err := LoadMetadata(v, ref, d)
	if err != nil {
		return false, err
	}
	for _, e := range given {
		if value, _ := FindMetadata(stored, e.Key); !isOwnTime(e.Key) && !isSameJSON(value, e.Value) {
			return false, nil
		}
	}
	return true, nil
}

// isSameJSON reports whether two JSON values differ at most in white space or, if they are texts, in escapes.
func isSameJSON(a, b string) bool {
	if a == b {
		return true
	}
	if textA, isText := TextOf(a); isText {
		textB, isText := TextOf(b)
		return isText && textA == textB
	}
	var compactA, compactB bytes.Buffer
	return json.Compact(&compactA, []byte(a)) == nil && json.Compact(&compactB, []byte(b)) == nil &&
		bytes.Equal(compactA.Bytes(), compactB.Bytes())
}

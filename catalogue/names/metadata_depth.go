package names

import (
	"bytes"
	"encoding/json"
	"encoding/json/jsontext"

	"github.com/dapple-catalogue/dapple/command"
)

// MaxMetadataDepth is the maximum number of lists and objects inside each other in a metadata value. JSON libraries
// limit the nesting too, and a value must stay readable inside a response or the line of a dump.
const MaxMetadataDepth = 100

// CheckMetadataDepth returns CodeInvalidMetadata if the JSON value of a key is nested deeper than MaxMetadataDepth.
// Apply must not call it, because logs and stores of earlier releases can have deeper values.
func CheckMetadataDepth(key, value []byte) error {
	if !IsNestedDeeper(value, MaxMetadataDepth) {
		return nil
	}
	return command.Errorf(command.CodeInvalidMetadata,
		"the value of the metadata key '%.40s' has more than %d lists or objects inside each other: flatten it, or send it as a text",
		key, MaxMetadataDepth)
}

// IsNestedDeeper reports whether a JSON text has more than depth lists or objects inside each other, before its first
// syntax error. It does not copy the text.
func IsNestedDeeper(value []byte, depth int) bool {
	if len(value) <= depth || value[0] == '"' {
		return false
	}
	if bytes.Count(value, []byte{'['})+bytes.Count(value, []byte{'{'}) <= depth {
		return false
	}

	decoder := jsontext.NewDecoder(bytes.NewBuffer(value), json.DefaultOptionsV1())
	for decoder.StackDepth() <= depth {
		if _, err := decoder.ReadToken(); err != nil {
			return false
		}
	}
	return true
}

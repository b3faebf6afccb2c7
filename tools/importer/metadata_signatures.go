package importer

import (
	"bytes"
	"encoding/json"
	"regexp"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/tools/listing"
)

var jsonString = regexp.MustCompile(`"(?:[^"\\]|\\.)*"`)

// unsignMetadata applies strip to the URLs in the metadata that --meta '*' selects, because all readers of the scope
// could open the files with them. A key that the user has named keeps its value, with a warning.
func (r *importRun) unsignMetadata(i *item, strip func(string) string) {
	for key, value := range i.meta {
		switch unsigned, changed := unsignValue(value, strip); {
		case !changed:
		case slices.Contains(r.cfg.Meta, listing.OtherColumns) && !slices.Contains(r.cfg.Meta, key):
			i.meta[key] = unsigned
			r.addWarning(i, key+" is stored without the signatures or queries of its URLs: to keep them, name it with --meta", "")
		default:
			r.addWarning(i, key+" is stored with the signatures or queries of its URLs, which all readers of the scope can use", "")
		}
	}
}

// unsignValue applies strip to the texts with URLs in a cell or a JSON value.
func unsignValue(value any, strip func(string) string) (unsigned any, changed bool) {
	switch value := value.(type) {
	case string:
		if strings.Contains(value, "://") {
			stripped := strip(value)
			return stripped, stripped != value
		}
	case json.RawMessage:
		if !bytes.ContainsAny(value, `?\`) {
			break
		}
		unsigned = json.RawMessage(jsonString.ReplaceAllFunc(value, func(quoted []byte) []byte {
			var text string
			_ = json.Unmarshal(quoted, &text) // the value is valid JSON
			if stripped, signed := unsignValue(text, strip); signed {
				quoted, _ = json.Marshal(stripped)
				changed = true
			}
			return quoted
		}))
		return unsigned, changed
	}
	return value, false
}

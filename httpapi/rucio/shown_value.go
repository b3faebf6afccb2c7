package rucio

import (
	"encoding/json"
	"strconv"

	"github.com/dapple-catalogue/dapple/catalogue/did"
)

// ShownValue returns the value of a built-in key in the API's format, or nil if it has none.
func ShownValue(f did.ShownField, d *did.DID, meta []did.MetadataEntry) any {
	value, has := f.Value(d, meta)
	switch {
	case !has:
		return nil
	case f.Kind == did.MetaText:
		return value
	case f.Kind == did.MetaTime:
		micros, _ := strconv.ParseInt(value, 10, 64) // cannot fail: a time value is always formatted as an integer
		return FormatTime(micros)
	default:
		return json.RawMessage(value)
	}
}

package client

import (
	"encoding/json"
	"reflect"
)

// formerPath is the import path that this package had in the first release. Programs written for that
// still use it, with a replace directive for the module dapple.
const formerPath = "dapple/client"

// floatNumbers is set in such programs. They expect numbers in metadata as float64, which has fewer
// digits than json.Number.
var floatNumbers = reflect.TypeFor[Client]().PkgPath() == formerPath

// withFloats returns a value of decoded JSON in which numbers are of type float64.
func withFloats(value any) any {
	switch value := value.(type) {
	case json.Number:
		number, _ := value.Float64() // a number that is too large becomes infinity
		return number
	case map[string]any:
		for key, field := range value {
			value[key] = withFloats(field)
		}
	case []any:
		for i, item := range value {
			value[i] = withFloats(item)
		}
	}
	return value
}

package client

import (
	"encoding/json"
	"reflect"
)

// formerPath is the import path of this package in the first release. Programs written for that release still import
// it, with a replace directive for the module dapple.
const formerPath = "dapple/client"

// floatNumbers is true if the program imports this package by its import path of the first release. Such a program
// expects numbers in metadata as float64, although json.Number would keep more digits.
var floatNumbers = reflect.TypeFor[Client]().PkgPath() == formerPath

// withFloats returns a decoded JSON value with every json.Number converted to float64.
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

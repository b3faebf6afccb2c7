// Package settings reads the struct tags of settings. A field with the tags name, default and help
// becomes a flag of `dapple serve` through package kong. SetDefaults applies the same default to a
// struct that was not filled from flags. A field with the tag shared must be equal on all nodes.
//
// The package defines no setting and parses no flags.
package settings

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"
)

// SetDefaults sets each integer and duration that is not positive to its declared default. It skips
// embedded structs.
func SetDefaults(structs ...any) {
	for _, s := range structs {
		v := reflect.ValueOf(s).Elem()
		for i := range v.NumField() {
			if n := defaultOf(v.Type().Field(i)); n > 0 && v.Field(i).Int() <= 0 {
				v.Field(i).SetInt(n)
			}
		}
	}
}

// defaultOf returns the declared default of an integer or duration field, or 0 if it has none.
func defaultOf(field reflect.StructField) int64 {
	text := field.Tag.Get("default")
	if field.Type == reflect.TypeFor[time.Duration]() {
		d, _ := time.ParseDuration(text)
		return int64(d)
	}
	n, _ := strconv.ParseInt(text, 10, 64)
	return n
}

// Shared returns the settings that must be equal on all nodes, by flag name and in flag syntax. A
// setting with its default value is "".
func Shared(config any) map[string]string {
	all := map[string]string{}
	addShared(all, reflect.ValueOf(config))
	return all
}

func addShared(all map[string]string, v reflect.Value) {
	for i := range v.NumField() {
		field, value := v.Type().Field(i), v.Field(i)
		if _, embeds := field.Tag.Lookup("embed"); embeds {
			addShared(all, value)
		}
		if _, shared := field.Tag.Lookup("shared"); !shared {
			continue
		}
		name := field.Tag.Get("name")
		if all[name] = formatValue(value.Interface()); value.CanInt() && value.Int() == defaultOf(field) || !value.CanInt() && value.IsZero() {
			all[name] = ""
		}
	}
}

// formatValue formats a value in flag syntax. It sorts lists, so that their order makes no
// difference between nodes.
func formatValue(value any) string {
	switch value := value.(type) {
	case []string:
		return strings.Join(slices.Sorted(slices.Values(value)), ",")
	case map[string]string:
		pairs := make([]string, 0, len(value))
		for _, key := range slices.Sorted(maps.Keys(value)) {
			pairs = append(pairs, key+"="+formatValue(strings.Split(value[key], ",")))
		}
		return strings.Join(pairs, ";")
	}
	return fmt.Sprint(value)
}

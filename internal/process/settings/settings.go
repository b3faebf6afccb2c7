// Package settings reads what the fields of a struct declare in their tags. A field with the tags name,
// default and help is a flag of `dapple serve` (package kong makes it one), and its default holds for a
// struct that no flags were parsed into, too. A field with the tag shared must be equal on all nodes.
//
// The package knows no setting and parses no flags.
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

// SetDefaults gives each number and time that is not positive its declared default. It leaves out embedded structs.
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

// defaultOf returns the declared default of a number or time, 0 for none.
func defaultOf(field reflect.StructField) int64 {
	text := field.Tag.Get("default")
	if field.Type == reflect.TypeFor[time.Duration]() {
		d, _ := time.ParseDuration(text)
		return int64(d)
	}
	n, _ := strconv.ParseInt(text, 10, 64)
	return n
}

// Shared returns the settings that must be equal on all nodes, as flags take them. "" is the default.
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
		if all[name] = text(value.Interface()); value.CanInt() && value.Int() == defaultOf(field) || !value.CanInt() && value.IsZero() {
			all[name] = ""
		}
	}
}

// text writes a value as a flag takes it. The order of a list makes no difference between nodes.
func text(value any) string {
	switch value := value.(type) {
	case []string:
		return strings.Join(slices.Sorted(slices.Values(value)), ",")
	case map[string]string:
		pairs := make([]string, 0, len(value))
		for _, key := range slices.Sorted(maps.Keys(value)) {
			pairs = append(pairs, key+"="+text(strings.Split(value[key], ",")))
		}
		return strings.Join(pairs, ";")
	}
	return fmt.Sprint(value)
}

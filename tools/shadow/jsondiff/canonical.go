package jsondiff

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Canonical returns a text that is the same for values that differ only in the order of their lists.
func Canonical(value any) string {
	var parts []string
	switch value := value.(type) {
	case []any:
		for _, item := range value {
			parts = append(parts, Canonical(item))
		}
		slices.Sort(parts)
		return "[" + strings.Join(parts, ",") + "]"
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(value)) {
			parts = append(parts, fmt.Sprintf("%q:%s", key, Canonical(value[key])))
		}
		return "{" + strings.Join(parts, ",") + "}"
	case string:
		return fmt.Sprintf("%q", value)
	default:
		return fmt.Sprint(value)
	}
}

// withoutEqual drops the items that both lists have, which makes comparing long, equal lists cheap.
func withoutEqual(want, got []any) (restWant, restGot []any) {
	count := map[string]int{}
	for _, item := range got {
		count[Canonical(item)]++
	}
	for _, item := range want {
		if key := Canonical(item); count[key] > 0 {
			count[key]--
		} else {
			restWant = append(restWant, item)
		}
	}
	// Collect the items of got that have no equal item in want. count now holds how many of each value are
	// unmatched.
	for _, item := range got {
		if key := Canonical(item); count[key] > 0 {
			count[key]--
			restGot = append(restGot, item)
		}
	}
	return restWant, restGot
}

// ParseLines decodes a stream with one JSON value per line.
func ParseLines(body []byte) ([]any, error) {
	values := []any{}
	for line := range bytes.Lines(body) {
		if line = bytes.TrimSpace(line); len(line) == 0 {
			continue
		}
		var value any
		if err := json.Unmarshal(line, &value); err != nil {
			return nil, fmt.Errorf("no JSON: %w: %.200s", err, line)
		}
		values = append(values, value)
	}
	return values, nil
}

package compat

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// missing stands for a field that is left out.
const missing = "missing"

// oddValues replace each field of a varied request, one at a time.
var oddValues = []string{missing, `null`, `""`, `"7"`, `"${long}"`, `0`, `-1`, `1.5`, `true`, `[]`, `{}`}

// vary sends all variants of a request. It returns one object, which has the statuses of each field in the order of oddValues.
func (p *player) vary(ctx context.Context, s parsedStep) ([]any, error) {
	var body any
	if err := json.Unmarshal([]byte(s.body), &body); err != nil {
		return nil, fmt.Errorf("%s: %w", s.body, err)
	}
	statuses := map[string]any{}
	for _, f := range fieldsOf("", body) {
		was, row := f.object[f.key], []string{}
		for _, odd := range oddValues {
			if f.object[f.key] = json.RawMessage(odd); odd == missing {
				delete(f.object, f.key)
			}
			p.varied++
			p.variables["n"], s.body = strconv.Itoa(p.varied), text(body)
			status, _, err := p.send(ctx, s)
			if err != nil {
				return nil, err
			}
			row = append(row, strconv.Itoa(status))
		}
		f.object[f.key], statuses[f.place] = was, strings.Join(row, " ")
	}
	return []any{statuses}, nil
}

type field struct {
	place, key string
	object     map[string]any
}

// fieldsOf returns the fields of all objects in a JSON value. Of a list, it takes the first item.
func fieldsOf(place string, value any) (all []field) {
	switch value := value.(type) {
	case []any:
		if len(value) > 0 {
			return fieldsOf(place, value[0])
		}
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(value)) {
			all = append(append(all, field{place + "." + key, key, value}), fieldsOf(place+"."+key, value[key])...)
		}
	}
	return all
}

// variantDifferences compares the outcomes of vary. A variant that was refused may be accepted now.
func variantDifferences(before, now map[string]any) (found []string) {
	for _, place := range slices.Sorted(maps.Keys(before)) {
		statuses := strings.Fields(fmt.Sprint(now[place]))
		for i, was := range strings.Fields(fmt.Sprint(before[place])) {
			if is := statuses[i]; is != was && (was < "400" || is >= "400") {
				found = append(found, fmt.Sprintf("%s=%s: %s became %s", place, oddValues[i], was, is))
			}
		}
	}
	return found
}

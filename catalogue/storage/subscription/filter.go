package subscription

import (
	"encoding/json"
	"maps"
	"regexp"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/command"
)

// Filter selects collections. The zero value selects all.
type Filter struct {
	pattern, excluded pattern
	scopes            []pattern
	accounts, types   []string
	// meta has the patterns for each metadata key. The key's value must match one of them.
	meta map[string][]pattern
	// split is set if the subscription creates one rule per copy, instead of one rule for all copies.
	split bool
	// smallest and largest bound the average size of the files in bytes, or are 0.
	smallest, largest float64
	// level9 is set if the filter can match every field of a DID, as it does since feature level 9. Before, it matched
	// only settable metadata.
	level9 bool
}

// splitRule is the one filter key that controls how rules are created, instead of selecting collections.
const splitRule = "split_rule"

// ParseFilter parses a filter: a JSON object with Rucio's keys pattern, excluded_pattern, scope, account and
// did_type, in which other keys name metadata. Patterns match from the start of a text. An invalid filter is
// CodeInvalidObject. level9 says whether the cluster has reached feature level 9.
func ParseFilter(text string, level9 bool) (*Filter, error) {
	return parseFilter(text, level9, compilePattern)
}

func parseFilter(text string, level9 bool, compile func(string) (pattern, error)) (*Filter, error) {
	var fields map[string]json.RawMessage
	if err := json.Unmarshal([]byte(text), &fields); err != nil || fields == nil {
		return nil, command.Errorf(command.CodeInvalidObject, "filter should be a dict")
	}
	f := &Filter{meta: map[string][]pattern{}, split: string(fields[splitRule]) == "true", level9: level9}
	// Sort the keys, so that every node reports the same error for an invalid filter.
	for _, key := range slices.Sorted(maps.Keys(fields)) {
		if err := f.parseKey(key, fields[key], compile); err != nil {
			return nil, err
		}
	}
	return f, nil
}

func (f *Filter) parseKey(key string, raw json.RawMessage, compile func(string) (pattern, error)) error {
	switch key {
	case splitRule:
		return nil
	case "min_avg_file_size":
		_ = json.Unmarshal(raw, &f.smallest) // ignore a non-number: the validation of new filters refuses it
		return nil
	case "max_avg_file_size":
		_ = json.Unmarshal(raw, &f.largest)
		return nil
	}
	values, err := valuesAsTexts(key, raw, f.level9)
	if err != nil {
		return err
	}
	switch key {
	case "account":
		f.accounts = values
		return nil
	case "did_type":
		f.types = values
		return nil
	}
	patterns := make([]pattern, len(values))
	for i, value := range values {
		if f.level9 {
			value = normalizeBoolPattern(key, value)
		}
		if patterns[i], err = compile(value); err != nil {
			return command.Errorf(command.CodeInvalidObject, "'%s' of the filter has the pattern '%.64s', which cannot be understood: %v", key, value, err)
		}
	}
	switch key {
	case "pattern":
		f.pattern = patterns[0]
	case "excluded_pattern":
		f.excluded = patterns[0]
	case "scope":
		f.scopes = patterns
	default:
		f.meta[key] = patterns
	}
	return nil
}

// listKeys are the filter keys whose value must be a list.
var listKeys = []string{"scope", "account"}

// valuesAsTexts converts a filter's value, or list of values, to strings. If nulls is set, null becomes "None",
// as in Rucio. Otherwise it is refused.
func valuesAsTexts(key string, raw json.RawMessage, nulls bool) ([]string, error) {
	wrong := command.Errorf(command.CodeInvalidObject, "Problem validating subscription_filter: '%.40s' cannot be %.64s", key, raw)
	var value any
	if err := json.Unmarshal(raw, &value); err != nil {
		return nil, wrong
	}
	items, isList := value.([]any)
	if !isList {
		if slices.Contains(listKeys, key) {
			return nil, wrong
		}
		items = []any{value}
	}
	values := make([]string, len(items))
	for i, item := range items {
		switch item := item.(type) {
		case string:
			values[i] = item
		case bool, float64:
			b, err := json.Marshal(item)
			if err != nil {
				return nil, err
			}
			values[i] = regexp.QuoteMeta(string(b))
		case nil:
			if !nulls {
				return nil, wrong
			}
			values[i] = pythonNone
		default:
			return nil, wrong
		}
	}
	if len(values) == 0 && (key == "pattern" || key == "excluded_pattern") {
		return nil, wrong
	}
	return values, nil
}

// collection holds the properties of a collection that a filter examines.
type collection struct {
	scope, name, account string
	did                  *did.DID
	meta                 []did.MetadataEntry
}

// matches reports whether the filter selects a collection.
func (f *Filter) matches(c *collection) bool { return f.matchesNames(c) && f.matchesMetadata(c) }

func (f *Filter) matchesNames(c *collection) bool {
	switch {
	case f.pattern != nil && !f.pattern.MatchString(c.name),
		f.excluded != nil && f.excluded.MatchString(c.name),
		f.scopes != nil && !anyMatches(f.scopes, c.scope),
		f.accounts != nil && !slices.Contains(f.accounts, c.account),
		f.types != nil && !slices.Contains(f.types, c.did.Type.String()),
		f.level9 && !f.fitsSize(c.did):
		return false
	}
	return true
}

func (f *Filter) matchesMetadata(c *collection) bool {
	for key, patterns := range f.meta {
		text, found := "", false
		if f.level9 {
			text, found = c.builtInValue(key)
		}
		if !found {
			text, found = c.userValue(key)
		}
		if !found || !anyMatches(patterns, text) {
			return false
		}
	}
	return true
}

// fitsSize reports whether a collection's average file size is within the filter's bounds. It returns true if
// the size is unknown, as it is until the collection has been closed.
func (f *Filter) fitsSize(d *did.DID) bool {
	size, known := d.KnownSize()
	length, _ := d.KnownLength()
	if !known || size == 0 || length == 0 {
		return true
	}
	average := float64(size) / float64(length)
	return average >= f.smallest && (f.largest == 0 || average <= f.largest)
}

// userValue returns the stored metadata value of a key as text, or false if there is none.
func (c *collection) userValue(key string) (string, bool) {
	value, found := did.FindMetadata(c.meta, key)
	if !found {
		return "", false
	}
	var text string
	if json.Unmarshal([]byte(value), &text) != nil {
		text = value // the JSON value is a number or a boolean, so use it as written
	}
	return text, true
}

func anyMatches(patterns []pattern, text string) bool {
	return slices.ContainsFunc(patterns, func(p pattern) bool { return p.MatchString(text) })
}

package subscription

import (
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/command"
)

// Rucio compares values as Python prints them, so filters use these texts for None, booleans and times.
const (
	pythonNone, pythonTrue, pythonFalse = "None", "True", "False"
	pythonTime                          = "2006-01-02 15:04:05"
)

// builtInValue returns the text that a filter compares for a built-in field of a DID. It returns false for any other key.
func (c *collection) builtInValue(key string) (text string, found bool) {
	if key == "name" {
		return c.name, true
	}
	f, found := did.FindShown(key)
	if !found {
		return "", false
	}
	value, has := f.Value(c.did, c.meta)
	switch {
	case !has:
		return pythonNone, true
	case f.Kind == did.MetaBoolean && value == "true":
		return pythonTrue, true
	case f.Kind == did.MetaBoolean:
		return pythonFalse, true
	case f.Kind == did.MetaTime:
		micros, _ := strconv.ParseInt(value, 10, 64) // the value was formatted from a number
		return time.UnixMicro(micros).UTC().Format(pythonTime), true
	default:
		return value, true
	}
}

// normalizeBoolPattern turns a filter's value for a boolean field into a pattern. False also matches None,
// because the databases and filters of large experiments use null or 0 for a flag that is off.
func normalizeBoolPattern(key, value string) string {
	if f, found := did.FindShown(key); !found || f.Kind != did.MetaBoolean {
		return value
	}
	switch value {
	case "true", "1", pythonTrue:
		return pythonTrue
	case "false", "0", pythonFalse, pythonNone:
		return pythonFalse + "|" + pythonNone
	default:
		return value
	}
}

// possibleValues maps some built-in metadata fields to all values that they can have in a dataset or container, so
// that a filter that can never match is refused. A boolean field that is not listed can be True or False.
var possibleValues = map[string][]string{
	"did_type": {"DATASET", "CONTAINER"}, "availability": {"AVAILABLE"},
	"obsolete": {pythonFalse}, "suppressed": {pythonFalse},
	"adler32": {pythonNone}, "complete": {pythonNone}, "deleted_at": {pythonNone}, "guid": {pythonNone}, "md5": {pythonNone},
}

// numberLiteral and timeLiteral recognize the literal filter values that can match a numeric field or a time
// field. Filters match prefixes, so these are the prefixes of a number, of a time, or of "None".
var (
	numberLiteral = regexp.MustCompile(`^(-?[0-9]*|N|No|Non|None)$`)
	timeLiteral   = regexp.MustCompile(`^([0-9][-0-9: ]*|N|No|Non|None)?$`)
)

// checkFilter refuses a filter that can never match. Any valid user-defined key may match.
func checkFilter(text string) error {
	f, err := ParseFilter(text, true)
	if err != nil {
		return err
	}
	var fields map[string]json.RawMessage
	if err := json.Unmarshal([]byte(text), &fields); err != nil {
		return err
	}
	for _, key := range slices.Sorted(maps.Keys(fields)) {
		if why := f.neverMatches(key, fields[key]); why != "" {
			return command.Errorf(command.CodeInvalidObject, "the filter can never match: '%.64s' %s", key, why)
		}
	}
	return nil
}

// neverMatches returns why no collection can match the filter's value for a key, or "".
func (f *Filter) neverMatches(key string, raw json.RawMessage) string {
	switch key {
	case splitRule, "pattern", "excluded_pattern":
		return ""
	case "min_avg_file_size", "max_avg_file_size":
		if json.Unmarshal(raw, new(float64)) != nil {
			return "must be a number of bytes"
		}
		return ""
	}
	values, err := valuesAsTexts(key, raw, true)
	if err != nil || len(values) == 0 {
		return "has no value to compare with"
	}
	if key == "scope" || key == "account" || key == "name" {
		return ""
	}
	field, shown := did.FindShown(key)
	if !shown {
		return whyNoUserKey(key)
	}
	texts := possibleValues[key]
	if texts == nil && field.Kind == did.MetaBoolean {
		texts = []string{pythonTrue, pythonFalse}
	}
	switch {
	case texts != nil && !slices.ContainsFunc(texts, func(text string) bool { return f.acceptsValue(key, text) }):
		return fmt.Sprintf("is %s for a dataset or container, not %.80s", strings.Join(texts, " or "), strings.Join(values, " or "))
	case field.Kind == did.MetaInteger && !anyPossible(values, numberLiteral):
		return fmt.Sprintf("is a number, not %.80s", strings.Join(values, " or "))
	case field.Kind == did.MetaTime && !anyPossible(values, timeLiteral):
		return fmt.Sprintf("is a time such as %s, not %.80s", pythonTime, strings.Join(values, " or "))
	}
	return ""
}

// whyNoUserKey returns why a key cannot be a user-defined metadata key, or "" if it can.
func whyNoUserKey(key string) string {
	switch {
	case did.IsFixedMetadata(key) || did.IsReserved(key):
		return "is no field of a DID"
	case strings.Contains(key, ".") || len(key) > names.MaxMetadataKey:
		return "cannot be a key of metadata"
	}
	return ""
}

func (f *Filter) acceptsValue(key, text string) bool {
	if key == "did_type" {
		return slices.Contains(f.types, text)
	}
	return anyMatches(f.meta[key], text)
}

// anyPossible reports whether any of the values in a subscription's filter could match a metadata field. The
// pattern literal recognizes the plain texts that can match this field. A value that is itself a regular expression
// is assumed to match.
func anyPossible(values []string, literal *regexp.Regexp) bool {
	return slices.ContainsFunc(values, func(value string) bool { return regexp.QuoteMeta(value) != value || literal.MatchString(value) })
}

package query

import (
	"encoding/json"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/did"
)

// valueKind is the type of a JSON value.
type valueKind byte

const (
	kindNull valueKind = iota // also a missing value
	kindString
	kindNumber
	kindBoolean
	kindOther // a list, an object, or a number beyond the range of did.Decimal
)

// typedValue is a decoded JSON value. Scalars are equal by == if they have the same type and value.
type typedValue struct {
	kind   valueKind
	text   string // the content of a string, or the JSON of kindBoolean and kindOther
	number did.Decimal
}

// decodeValue decodes valid JSON, or "" for a missing value. The result may alias the argument.
func decodeValue(encoded string) typedValue {
	if encoded == "" {
		return typedValue{}
	}
	switch encoded[0] {
	case 'n':
		return typedValue{}
	case 't', 'f':
		return typedValue{kind: kindBoolean, text: encoded}
	case '"':
		text := strings.TrimSuffix(encoded[1:], `"`)
		if strings.IndexByte(text, '\\') >= 0 {
			text, _ = did.TextOf(encoded)
		}
		return typedValue{kind: kindString, text: text}
	}
	if number, ok := did.ParseDecimal(encoded); ok {
		return typedValue{kind: kindNumber, number: number}
	}
	return typedValue{kind: kindOther, text: encoded}
}

// The keys of a FileCondition that are not in a file's metadata.
const keyName, keyBytes = "name", "bytes"

// FileCondition tests the name, the size or one metadata value of a file. Unlike a Condition of Rucio's search, it
// never guesses a type.
type FileCondition struct {
	key   string
	holds valueTest
	// lookups are the texts under which the metadata index has all matching files. It is nil if the index cannot
	// serve the condition.
	lookups []string
}

func (c *FileCondition) isOnMetadata() bool { return c.key != keyName && c.key != keyBytes }

// needsMetadata reports whether the condition excludes all files without metadata.
func (c *FileCondition) needsMetadata() bool { return c.isOnMetadata() && !c.holds(typedValue{}) }

// valueTest reports whether a file's value meets a condition. It takes linear time, and does not keep the value.
type valueTest func(typedValue) bool

func setOf(values []typedValue) map[typedValue]bool {
	set := make(map[typedValue]bool, len(values))
	for _, value := range values {
		set[value] = true
	}
	return set
}

func equalsAny(operands []typedValue) valueTest {
	if len(operands) == 1 {
		return func(value typedValue) bool { return value == operands[0] }
	}
	wanted := setOf(operands)
	return func(value typedValue) bool { return wanted[value] }
}

func differsFrom(operand typedValue) valueTest {
	return func(value typedValue) bool { return value.kind != kindNull && value != operand }
}

func containsAll(operands []typedValue) valueTest {
	wanted := setOf(operands)
	return func(value typedValue) bool {
		var items []json.RawMessage
		if value.kind != kindOther || json.Unmarshal([]byte(value.text), &items) != nil {
			return false
		}
		found := map[typedValue]bool{}
		for _, encoded := range items {
			if item := decodeValue(string(encoded)); wanted[item] {
				found[item] = true
			}
		}
		return len(found) == len(wanted)
	}
}

func matchesPattern(pattern string, ignoreCase bool) valueTest {
	if ignoreCase {
		pattern = strings.ToLower(pattern)
	}
	matcher := condition{text: pattern, wildcards: "*"}
	return func(value typedValue) bool {
		if ignoreCase {
			value.text = strings.ToLower(value.text)
		}
		return value.kind == kindString && matcher.matchWildcard(value.text)
	}
}

// comparesWith returns the test for an ordering operator. The operand decides whether it compares numbers, times or
// bytes. Names always compare as bytes, which is the order of the list.
func comparesWith(key string, op operator, operand typedValue) valueTest {
	order := condition{operator: op}
	if operand.kind == kindNumber {
		return func(value typedValue) bool {
			number, ok := value.number, value.kind == kindNumber
			if value.kind == kindString { // Rucio's command stores numbers as strings
				number, ok = did.ParseDecimal(value.text)
			}
			return ok && order.acceptsOrder(number.Compare(operand.number))
		}
	}
	if inRange := timeRange(op, operand.text); inRange != nil && key != keyName {
		return func(value typedValue) bool { return value.kind == kindString && inRange(value.text) }
	}
	return func(value typedValue) bool {
		return value.kind == kindString && order.acceptsOrder(strings.Compare(value.text, operand.text))
	}
}

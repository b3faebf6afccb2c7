package query

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/command"
)

// These limits bound the work per file.
const (
	maxFileConditions = 32
	maxOperands       = 1000
	maxPatternBytes   = 1024
	maxPatternStars   = 16
)

// ParseFileConditions reads a JSON object such as {"sample": "S7", "bytes.gte": 9}. The error is CodeInvalidValue.
func ParseFileConditions(text string) (all []FileCondition, err error) {
	decoder := json.NewDecoder(strings.NewReader(text))
	if first, _ := decoder.Token(); first != json.Delim('{') || !json.Valid([]byte(text)) {
		return nil, command.Errorf(command.CodeInvalidValue, `'where' must be a JSON object such as {"sample": "S7"}, not '%.80s'`, text)
	}
	seen := map[string]bool{}
	for decoder.More() {
		if len(all) == maxFileConditions {
			return nil, command.Errorf(command.CodeInvalidValue, "'where' has more than %d conditions", maxFileConditions)
		}
		token, err := decoder.Token()
		if err != nil {
			return nil, err
		}
		name, _ := token.(string)
		if seen[name] {
			return nil, command.Errorf(command.CodeInvalidValue, "the condition '%.64s' occurs more than once in 'where'", name)
		}
		seen[name] = true
		var operand json.RawMessage
		if err := decoder.Decode(&operand); err != nil {
			return nil, err
		}
		c, err := parseFileCondition(name, operand)
		if err != nil {
			return nil, command.Errorf(command.CodeInvalidValue, "the condition '%.64s' in 'where' is invalid: %v", name, err)
		}
		all = append(all, c)
	}
	return all, nil
}

func parseFileCondition(name string, operand json.RawMessage) (c FileCondition, err error) {
	c.key, _, _ = strings.Cut(name, ".")
	suffix := name[len(c.key):]
	kinds, err := operandKinds(c.key, suffix)
	if err != nil {
		return c, err
	}
	items, err := splitOperand(suffix, operand)
	if err != nil {
		return c, err
	}
	values, texts := make([]typedValue, len(items)), make([]string, len(items))
	for i, item := range items {
		values[i], texts[i] = decodeValue(string(item)), string(item)
		if !slices.Contains(kinds, values[i].kind) {
			return c, fmt.Errorf("it takes %s, not %.80s", describeKinds(kinds), item)
		}
		if values[i].kind == kindString {
			texts[i] = values[i].text
		}
	}
	switch suffix {
	case "", ".in":
		c.holds = equalsAny(values)
		if c.needsMetadata() {
			c.lookups = texts
		}
	case ".ne":
		c.holds = differsFrom(values[0])
	case ".has":
		c.holds = containsAll(values)
	case ".like", ".ilike":
		if len(texts[0]) > maxPatternBytes || strings.Count(texts[0], "*") > maxPatternStars {
			return c, fmt.Errorf("a pattern has at most %d bytes and %d stars", maxPatternBytes, maxPatternStars)
		}
		c.holds = matchesPattern(texts[0], suffix == ".ilike")
	default:
		c.holds = comparesWith(c.key, operator(slices.Index(operators[:], suffix[1:])), values[0])
	}
	return c, nil
}

// splitOperand returns the items of the operand if the operator takes a list, and otherwise the operand itself.
func splitOperand(suffix string, operand json.RawMessage) (items []json.RawMessage, err error) {
	if suffix != ".in" && suffix != ".has" {
		return []json.RawMessage{operand}, nil
	}
	if operand[0] != '[' {
		return nil, fmt.Errorf("it takes a list, not %.80s", operand)
	}
	if err := json.Unmarshal(operand, &items); err != nil {
		return nil, err
	}
	if len(items) > maxOperands {
		return nil, fmt.Errorf("a list has at most %d values, not %d", maxOperands, len(items))
	}
	if len(items) == 0 && suffix == ".has" {
		return nil, errors.New("it takes at least one value")
	}
	return items, nil
}

// scalarKinds returns the kinds of scalars that files can have under a key. It refuses keys that queries cannot use.
func scalarKinds(key string) ([]valueKind, error) {
	field, builtIn := did.FindMetadataField(key)
	switch {
	case key == "" || len(key) > names.MaxMetadataKey || strings.Contains(key, "."):
		return nil, fmt.Errorf("a key has 1 to %d bytes, and no dot", names.MaxMetadataKey)
	case key == keyName:
		return []valueKind{kindString}, nil
	case key == keyBytes:
		return []valueKind{kindNumber}, nil
	case builtIn && field.Kind == did.MetaText:
		return []valueKind{kindString, kindNull}, nil
	case builtIn && field.Kind == did.MetaInteger:
		return []valueKind{kindNumber, kindNull}, nil
	case builtIn || did.IsReserved(key):
		return nil, errors.New("of the built-in keys, only name, bytes, and the texts and integers that clients set are supported; " +
			"times and checksums have parameters such as created_after and md5")
	}
	return []valueKind{kindString, kindNumber, kindBoolean, kindNull}, nil
}

// operandKinds returns the kinds of operands with which an operator can match a key.
func operandKinds(key, suffix string) ([]valueKind, error) {
	kinds, err := scalarKinds(key)
	if err != nil {
		return nil, err
	}
	hasStrings := slices.Contains(kinds, kindString)
	switch suffix {
	case "", ".ne", ".in":
		return kinds, nil
	case ".has":
		if did.IsFixedMetadata(key) || did.IsReserved(key) {
			return nil, errors.New("a built-in key never holds a list")
		}
		return kinds, nil
	case ".like", ".ilike":
		if !hasStrings {
			return nil, errors.New("the key holds numbers, and a pattern matches only strings")
		}
		return []valueKind{kindString}, nil
	case ".lt", ".lte", ".gt", ".gte":
		if key == keyName {
			return kinds, nil
		}
		if !hasStrings {
			return []valueKind{kindNumber}, nil
		}
		return []valueKind{kindString, kindNumber}, nil
	}
	return nil, errors.New("the operators are .ne, .in, .has, .lt, .lte, .gt, .gte, .like and .ilike, or none for equality")
}

func describeKinds(kinds []valueKind) string {
	nouns := [...]string{kindNull: "null", kindString: "a string", kindNumber: "a number", kindBoolean: "a boolean"}
	var all []string
	for _, kind := range kinds {
		all = append(all, nouns[kind])
	}
	return strings.Join(all, " or ")
}

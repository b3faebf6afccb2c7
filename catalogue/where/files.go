package where

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/did"
)

// JoinForFiles joins conditions, even doubtful ones, into one JSON object for GET /files. It keeps a repeated
// condition, which the node refuses.
func JoinForFiles(arguments []string) (json.RawMessage, error) {
	if len(arguments) == 0 {
		return nil, nil
	}
	var members []string
	for _, argument := range arguments {
		object, err := conditionObject(argument)
		if err != nil {
			return nil, err
		}
		if inner := strings.TrimSpace(object[1 : len(object)-1]); inner != "" {
			members = append(members, inner)
		}
	}
	return json.RawMessage("{" + strings.Join(members, ",") + "}"), nil
}

// conditionObject returns one argument of --where as a JSON object.
func conditionObject(argument string) (string, error) {
	if object := strings.TrimSpace(argument); IsObject(object) {
		if !json.Valid([]byte(object)) {
			return "", fmt.Errorf("%s is not valid JSON", object)
		}
		return object, nil
	}
	c, err := Parse(argument)
	if err != nil {
		return "", err
	}
	key, operand, err := typedCondition(c.Plain())
	if err != nil {
		return "", fmt.Errorf("%s: %w", c, err)
	}
	object, err := json.Marshal(map[string]any{key: operand})
	return string(object), err
}

// typedCondition converts a condition such as k=1.1, whose value has no type, to a member of the JSON object.
func typedCondition(c Condition) (key string, operand any, err error) {
	field, builtIn := did.FindMetadataField(c.Key)
	_, isNumber := did.ParseDecimal(c.Value)
	literal := literalOf(c.Value)
	switch {
	case strings.HasSuffix(c.Key, ".in"), strings.HasSuffix(c.Key, ".has"):
		operand, err = listOperand(c)
		return c.Filter(), operand, err
	case isQuoted(c.Value):
		return c.Filter(), c.Value[1 : len(c.Value)-1], nil
	case strings.Contains(c.Key, "."):
		return c.Filter(), c.Value, nil
	case strings.Contains(c.Value, "*"):
		if c.Operator != "=" {
			return "", nil, errors.New("a pattern works only with =")
		}
		return c.Key + ".like", c.Value, nil
	case c.Value == "None" && c.Key != "name":
		return c.Filter(), nil, nil
	case literal == nil && isNumber && strings.ContainsAny(c.Operator, "<>"):
		return "", nil, errors.New("write a number as in JSON, such as 0.5 or 7, or put a text in quotation marks")
	case literal == nil, c.Key == "name", builtIn && field.Kind == did.MetaText:
		return c.Filter(), c.Value, nil
	case builtIn, c.Key == "bytes":
		return c.Filter(), literal, nil
	case c.Operator == "=":
		return c.Key + ".in", []any{c.Value, literal}, nil
	case c.Operator == "!=":
		return "", nil, fmt.Errorf(`say which type is stored, with '{%[1]q: %[2]v}' or '{%[1]q: %[3]q}'`, c.Filter(), literal, c.Value)
	}
	return c.Filter(), literal, nil
}

// listOperand returns the list of a condition such as k.in=[1, 2]. The operator .has also takes one text, unless
// that could mean a number, a boolean, a pattern or a list.
func listOperand(c Condition) (any, error) {
	switch {
	case strings.HasPrefix(c.Value, "[") && json.Valid([]byte(c.Value)):
		return json.RawMessage(c.Value), nil
	case strings.HasSuffix(c.Key, ".has") && c.Value != "" && literalOf(c.Value) == nil && !strings.ContainsAny(c.Value, `[,*"'`):
		return []string{c.Value}, nil
	}
	return nil, fmt.Errorf(`give a list as JSON, such as %s=["a", 7]`, c.Key)
}

// literalOf returns the number or boolean that a text can also mean, or nil.
func literalOf(text string) any {
	if lower := strings.ToLower(text); lower == "true" || lower == "false" {
		return lower == "true"
	}
	if _, isNumber := did.ParseDecimal(text); isNumber && json.Valid([]byte(text)) {
		return json.Number(text)
	}
	return nil
}

// IsObject reports whether an argument of ForFiles is meant as a JSON object.
func IsObject(argument string) bool { return strings.HasPrefix(strings.TrimSpace(argument), "{") }

func isQuoted(text string) bool {
	return len(text) >= 2 && (text[0] == '"' || text[0] == '\'') && text[len(text)-1] == text[0]
}

package rucio

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"unicode/utf8"

	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/command"
)

// Object is a JSON object whose values are not decoded yet. The errors of its methods name the key, and have the
// class KeyError for a missing key or InvalidObject for a value of the wrong type. An optional key with the value
// null counts as missing.
type Object map[string]json.RawMessage

// Has reports whether the key is present and not null.
func (o Object) Has(key string) bool {
	raw, found := o[key]
	return found && !bytes.Equal(raw, []byte("null"))
}

// SortedKeys returns the keys in order, with one allocation.
func (o Object) SortedKeys() []string {
	keys := slices.AppendSeq(make([]string, 0, len(o)), maps.Keys(o))
	slices.Sort(keys)
	return keys
}

// Required returns the raw value of a required key. The value may be null.
func (o Object) Required(key string) (json.RawMessage, error) {
	raw, found := o[key]
	if !found {
		return nil, command.Errorf(command.CodeMissingKey, "'%s' not defined", key)
	}
	return raw, nil
}

// Require returns an error unless all keys are present. Their values may be null.
func (o Object) Require(keys ...string) error {
	for _, key := range keys {
		if _, err := o.Required(key); err != nil {
			return err
		}
	}
	return nil
}

// RequiredString returns the string under a required key.
func (o Object) RequiredString(key string) (string, error) {
	raw, err := o.Required(key)
	if err != nil {
		return "", err
	}
	return decodeText(raw, key)
}

// RequireValue returns an error unless a key is present and not null.
func (o Object) RequireValue(key string) error {
	if err := o.Require(key); err != nil || o.Has(key) {
		return err
	}
	return command.Errorf(command.CodeInvalidObject, "'%s' must not be null", key)
}

// OptionalString returns a string, "" if the key is missing or null.
func (o Object) OptionalString(key string) (string, error) {
	if !o.Has(key) {
		return "", nil
	}
	return decodeText(o[key], key)
}

// decodeText is DecodeField for strings, with a fast path that avoids reflection.
func decodeText(raw json.RawMessage, key string) (string, error) {
	if scanner := (jsonScanner{b: raw}); scanner.peekByte() == '"' {
		if text, err := scanner.readString(); err == nil && scanner.expectEnd() == nil {
			return string(text), nil
		}
	}
	return DecodeField[string](raw, key, "a string")
}

// OptionalBool returns a boolean, or absent if the key is missing or null.
func (o Object) OptionalBool(key string, absent bool) (bool, error) {
	return OptionalField(o, key, "a boolean", absent)
}

// RequiredBool returns the boolean under a required key.
func (o Object) RequiredBool(key string) (bool, error) {
	raw, err := o.Required(key)
	if err != nil {
		return false, err
	}
	return DecodeField[bool](raw, key, "a boolean")
}

// OptionalUint returns an integer from 0 to limit, or absent if the key is missing or null.
// Fractions, strings and booleans are refused.
func (o Object) OptionalUint(key string, limit, absent uint64) (uint64, error) {
	value, err := OptionalField(o, key, "an integer from 0 to "+strconv.FormatUint(limit, 10), absent)
	if err == nil && value > limit {
		err = command.Errorf(command.CodeInvalidObject, "'%s' is over %d", key, limit)
	}
	return value, err
}

// OptionalInt returns an integer, or absent if the key is missing or null.
func (o Object) OptionalInt(key string, absent int64) (int64, error) {
	return OptionalField(o, key, "an integer", absent)
}

// OptionalStrings returns a list of strings, nil if the key is missing or null, of at most limit
// items.
func (o Object) OptionalStrings(key string, limit int) ([]string, error) {
	if !o.Has(key) {
		return nil, nil
	}
	return DecodeStrings(o[key], key, limit)
}

// OptionalObject returns an object, nil if the key is missing or null.
func (o Object) OptionalObject(key string) (Object, error) {
	return OptionalField[Object](o, key, "an object", nil)
}

// OptionalField decodes the value of a key as a T, or returns absent if the key is missing or null. want describes
// the expected type for error messages.
func OptionalField[T any](o Object, key, want string, absent T) (T, error) {
	if !o.Has(key) {
		return absent, nil
	}
	return DecodeField[T](o[key], key, want)
}

// DecodeField decodes the value of a key. For null or a value of another type, it returns CodeInvalidObject
// with want, such as "a string", in the message.
func DecodeField[T any](raw json.RawMessage, key, want string) (T, error) {
	var value T
	scanner := jsonScanner{b: plainInteger(raw)}
	// json.Unmarshal would silently ignore null.
	if bytes.Equal(raw, []byte("null")) || scanner.decodeValue(&value) != nil || scanner.expectEnd() != nil {
		var zero T
		return zero, command.Errorf(command.CodeInvalidObject, "'%s' must be %s, not %s", key, want, Abridge(raw))
	}
	return value, nil
}

// Abridge shortens a value for use in an error message.
func Abridge(raw []byte) string {
	const limit = 60
	if len(raw) > limit {
		return string(bytes.ToValidUTF8(raw[:limit], nil)) + "..."
	}
	return string(raw)
}

// CheckJSON returns an error unless raw is one JSON value in valid UTF-8 that begins with the byte
// first; 0 allows any value. kind names the expected value in the message.
func CheckJSON(raw []byte, first byte, kind string) error {
	if !utf8.Valid(raw) || !json.Valid(raw) {
		if hasOnlyLetters(raw) { // Rucio's own tests compare the whole message for such a body
			return command.Errorf(command.CodeInvalidJSON, "cannot decode json parameter %s", kind)
		}
		return command.Errorf(command.CodeInvalidJSON, "cannot decode json parameter %s: %s", kind, describeFault(raw))
	}
	if trimmed := bytes.TrimLeft(raw, " \t\r\n"); first != 0 && trimmed[0] != first {
		return command.Errorf(command.CodeInvalidBody, "body must be a json %s", kind)
	}
	return nil
}

// FlexibleBool returns a boolean that may also be written as 0 or 1, or as a string. It returns absent if the
// key is missing or null.
func (o Object) FlexibleBool(key string, absent bool) (bool, error) {
	if !o.Has(key) {
		return absent, nil
	}
	if IsNested(o[key]) {
		return false, NotBool(key, Abridge(o[key]))
	}
	var value any
	if err := json.Unmarshal(o[key], &value); err != nil {
		return false, command.Errorf(command.CodeInvalidBody, "'%s' must be a boolean type.", key)
	}
	if text, ok := value.(string); ok {
		value = names.NormalizeAttribute(text)
	}
	switch value {
	case true, "true", "1", 1.0:
		return true, nil
	case false, "false", "0", 0.0:
		return false, nil
	}
	return false, NotBool(key, Abridge(o[key]))
}

// NotBool returns the error for a value that is not a boolean.
func NotBool(key, value string) error {
	return command.Errorf(command.CodeInvalidBody, "'%s' must be a boolean type: true or false, not '%.64s'", key, value)
}

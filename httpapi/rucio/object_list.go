package rucio

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"

	"github.com/dapple-catalogue/dapple/command"
)

// ObjectsOfBody splits a body that must be a JSON array of at most limit objects. In error messages, kind is
// the word for the body, and what the word for its items.
func ObjectsOfBody(raw []byte, kind, what string, limit int) ([]Object, error) {
	items, err := DecodeItems[Object](raw, what, limit)
	if err != nil {
		return nil, cmp.Or(CheckJSON(raw, '[', kind), err)
	}
	return items, nil
}

// OptionalItems returns a list of at most limit objects, or nil if the key is missing.
func OptionalItems(fields Object, key string, limit int) ([]Object, error) {
	raw, found := fields[key]
	if !found {
		return nil, nil
	}
	items, err := DecodeItems[json.RawMessage](raw, key, limit)
	if err != nil {
		return nil, err
	}
	objects := make([]Object, len(items))
	for i, item := range items {
		if objects[i], err = DecodeField[Object](item, key, "a list of objects"); err != nil {
			return nil, err
		}
	}
	return objects, nil
}

// RequiredItems decodes the JSON array under key into values of T. It returns an error if the key is missing, and a
// LongListError if the array has more than limit items.
func RequiredItems[T any](o Object, key string, limit int) ([]T, error) {
	raw, err := o.Required(key)
	if err != nil {
		return nil, err
	}
	return DecodeItems[T](raw, key, limit)
}

// LongListError reports that a list in a request has more items than the server setting --max-items allows. All
// lists of a request count against that limit together, so the message gives the number of items that were still
// allowed for this list. The HTTP response adds the setting's name and value.
type LongListError struct{ refusal error }

// Error implements error.
func (e *LongListError) Error() string { return e.refusal.Error() }

// Unwrap returns the underlying error, which carries the error code.
func (e *LongListError) Unwrap() error { return e.refusal }

// FixedLimit unwraps a LongListError, so that the response does not mention --max-items. Use it for a list whose
// limit is a constant. It returns other errors unchanged.
func FixedLimit(err error) error {
	if long, ok := errors.AsType[*LongListError](err); ok {
		return long.refusal
	}
	return err
}

// DecodeItems decodes a list of at most limit items into values of T. A longer list is a LongListError. Use
// pointer fields in T to distinguish missing from zero. Unsigned fields refuse negative numbers and fractions.
// what names the list in errors.
func DecodeItems[T any](raw json.RawMessage, what string, limit int) ([]T, error) {
	scanner := jsonScanner{b: raw}
	if scanner.peekByte() != '[' {
		return nil, command.Errorf(command.CodeInvalidObject, "'%s' must be a list, not %s", what, Abridge(raw))
	}
	var items []T
	err := scanner.readArray(func(i int) error {
		if i >= limit {
			return &LongListError{command.Errorf(command.CodeTooManyItems, "'%s' has more than %d items", what, limit)}
		}
		var zero T
		items = append(items, zero)
		if err := scanner.decodeValue(&items[i]); err != nil {
			return itemError(err, what, i)
		}
		return nil
	})
	if err = cmp.Or(err, scanner.expectEnd()); err != nil {
		return nil, err
	}
	return items, nil
}

// DecodeStrings decodes a JSON array of at most limit strings, of which none may be null. A longer array is a
// LongListError. what names the list in errors.
func DecodeStrings(raw json.RawMessage, what string, limit int) ([]string, error) {
	items, err := DecodeItems[*string](raw, what, limit)
	if err != nil {
		return nil, err
	}
	texts := make([]string, len(items))
	for i, item := range items {
		if item == nil {
			return nil, command.Errorf(command.CodeInvalidObject, "'%s[%d]' must be a string, not null", what, i)
		}
		texts[i] = *item
	}
	return texts, nil
}

func itemError(err error, what string, index int) error {
	mismatch, ok := errors.AsType[*json.UnmarshalTypeError](err)
	if !ok {
		return command.Errorf(command.CodeInvalidObject, "%s[%d]: %v", what, index, err)
	}
	at := fmt.Sprintf("%s[%d]", what, index)
	if mismatch.Field != "" {
		at += "." + mismatch.Field
	}
	return command.Errorf(command.CodeInvalidObject,
		"'%s' must be %s, not %s", at, kindName(mismatch.Type.Kind()), mismatch.Value)
}

// kindName describes the JSON values that fit a Go kind, for an error message.
func kindName(kind reflect.Kind) string {
	switch kind {
	case reflect.String:
		return "a string"
	case reflect.Bool:
		return "a boolean"
	case reflect.Uint, reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64:
		return "an integer that is not negative"
	case reflect.Int, reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		return "an integer"
	case reflect.Float32, reflect.Float64:
		return "a number"
	case reflect.Slice, reflect.Array:
		return "a list"
	default:
		return "an object"
	}
}

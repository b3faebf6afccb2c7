package rucio

import (
	"bytes"
	"encoding/json"
	"slices"

	"github.com/dapple-catalogue/dapple/command"
)

// Fields reads an object field by field and keeps the first error, so that a handler checks for it once,
// after the last field. Its methods are those of Object. They also note in a KeyRecord which keys were read, which a
// direct access to the Object does not.
//
//	body := req.BodyFields()
//	add := &command.AddScope{Name: body.RequiredString("name"), Account: body.OptionalString("account")}
//	req.ProposeCreated(command.TypeAddScope, add) // or responds with the error
type Fields struct {
	Object
	// Err is the first error. If it is set, the values that were read must not be used.
	Err error

	record *KeyRecord
	unread map[string]bool // the keys of this object that the record counts as unused
}

// Check stores err in Err, unless Err is already set.
func (f *Fields) Check(err error) {
	if f.Err == nil {
		f.Err = err
	}
}

// Has reports whether the key is present and not null. A null counts as read.
func (f Fields) Has(key string) bool {
	has := f.Object.Has(key)
	if !has {
		f.Use(key)
	}
	return has
}

// Required returns the raw value of a required key. The value may be null.
func (f Fields) Required(key string) (json.RawMessage, error) { return f.Use(key).Required(key) }

// RequiredBool returns the boolean under a required key.
func (f Fields) RequiredBool(key string) (bool, error) { return f.Use(key).RequiredBool(key) }

// OptionalObject returns an object, nil if the key is missing or null. Open it unless its keys are data.
func (f Fields) OptionalObject(key string) (Object, error) { return f.Use(key).OptionalObject(key) }

// OptionalItems returns a list of at most limit objects, or nil if the key is missing. Open each of them.
func (f *Fields) OptionalItems(key string, limit int) ([]Object, error) {
	return OptionalItems(f.Use(key), key, limit)
}

// Raw returns the value of a key without decoding it, or nil if the key is missing.
func (f *Fields) Raw(key string) json.RawMessage { return f.Use(key)[key] }

// DID returns the required fields scope and name, as ReadDID does.
func (f *Fields) DID() (scope, name string, err error) { return ReadDID(f.Use("scope", "name")) }

// Require checks that the keys are present. Their values may be null.
func (f *Fields) Require(keys ...string) { f.Check(f.Object.Require(keys...)) }

// RequireValue checks that a key is present and not null.
func (f *Fields) RequireValue(key string) { f.Check(f.Object.RequireValue(key)) }

// RequiredString returns the string under a required key.
func (f *Fields) RequiredString(key string) string {
	value, err := f.Use(key).RequiredString(key)
	f.Check(err)
	return value
}

// OptionalString returns a string, "" if the key is missing or null.
func (f *Fields) OptionalString(key string) string {
	value, err := f.Use(key).OptionalString(key)
	f.Check(err)
	return value
}

// OptionalBool returns a boolean, or absent if the key is missing or null.
func (f *Fields) OptionalBool(key string, absent bool) bool {
	value, err := f.Use(key).OptionalBool(key, absent)
	f.Check(err)
	return value
}

// FlexibleBool is OptionalBool for a boolean that may be written as 0, 1 or a text.
func (f *Fields) FlexibleBool(key string, absent bool) bool {
	value, err := f.Use(key).FlexibleBool(key, absent)
	f.Check(err)
	return value
}

// OptionalUint returns an integer from 0 to limit, or absent if the key is missing or null.
func (f *Fields) OptionalUint(key string, limit, absent uint64) uint64 {
	value, err := f.Use(key).OptionalUint(key, limit, absent)
	f.Check(err)
	return value
}

// OptionalInt returns an integer, or absent if the key is missing or null.
func (f *Fields) OptionalInt(key string, absent int64) int64 {
	value, err := f.Use(key).OptionalInt(key, absent)
	f.Check(err)
	return value
}

// OptionalTime returns a time in microseconds since 1970, 0 if the key is missing, null or empty.
func (f *Fields) OptionalTime(key string) int64 {
	text := f.OptionalString(key)
	if text == "" {
		return 0
	}
	micros, err := ParseTime(key, text)
	f.Check(err)
	return micros
}

// Strings returns the list of at most limit strings under a key, or nil if the key is missing. It refuses null.
func (f *Fields) Strings(key string, limit int) []string {
	raw, found := f.Use(key)[key]
	if !found {
		return nil
	}
	texts, err := DecodeStrings(raw, key, limit)
	f.Check(err)
	return texts
}

// CheckGuess refuses a body that has its items under a wrong key, such as "pfn" for "pfns", because the request
// would succeed and do nothing. right is the correct key, and items the number of items found under it. known are
// the route's other keys that hold lists or objects. Other unknown keys are ignored, as in Rucio.
func (f *Fields) CheckGuess(items int, right string, known ...string) {
	if items > 0 {
		return
	}
	first, found := "", false // a sorted copy of all keys would add megabytes to the largest bodies
	for key, value := range f.Object {
		if key != right && !slices.Contains(known, key) && namesItems(key, value) && (!found || key < first) {
			first, found = key, true
		}
	}
	if found {
		f.Check(command.Errorf(command.CodeInvalidValue, "the key '%.64s' is unknown, and the request names nothing: list the items under '%s'", first, right))
	}
}

// namesItems reports whether a JSON value in a request body looks as if it names the files or other items to act
// on: a non-empty list or object, or a string under a key such as "pfn".
func namesItems(key string, value []byte) bool {
	if len(bytes.Trim(value, "[]{}\" \t\r\n")) == 0 {
		return false
	}
	return value[0] == '[' || value[0] == '{' || value[0] == '"' && slices.Contains([]string{"pfn", "url", "path", "did", "name"}, key)
}

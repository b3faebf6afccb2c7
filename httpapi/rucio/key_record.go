package rucio

import (
	"encoding/json"
	"maps"
	"reflect"
	"slices"
	"strings"
)

// maxRecordedKeys bounds the memory of a KeyRecord. It is far more than a route reads and a response names together.
const maxRecordedKeys = 256

// KeyRecord finds the keys of a request body that have no effect. Each key of an opened object counts as unused until
// the handler reads it, so a route needs no list of its keys. An object that is never opened, such as metadata, is data.
// The zero value is ready to use, and a nil KeyRecord records nothing.
type KeyRecord struct {
	// unused counts, for each key, the objects in which it is unused.
	unused map[string]int
}

// Open returns a reader for one object of the body.
func (r *KeyRecord) Open(object Object) *Fields {
	f := &Fields{Object: object, record: r, unread: map[string]bool{}}
	for key := range object {
		if r.count(key) {
			f.unread[key] = true
		}
	}
	return f
}

// OpenAll calls Open for each object of a list.
func (r *KeyRecord) OpenAll(objects []Object) []*Fields {
	all := make([]*Fields, len(objects))
	for i, object := range objects {
		all[i] = r.Open(object)
	}
	return all
}

// Ignore records keys as unused, even if the handler reads them.
func (r *KeyRecord) Ignore(keys ...string) {
	for _, key := range keys {
		r.count(key)
	}
}

// count adds one unused occurrence of a key. It returns false if the record is full.
func (r *KeyRecord) count(key string) bool {
	if r == nil || len(r.unused) == maxRecordedKeys {
		return false
	}
	if r.unused == nil {
		r.unused = map[string]int{}
	}
	r.unused[key]++
	return true
}

// Unused returns, in order, the keys that have had no effect in at least one object.
func (r *KeyRecord) Unused() []string {
	if len(r.unused) == 0 {
		return nil
	}
	return slices.Sorted(maps.Keys(r.unused))
}

// Open returns a reader for another object of the same body. That reader has an Err of its own.
func (f *Fields) Open(object Object) *Fields { return f.record.Open(object) }

// Use records that the keys take effect, and returns the object, for a function that reads them from there.
func (f *Fields) Use(keys ...string) Object {
	for _, key := range keys {
		if !f.unread[key] {
			continue
		}
		delete(f.unread, key)
		if f.record.unused[key]--; f.record.unused[key] == 0 {
			delete(f.record.unused, key)
		}
	}
	return f.Object
}

// UseAll is Use for all keys. The caller must refuse unknown keys, or treat them as data.
func (f *Fields) UseAll() Object { return f.Use(slices.Collect(maps.Keys(f.unread))...) }

// RequiredStructs is RequiredItems for a struct type. It records the keys for which T has no field as unused.
func RequiredStructs[T any](f *Fields, key string, limit int) ([]T, error) {
	items, err := RequiredItems[T](f.Use(key), key, limit)
	if err != nil {
		return nil, err
	}
	known := map[string]bool{}
	for _, field := range reflect.VisibleFields(reflect.TypeFor[T]()) {
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		known[name] = !field.Anonymous
	}
	f.record.IgnoreUnknown(f.Object[key], known)
	return items, nil
}

// IgnoreUnknown records the keys of a JSON object, or of the objects in a list, as unused unless known has them in
// lower case. It stops at an error of syntax.
func (r *KeyRecord) IgnoreUnknown(raw json.RawMessage, known map[string]bool) {
	scanner := jsonScanner{b: raw}
	readItem := func(int) error {
		if scanner.peekByte() != '{' {
			return scanner.skipValue()
		}
		return scanner.readObject(func(key []byte) error {
			if !known[strings.ToLower(string(key))] {
				r.Ignore(string(key))
			}
			return scanner.skipValue()
		})
	}
	if scanner.peekByte() == '[' {
		_ = scanner.readArray(readItem)
	} else {
		_ = readItem(0)
	}
}

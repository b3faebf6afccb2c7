package invariants

import (
	"bytes"
	"fmt"
)

// A check of a record is a series of assertions. The first one that fails panics, and runCheck turns
// the panic into an error. Callbacks of the store's scans return errors instead, because a panic would
// leave the scan open.

// failure is the value with which a failed assertion panics, to abort a check of the catalogue's invariants.
type failure struct{ err error }

// violation is the error for a stored record that breaks an invariant of the catalogue. Any other error of a check
// is a failure of the store, or a record that does not parse.
type violation struct{ text string }

func (v *violation) Error() string { return v.text }

func newViolation(format string, args ...any) error { return &violation{fmt.Sprintf(format, args...)} }

// runCheck runs a check and returns the error of the assertion that failed, or nil.
func runCheck(check func()) (err error) {
	defer func() {
		switch r := recover().(type) {
		case nil:
		case failure:
			err = r.err
		default:
			panic(r)
		}
	}()
	check()
	return nil
}

// must aborts the running check of the catalogue's invariants with a panic if err is not nil.
func must(err error) {
	if err != nil {
		panic(failure{err})
	}
}

// mustGet returns value. If err is not nil, it aborts the running check of the catalogue's invariants with a panic.
func mustGet[T any](value T, err error) T {
	must(err)
	return value
}

// mustGet2 is mustGet for two values.
func mustGet2[T, U any](first T, second U, err error) (T, U) {
	must(err)
	return first, second
}

// require ends the check with a violation unless ok is set.
func require(ok bool, format string, args ...any) {
	if !ok {
		must(newViolation(format, args...))
	}
}

// requireCanonical requires that a stored record equals its canonical encoding.
func requireCanonical(stored, canonical []byte) {
	require(bytes.Equal(stored, canonical), "the encoding is not canonical: %x, want %x", stored, canonical)
}

// mustParse decodes a record and requires that its encoding is canonical.
func mustParse[T any](value []byte, parse func([]byte) (T, error), encode func([]byte, T) []byte) T {
	record := mustGet(parse(value))
	requireCanonical(value, encode(nil, record))
	return record
}

// requireValue requires that a key exists and has the value want. The parameter what names the record
// in the violation.
func (c *invariants) requireValue(key, want []byte, what string) {
	value, found := mustGet2(c.v.Get(key))
	require(found, "%s is missing", what)
	require(bytes.Equal(value, want), "%s is %q, want %q", what, value, want)
}

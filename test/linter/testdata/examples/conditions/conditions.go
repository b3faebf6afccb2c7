// Package conditions has conditions that are refused in new lines, and similar ones that are allowed.
package conditions

import (
	"errors"
	"io"
	"io/fs"
)

// Errors has errors that are checked together with something else.
func Errors(err, failure error, pathError *fs.PathError, file io.Closer, a, b bool) []bool {
	return []bool{
		err != nil || a,              // want conditions
		a || failure != nil,          // want conditions
		a || err != nil || b,         // want conditions
		a || (err != nil),            // want conditions
		a && (b || err != nil),       // want conditions
		pathError != nil || a,        // want conditions
		file.Close() != nil || a,     // want conditions
		err != nil || failure != nil, // want conditions conditions
		nil != err || a,              //nolint:staticcheck // want conditions
	}
}

// Mixed has both operators without parentheses.
func Mixed(a, b, c, d bool) []bool {
	return []bool{
		a && b || c,        // want conditions
		a || b && c && d,   // want conditions
		a && (b || c && d), // want conditions
		a || // want conditions
			b && c,
	}
}

// Allowed has no finding.
func Allowed(err error, pointer *int, a, b, c bool) []bool {
	return []bool{
		err == nil && a,
		err != nil && a,
		err == nil || errors.Is(err, io.EOF),
		(err != nil && a) || b,
		pointer != nil || a,
		a && (b || c),
		a || !(b && c), //nolint:staticcheck // a reason
		a || b || c,
	}
}

// NotAnError has a variable that only has the name of an error.
func NotAnError(err *int, a bool) bool { return err != nil || a }

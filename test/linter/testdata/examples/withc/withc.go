// Package withc goes through cgo before the linters see it.
package withc

// static int one(void) { return 1; }
import "C"

import "os"

// One calls C.
func One() int {
	os.Remove("a")       // want errcheck
	os.Remove("recieve") //nolint:errcheck // want misspell
	return int(C.one())
}

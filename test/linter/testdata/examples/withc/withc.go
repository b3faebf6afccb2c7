// Package withc goes through cgo before the linters see it.
package withc

// static int one(void) { return 1; }
// static void take(void *p) {}
import "C"

import (
	"os"
	"unsafe"
)

// One calls C.
func One() int {
	os.Remove("a")       // want errcheck
	os.Remove("recieve") //nolint:errcheck // want misspell
	return int(C.one())
}

// Pass gives C a pointer to a pointer of Go.
func Pass(m map[int]int) {
	C.take(unsafe.Pointer(&m)) // want govet/cgocall
}

package testrun

import (
	"os"
	"testing"
)

// wantsLong is read before TestMain runs, which may clear the variables that dapple would warn about.
var wantsLong = os.Getenv("DAPPLE_LONG") != ""

// Long reports whether the tests run at full size, as they do in make test-all and in CI.
// It reads the variable again, because Go's test cache notices only what is read while the tests run.
func Long() bool { return (os.Getenv("DAPPLE_LONG") != "" || wantsLong) && !testing.Short() }

// OnlyLong skips a costly test, unless the tests run at full size.
func OnlyLong(t testing.TB) {
	t.Helper()
	if !Long() {
		t.Skip("it is costly, and needs DAPPLE_LONG")
	}
}

// Slow skips a test that takes seconds if -short is given.
func Slow(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip("it is slow, and -short is given")
	}
}

// Package testrun sets how the tests of a package run. Only tests import it.
package testrun

import (
	"flag"
	"os"
	"strconv"
	"testing"
)

// AtOnce lets n parallel tests of a package run at a time, unless -parallel is given: tests that wait leave
// the processors idle. Call it in TestMain.
func AtOnce(n int) {
	testing.Init()
	flag.Parse()
	given := false
	flag.Visit(func(f *flag.Flag) { given = given || f.Name == "test.parallel" })
	if !given {
		_ = flag.Set("test.parallel", strconv.Itoa(n)) // which takes every number
	}
}

// DefaultCollector undoes the garbage collector's settings of .ci/run for the processes that the tests start, so that
// these use as much memory as in production. Call it in TestMain.
func DefaultCollector() {
	_ = os.Unsetenv("GOGC")
	_ = os.Unsetenv("GOMEMLIMIT")
}

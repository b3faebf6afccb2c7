package main

import (
	"cmp"
	"fmt"
	"io"
	"slices"
)

// shownTests is how many of the slowest tests are printed.
const shownTests = 20

// timing is how long a package's tests, or one test, ran. It includes no compiling.
type timing struct {
	name    string
	seconds float64
}

// printTimes prints the time of each package, and of the slowest tests.
func printTimes(out io.Writer, found results) {
	printSlowest(out, "package", found.packages, len(found.packages))
	printSlowest(out, "test", found.tests, shownTests)
}

func printSlowest(out io.Writer, kind string, timings []timing, limit int) {
	if len(timings) == 0 {
		return
	}

	slowestFirst := slices.SortedFunc(slices.Values(timings), func(a, b timing) int {
		return cmp.Or(cmp.Compare(b.seconds, a.seconds), cmp.Compare(a.name, b.name))
	})

	fmt.Fprintf(out, "\nseconds  %s\n", kind)
	for _, t := range slowestFirst[:min(limit, len(timings))] {
		fmt.Fprintf(out, "%7.1f  %s\n", t.seconds, t.name)
	}
}

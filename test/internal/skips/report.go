package main

import (
	"fmt"
	"io"
	"maps"
	"slices"
)

// report prints each reason once. A skip with an unexpected reason is printed as a failed test, and causes an error.
func report(out io.Writer, skips []skip, isExpected func(reason string) bool) error {
	testsByReason := map[string][]string{}
	unexpected := 0
	for _, s := range skips {
		if isExpected(s.reason) {
			testsByReason[s.reason] = append(testsByReason[s.reason], s.test)
			continue
		}

		unexpected++
		fmt.Fprintf(out, "--- FAIL: %s must run here, but was skipped: %s\n", s.test, s.reason)
	}

	for _, reason := range slices.Sorted(maps.Keys(testsByReason)) {
		tests := testsByReason[reason]
		fmt.Fprintf(out, "SKIP %s (%d in all): %s\n", tests[0], len(tests), reason)
	}

	if unexpected > 0 {
		return fmt.Errorf("tests that were skipped for an unexpected reason: %d", unexpected)
	}

	return nil
}

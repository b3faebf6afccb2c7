package main

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
)

// report prints each reason once. A skip whose reason contains none of the expected texts is printed as a failed test,
// and causes an error.
func report(out io.Writer, skips []skip, expected []string) error {
	testsByReason := map[string][]string{}
	unexpected := 0
	for _, s := range skips {
		isExpected := slices.ContainsFunc(expected, func(text string) bool { return strings.Contains(s.reason, text) })
		if isExpected {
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

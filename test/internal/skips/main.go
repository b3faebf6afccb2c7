// Command skips reads the events of go test -json, and fails if a test was skipped for an unexpected reason.
// It prints what go test prints without -v, the reasons for which tests were skipped,
// and the times of the packages and of the slowest tests.
//
//	go test -json ./... | go run ./test/internal/skips [FILE]
//
// FILE lists the expected reasons, each whole on a line. Without it, every reason is accepted.
package main

import (
	"fmt"
	"os"
	"strings"
)

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "skips:", err)
		os.Exit(1)
	}
}

func run(args []string) error {
	isExpected := func(string) bool { return true }
	if len(args) > 0 {
		list, err := os.ReadFile(args[0])
		if err != nil {
			return err
		}
		isExpected = listedIn(string(list))
	}

	found, err := printEvents(os.Stdout, os.Stdin)
	if err != nil {
		return err
	}

	defer printTimes(os.Stdout, found)
	return report(os.Stdout, found.skips, isExpected)
}

// listedIn returns a function that reports whether a reason is a line of the list. Comments and empty lines do not count.
func listedIn(list string) func(reason string) bool {
	reasons := map[string]bool{}
	for line := range strings.Lines(list) {
		line = strings.TrimSpace(line)
		if line != "" && !strings.HasPrefix(line, "#") {
			reasons[line] = true
		}
	}

	return func(reason string) bool { return reasons[reason] }
}

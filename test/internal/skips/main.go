// Command skips reads the events of go test -json, and fails if a test was skipped for an unexpected reason.
// It prints what go test prints without -v, and then the reasons for which tests were skipped.
//
//	go test -json ./... | go run ./test/internal/skips [FILE]
//
// FILE lists the expected reasons, one per line. Without it, every reason is accepted.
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
	expected := []string{""} // every reason contains it
	if len(args) > 0 {
		list, err := os.ReadFile(args[0])
		if err != nil {
			return err
		}
		expected = parseReasons(string(list))
	}

	skips, err := printEvents(os.Stdout, os.Stdin)
	if err != nil {
		return err
	}

	return report(os.Stdout, skips, expected)
}

// parseReasons returns the lines of a list, without comments and empty lines.
func parseReasons(list string) (reasons []string) {
	for line := range strings.Lines(list) {
		line = strings.TrimSpace(line)
		if line != "" && !strings.HasPrefix(line, "#") {
			reasons = append(reasons, line)
		}
	}

	return reasons
}

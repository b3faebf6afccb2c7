// Command mutants plants one bug at a time, and fails unless a suite of tests catches each bug.
// Run it with scripts/mutants SUITE [NAME...].
//
// A mutant is a patch in the folder testdata/mutants of its suite. The compiler gets the patched files
// as an overlay, so the files of the project stay unchanged. The text above the diff describes the
// bug, and has these lines:
//
//	check: REGEXP   the failure that the suite must report, because any other failure proves nothing.
//	                With several such lines, the suite must report all of these failures
//	run: REGEXP     optional: the tests to run, as for go test -run
package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"os/signal"
	"regexp"
	"slices"
	"strings"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	err := run(ctx, os.Args[1:])
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "mutants:", err)
		os.Exit(1)
	}
}

// run tries the mutants that the arguments name. The working directory must be the root of the project.
func run(ctx context.Context, args []string) error {
	if len(args) == 0 || suites[args[0]] == nil {
		return fmt.Errorf("usage: scripts/mutants %s [NAME...]", strings.Join(slices.Sorted(maps.Keys(suites)), "|"))
	}
	s := suites[args[0]]
	mutants, err := s.readMutants(args[1:])
	if err != nil {
		return err
	}
	var failed []string
	for _, m := range mutants {
		report, err := s.try(ctx, m)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err != nil {
			failed, report = append(failed, m.name), "FAILED: "+err.Error()
		}
		fmt.Printf("%s: %s\n", m.name, report)
	}
	if len(failed) > 0 {
		return fmt.Errorf("%d of %d mutants were not caught: %s", len(failed), len(mutants), strings.Join(failed, " "))
	}
	return nil
}

// try builds the suite with a mutant, and runs it until it catches the mutant. It returns the suite's report.
func (s *suite) try(ctx context.Context, m *mutant) (string, error) {
	dir, err := os.MkdirTemp("", "dapple-mutant-")
	if err != nil {
		return "", err
	}
	defer func() { _ = os.RemoveAll(dir) }() // a leftover temporary folder does not change the verdict
	program, err := m.build(ctx, s.folder, dir)
	if err != nil {
		return "", err
	}
	attempts, lastFailure := s.attempts(), []byte("none")
	for i, flags := range attempts {
		if m.run != "" {
			flags = append(flags, "-test.run", m.run)
		}
		tests := exec.CommandContext(ctx, program, flags...)
		tests.Dir = s.folder
		output, err := tests.CombinedOutput()
		if err == nil {
			continue
		}
		if _, ran := errors.AsType[*exec.ExitError](err); !ran {
			return "", err
		}
		if reports := findReports(output, m.checks); reports != nil {
			same, err := s.checkUnchanged(ctx, output)
			return fmt.Sprintf("caught in attempt %d of %d\n%s%s", i+1, len(attempts), strings.Join(reports, "\n"), same), err
		}
		lastFailure = output
	}
	return "", fmt.Errorf("not caught in %d attempts; last other failure: %.3000s", len(attempts), lastFailure)
}

// checkUnchanged compares the suite's unchanged line in a mutant's output with that of a run without a mutant. It
// returns a line for the report.
func (s *suite) checkUnchanged(ctx context.Context, output []byte) (string, error) {
	if s.unchanged == "" {
		return "", nil
	}
	line := regexp.MustCompile(s.unchanged)
	if s.baseline == "" {
		plain, err := exec.CommandContext(ctx, "go", append([]string{"test", "-vet=off", "./" + s.folder}, s.flags...)...).CombinedOutput()
		if err != nil {
			return "", fmt.Errorf("the tests fail without a mutant: %w\n%.3000s", err, plain)
		}
		s.baseline = string(line.Find(plain))
	}
	if found := string(line.Find(output)); found == "" || found != s.baseline {
		return "", fmt.Errorf("the mutant has changed %q to %q", s.baseline, found)
	}
	return "\n    unchanged: " + s.baseline, nil
}

// findReports returns one line of the output for each check, or nil if a check has not failed.
func findReports(output []byte, checks []*regexp.Regexp) (reports []string) {
	for _, check := range checks {
		found := check.Find(output)
		if found == nil {
			return nil
		}
		reports = append(reports, fmt.Sprintf("    %.300s", strings.TrimSpace(string(found))))
	}
	return reports
}

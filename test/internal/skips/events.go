package main

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// event is a line of go test -json.
type event struct {
	Action, Package, Test, Output string
	Elapsed                       float64 // in seconds
}

// skip is a test, or a part of one, that did not run.
type skip struct {
	test, reason string
}

var (
	// logLine matches the first line of a message of testing.T, which is how a test gives its reason to skip.
	logLine = regexp.MustCompile(`^\s+\w+\.go:\d+: (.*)`)
	// skippedPart matches the message of a test or a TestMain that leaves out a part, and continues.
	skippedPart = regexp.MustCompile(`^(?:\s+\w+\.go:\d+: )?(SKIP\b.*)`)
)

// results is what the summary needs of a run.
type results struct {
	skips []skip
	// packages and tests have the times. A subtest counts only as a part of its test.
	packages, tests []timing
}

// printer holds the output of each running test until its result is known.
type printer struct {
	out io.Writer
	// held has the lines by package and test. Lines outside of any test have an empty test name.
	held map[string]map[string][]string
	results
}

// printEvents prints the result of each package and the output of failed tests, and returns the skips and the times.
// Lines that are not events, such as those of make, pass unchanged.
func printEvents(out io.Writer, events io.Reader) (results, error) {
	p := printer{out: out, held: map[string]map[string][]string{}}
	lines := bufio.NewReader(events)
	for {
		line, err := lines.ReadBytes('\n')

		var e event
		if json.Unmarshal(line, &e) == nil {
			p.handle(e)
		} else {
			p.print(string(line))
		}

		if errors.Is(err, io.EOF) {
			return p.results, nil
		}
		if err != nil {
			return results{}, fmt.Errorf("read the events: %w", err)
		}
	}
}

func (p *printer) handle(e event) {
	switch e.Action {
	case "build-output":
		p.print(e.Output)
	case "output":
		p.hold(e)
	case "pass", "fail", "skip":
		p.noteTime(e)
		if e.Test == "" {
			p.endPackage(e)
		} else {
			p.endTest(e)
		}
	}
}

func (p *printer) hold(e event) {
	if strings.HasPrefix(e.Output, "=== ") { // RUN, PAUSE, CONT or NAME
		return
	}

	if p.held[e.Package] == nil {
		p.held[e.Package] = map[string][]string{}
	}
	p.held[e.Package][e.Test] = append(p.held[e.Package][e.Test], e.Output)
}

func (p *printer) noteTime(e event) {
	if e.Action == "skip" || strings.Contains(e.Test, "/") {
		return
	}

	if e.Test == "" {
		p.packages = append(p.packages, timing{e.Package, e.Elapsed})
	} else {
		p.tests = append(p.tests, timing{e.Package + "." + e.Test, e.Elapsed})
	}
}

func (p *printer) endTest(e event) {
	lines := p.held[e.Package][e.Test]
	delete(p.held[e.Package], e.Test)

	name := e.Package + "." + e.Test
	switch e.Action {
	case "fail":
		p.print(lines...)
	case "skip":
		p.skips = append(p.skips, skip{name, lastMessage(lines)})
	default:
		p.noteSkippedParts(name, lines)
	}
}

func (p *printer) endPackage(e event) {
	tests := p.held[e.Package]
	delete(p.held, e.Package)

	if e.Action == "fail" {
		// Tests are still held if a panic or a timeout has ended them. The package's own lines come last.
		for _, test := range slices.Backward(slices.Sorted(maps.Keys(tests))) {
			p.print(tests[test]...)
		}
		return
	}

	own := tests[""]
	p.noteSkippedParts(e.Package, own)
	if len(own) > 0 {
		p.print(own[len(own)-1])
	}
}

func (p *printer) noteSkippedParts(name string, lines []string) {
	for _, line := range lines {
		if match := skippedPart.FindStringSubmatch(line); match != nil {
			p.skips = append(p.skips, skip{name, match[1]})
		}
	}
}

func (p *printer) print(lines ...string) {
	_, _ = io.WriteString(p.out, strings.Join(lines, "")) // the exit code does not depend on it
}

// lastMessage returns the last message that a test has logged.
func lastMessage(lines []string) string {
	for _, line := range slices.Backward(lines) {
		if match := logLine.FindStringSubmatch(line); match != nil {
			return match[1]
		}
	}

	return "it gives no reason"
}

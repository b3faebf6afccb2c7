package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// diagnostic is a finding in the output of go vet -json.
type diagnostic struct{ Category, Posn, End, Message string }

// report prints the results of go vet -json for the module in a folder, and reports whether the module has passed.
// It drops the findings of the linter conditions that touch no line which is new or changed since a commit.
func report(output io.Writer, results io.Reader, module, since string) (passed bool, err error) {
	var changed lineNumbers
	if _, err = git(module, nil, "cat-file", "-t", since); err != nil {
		fmt.Fprintf(output, "SKIP the linter %s: it needs a clone with the history since commit %.9s (%v)\n", conditions, since, err)
	} else if changed, err = newLines(module, since); err != nil {
		return false, err
	}

	passed = true
	for decoder := json.NewDecoder(results); ; {
		var packages map[string]map[string]json.RawMessage
		if err = decoder.Decode(&packages); errors.Is(err, io.EOF) {
			return passed, nil
		} else if err != nil {
			return false, fmt.Errorf("reading the output of go vet: %w", err)
		}

		for pkg, analyzers := range packages {
			for analyzer, result := range analyzers {
				for _, d := range diagnosticsThatCount(pkg, analyzer, result, changed) {
					fmt.Fprintf(output, "%s: %s\n", strings.TrimPrefix(d.Posn, module+"/"), d.Message)
					passed = false
				}
			}
		}
	}
}

// diagnosticsThatCount reads the result of one analyzer, which is a list of findings or the analyzer's failure.
func diagnosticsThatCount(pkg, analyzer string, result json.RawMessage, changed lineNumbers) (counted []diagnostic) {
	var all []diagnostic
	if json.Unmarshal(result, &all) != nil {
		return []diagnostic{{Posn: pkg + ": " + analyzer, Message: strings.Join(strings.Fields(string(result)), " ")}}
	}

	if analyzer != conditions {
		return all
	}

	for _, d := range all {
		first, last := lineOf(d.Posn), lineOf(d.End)
		if slices.ContainsFunc(changed[d.Category], func(line int) bool { return first <= line && line <= last }) {
			d.Posn = d.Category + lineAndColumn.FindString(d.Posn)
			counted = append(counted, d)
		}
	}

	return counted
}

var lineAndColumn = regexp.MustCompile(`:(\d+)(:\d+)?$`)

func lineOf(position string) int {
	line, _ := strconv.Atoi(lineAndColumn.FindStringSubmatch(position)[1])
	return line
}

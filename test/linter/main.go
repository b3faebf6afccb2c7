// Command linter is the tool that scripts/lint gives to go vet. It runs the linters of settings.go on one package.
// The go command orders the packages, and keeps the results in its build cache.
// As "linter report FOLDER", it reads the output of go vet -json for the module in that folder, and prints the findings that count.
//
// This is a module of its own, so that the linters are not among the product's dependencies.
package main

import (
	"encoding/json"
	"log"
	"os"
	"slices"
	"strings"

	"golang.org/x/tools/go/analysis"
	"golang.org/x/tools/go/analysis/unitchecker"
)

func main() {
	if len(os.Args) == 3 && os.Args[1] == "report" {
		passed, err := report(os.Stderr, os.Stdin, os.Args[2], conditionsSince)
		if err != nil {
			log.Fatal(err)
		}
		if !passed {
			os.Exit(1)
		}

		return
	}

	unit, err := readUnit(os.Args[len(os.Args)-1])
	if err != nil {
		log.Fatal(err)
	}

	pkg := newSources(unit)
	var analyzers []*analysis.Analyzer
	for linter, parts := range linters(pkg) {
		for _, analyzer := range parts {
			filterFindings(analyzer, linter, pkg)
			analyzers = append(analyzers, analyzer)
		}
	}

	if unit.VetxOnly {
		analyzers = factFinders(analyzers)
	}
	slices.SortFunc(analyzers, func(a, b *analysis.Analyzer) int { return strings.Compare(a.Name, b.Name) })

	unitchecker.Main(analyzers...)
}

// readUnit reads go vet's description of a package. It is empty if go vet only asks for the tool's version or flags.
func readUnit(argument string) (unit unitchecker.Config, err error) {
	if !strings.HasSuffix(argument, ".cfg") {
		return unit, nil
	}

	content, err := os.ReadFile(argument)
	if err != nil {
		return unit, err
	}

	err = json.Unmarshal(content, &unit)
	return unit, err
}

// factFinders returns the analyzers, also among the required ones, that record facts for a package's importers.
// A dependency needs no others, but unitchecker would also run every analyzer that uses such facts.
func factFinders(analyzers []*analysis.Analyzer) (finders []*analysis.Analyzer) {
	seen := map[*analysis.Analyzer]bool{}
	for pending := slices.Clone(analyzers); len(pending) > 0; pending = pending[1:] {
		analyzer := pending[0]
		if seen[analyzer] {
			continue
		}

		seen[analyzer] = true
		pending = append(pending, analyzer.Requires...)
		if len(analyzer.FactTypes) > 0 {
			finders = append(finders, analyzer)
		}
	}

	return finders
}

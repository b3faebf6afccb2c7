package main

import (
	"bytes"
	"fmt"
	"go/token"
	"go/version"
	"os"
	"slices"

	"github.com/ashanbrown/forbidigo/v2/forbidigo"
	"github.com/golangci/misspell"
	"github.com/golangci/unconvert"
	"github.com/kisielk/errcheck/errcheck"
	revive "github.com/mgechev/revive/lint"
	"golang.org/x/tools/go/analysis"
	"golang.org/x/tools/go/analysis/passes/buildssa"
	"golang.org/x/tools/go/analysis/passes/cgocall"
	"golang.org/x/tools/go/analysis/suite/vet"
	"golang.org/x/tools/go/packages"
	"honnef.co/go/tools/unused"
	gofumpt "mvdan.cc/gofumpt/format"
	unparam "mvdan.cc/unparam/check"
)

// The linters of this file come as libraries, without an analyzer that takes our settings and reports their findings.

func newAnalyzer(name string, run func(*analysis.Pass) error, requires ...*analysis.Analyzer) *analysis.Analyzer {
	return &analysis.Analyzer{
		Name:     name,
		Doc:      "runs " + name,
		Requires: requires,
		Run:      func(pass *analysis.Pass) (any, error) { return nil, run(pass) },
	}
}

func asPackage(pass *analysis.Pass) *packages.Package {
	return &packages.Package{Fset: pass.Fset, Syntax: pass.Files, Types: pass.Pkg, TypesInfo: pass.TypesInfo}
}

// vetAnalyzers returns the analyzers of go vet. Of these, cgocall opens the file in which a package clause was written.
// The cached output of cgo may name another clone for that, so cgocall gets the position in this clone.
func vetAnalyzers(pkg *sources) []*analysis.Analyzer {
	run := cgocall.Analyzer.Run
	cgocall.Analyzer.Run = func(pass *analysis.Pass) (any, error) {
		local := *pass
		local.Files = nil
		for _, compiled := range pass.Files {
			file := *compiled
			if written := pkg.named(pass.Fset, pass.Fset.Position(file.Package).Filename); written != nil {
				file.Package = written.syntax.Package
			}
			local.Files = append(local.Files, &file)
		}

		return run(&local)
	}

	return vet.Suite
}

func errcheckAnalyzer(pkg *sources, unchecked []string) *analysis.Analyzer {
	return newAnalyzer("errcheck", func(pass *analysis.Pass) error {
		checker := errcheck.Checker{Exclusions: errcheck.Exclusions{
			Symbols:          slices.Concat(errcheck.DefaultExcludedSymbols, unchecked),
			BlankAssignments: true,
			TypeAssertions:   true,
		}}
		for _, call := range checker.CheckPackage(asPackage(pass)).Unique().UncheckedErrors {
			pkg.report(pass, call.Pos, "the error of this call is not checked")
		}

		return nil
	})
}

func forbidigoAnalyzer(patterns []string) *analysis.Analyzer {
	return newAnalyzer("forbidigo", func(pass *analysis.Pass) error {
		linter, err := forbidigo.NewLinter(patterns, forbidigo.OptionAnalyzeTypes(true), forbidigo.OptionIgnorePermitDirectives(true))
		if err != nil {
			return err
		}

		for _, file := range pass.Files {
			uses, err := linter.RunWithConfig(forbidigo.RunConfig{Fset: pass.Fset, TypesInfo: pass.TypesInfo}, file)
			if err != nil {
				return err
			}
			for _, use := range uses {
				pass.Reportf(use.Pos(), "%s", use.Details())
			}
		}

		return nil
	})
}

func gofumptAnalyzer(pkg *sources) *analysis.Analyzer {
	return newAnalyzer("gofumpt", func(pass *analysis.Pass) error {
		options := gofumpt.Options{LangVersion: version.Lang(pkg.unit.GoVersion), ModulePath: pkg.unit.Module.Path}
		for _, file := range pkg.all(pass.Fset) {
			formatted, err := gofumpt.Source(file.content, options)
			if err != nil {
				return err
			}
			if bytes.Equal(formatted, file.content) {
				continue
			}

			number, wanted := firstDifference(file.content, formatted)
			pkg.report(pass, token.Position{Filename: file.name, Line: number}, fmt.Sprintf("the formatted file has %q here", wanted))
		}

		return nil
	})
}

// firstDifference returns the number and the wanted text of the first line in which two texts differ.
func firstDifference(got, wanted []byte) (number int, line []byte) {
	for line = range bytes.Lines(wanted) {
		number++
		if !bytes.HasPrefix(got, line) {
			return number, line
		}
		got = got[len(line):]
	}

	return number + 1, nil
}

func misspellAnalyzer(pkg *sources) *analysis.Analyzer {
	return newAnalyzer("misspell", func(pass *analysis.Pass) error {
		dictionary := misspell.New()
		for _, file := range pkg.all(pass.Fset) {
			_, mistakes := dictionary.Replace(string(file.content))
			for _, mistake := range mistakes {
				at := token.Position{Filename: file.name, Line: mistake.Line, Column: mistake.Column + 1}
				pkg.report(pass, at, fmt.Sprintf("write %q instead of %q", mistake.Corrected, mistake.Original))
			}
		}

		return nil
	})
}

func reviveAnalyzer(pkg *sources, rules []revive.Rule) *analysis.Analyzer {
	const leastConfidence = 0.8 // revive's default

	return newAnalyzer("revive", func(pass *analysis.Pass) error {
		for _, rule := range rules {
			if configurable, ok := rule.(revive.ConfigurableRule); ok {
				if err := configurable.Configure(nil); err != nil { // sets the rule's defaults
					return err
				}
			}
		}

		var names []string
		for _, file := range pkg.all(pass.Fset) {
			names = append(names, file.name)
		}

		linter := revive.New(os.ReadFile, 0)
		failures, err := linter.Lint([][]string{names}, rules, revive.Config{Confidence: leastConfidence})
		if err != nil {
			return err
		}
		for failure := range failures {
			pkg.report(pass, failure.Position.Start, failure.RuleName+": "+failure.Failure)
		}

		return nil
	})
}

func unconvertAnalyzer(pkg *sources) *analysis.Analyzer {
	return newAnalyzer("unconvert", func(pass *analysis.Pass) error {
		for _, at := range unconvert.Run(pass) {
			pkg.report(pass, at, "this conversion changes nothing")
		}

		return nil
	})
}

func unparamAnalyzer() *analysis.Analyzer {
	return newAnalyzer("unparam", func(pass *analysis.Pass) error {
		var checker unparam.Checker
		checker.Packages([]*packages.Package{asPackage(pass)})
		checker.ProgramSSA(pass.ResultOf[buildssa.Analyzer].(*buildssa.SSA).Pkg.Prog)

		issues, err := checker.Check()
		for _, issue := range issues {
			pass.Reportf(issue.Pos(), "%s", issue.Message())
		}

		return err
	}, buildssa.Analyzer)
}

func unusedAnalyzer(pkg *sources) *analysis.Analyzer {
	return newAnalyzer("unused", func(pass *analysis.Pass) error {
		for _, object := range pass.ResultOf[unused.Analyzer.Analyzer].(unused.Result).Unused {
			if object.Kind != "type param" {
				pkg.report(pass, object.DisplayPosition, fmt.Sprintf("%s %s is unused", object.Kind, object.Name))
			}
		}

		return nil
	}, unused.Analyzer.Analyzer)
}

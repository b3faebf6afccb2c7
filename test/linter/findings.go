package main

import (
	"fmt"
	"go/ast"
	"go/token"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/tools/go/analysis"
)

// finding is what the exclusions know of a diagnostic.
type finding struct {
	linter          string
	analyzer        *analysis.Analyzer
	message         string
	path            string // from the module's root
	sourceLine      string
	inGeneratedFile bool
}

// filterFindings makes an analyzer drop the findings that the settings or a nolint comment accept, and name the linter in the others.
func filterFindings(analyzer *analysis.Analyzer, linter string, pkg *sources) {
	label := linter
	if analyzer.Name != linter {
		label += " " + analyzer.Name
	}

	run := analyzer.Run
	analyzer.Run = func(pass *analysis.Pass) (any, error) {
		report := pass.Report
		pass.Report = func(d analysis.Diagnostic) {
			if !pkg.unit.VetxOnly && !isAccepted(pkg, pass, linter, d) {
				report(analysis.Diagnostic{Pos: d.Pos, End: d.End, Category: d.Category, Message: fmt.Sprintf("%s (%s)", d.Message, label)})
			}
		}

		return run(pass)
	}
}

func isAccepted(pkg *sources, pass *analysis.Pass, linter string, d analysis.Diagnostic) bool {
	position := pass.Fset.Position(d.Pos)
	file := pkg.named(pass.Fset, position.Filename)
	if file == nil {
		return isWrittenByCgo(position.Filename)
	}

	return hasNolint(pass.Fset, file.syntax, position.Line, linter) || isExcluded(finding{
		linter:          linter,
		analyzer:        pass.Analyzer,
		message:         d.Message,
		path:            file.path,
		sourceLine:      file.line(position.Line),
		inGeneratedFile: ast.IsGenerated(file.syntax),
	})
}

var nolint = regexp.MustCompile(`^//nolint:([\w,]+)`)

// hasNolint reports whether a comment such as //nolint:errcheck,unparam covers a line. Such a comment covers the lines of
// its group of comments, and the declaration or statement that starts right below the group, in the same column.
func hasNolint(fset *token.FileSet, file *ast.File, line int, linter string) bool {
	namesLinter := func(comment *ast.Comment) bool {
		match := nolint.FindStringSubmatch(comment.Text)
		return match != nil && slices.Contains(strings.Split(match[1], ","), linter)
	}

	for _, group := range file.Comments {
		if !slices.ContainsFunc(group.List, namesLinter) {
			continue
		}

		if fset.Position(group.Pos()).Line <= line && line <= lastCoveredLine(fset, file, group) {
			return true
		}
	}

	return false
}

func lastCoveredLine(fset *token.FileSet, file *ast.File, group *ast.CommentGroup) int {
	column, end := fset.Position(group.Pos()).Column, fset.Position(group.End()).Line

	last := end
	for node := range ast.Preorder(file) {
		if start := fset.Position(node.Pos()); start.Line == end+1 && start.Column == column {
			last = max(last, fset.Position(node.End()).Line)
		}
	}

	return last
}

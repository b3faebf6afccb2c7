package main

import (
	"go/ast"
	"go/token"
	"go/types"

	"golang.org/x/tools/go/analysis"
)

const (
	// conditions names the linter whose findings count only in lines that are new or changed since the commit conditionsSince.
	conditions      = "conditions"
	conditionsSince = "c81cbcb5f615e370bc97ef4d5bd9aeade4635cd2"
)

// conditionsAnalyzer finds the operands of || that are refused, in old lines too: go vet caches the findings, so they must not
// depend on the git history. A finding spans the operand and its ||. Its category is the file's path from the module's root,
// because a cached position may name another clone.
func conditionsAnalyzer(pkg *sources) *analysis.Analyzer {
	return newAnalyzer(conditions, func(pass *analysis.Pass) error {
		check := func(operand ast.Expr, start, end token.Pos) {
			message := objectionTo(pass.TypesInfo, operand)
			if message == "" {
				return
			}

			if file := pkg.named(pass.Fset, pass.Fset.Position(start).Filename); file != nil {
				pass.Report(analysis.Diagnostic{Pos: start, End: end, Category: file.path, Message: message})
			}
		}

		for _, file := range pass.Files {
			for node := range ast.Preorder(file) {
				if or, ok := node.(*ast.BinaryExpr); ok && or.Op == token.LOR {
					check(or.X, or.Pos(), or.OpPos)
					check(or.Y, or.OpPos, or.End())
				}
			}
		}

		return nil
	})
}

// objectionTo says why an operand of || is refused, or returns "".
func objectionTo(info *types.Info, operand ast.Expr) string {
	if and, ok := operand.(*ast.BinaryExpr); ok && and.Op == token.LAND {
		return "&& stands beside || without parentheses: add them, or name the parts of the condition"
	}

	if isErrorCheck(info, operand) {
		return "an error is checked together with another condition: check it in an if of its own, before the other condition"
	}

	return ""
}

// isErrorCheck reports whether an expression is err != nil, for any value that is an error. Comparisons with == are allowed:
// err == nil && ok asks whether one step succeeded, and err == nil || errors.Is(err, io.EOF) asks only about the error.
func isErrorCheck(info *types.Info, expression ast.Expr) bool {
	comparison, ok := ast.Unparen(expression).(*ast.BinaryExpr)
	if !ok || comparison.Op != token.NEQ {
		return false
	}

	value, other := info.Types[comparison.X], info.Types[comparison.Y]
	if value.IsNil() {
		value, other = other, value
	}

	return other.IsNil() && types.AssignableTo(value.Type, types.Universe.Lookup("error").Type())
}

package reference

import (
	"go/ast"
	"go/constant"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testpage"
)

const (
	root  = "../.."
	pages = root + "/docs/reference/"
)

// declaration is a constant or variable at the top level of a package.
type declaration struct {
	name, doc string
	value     ast.Expr
	file      *ast.File
	positions *token.FileSet
}

// readDeclarations returns the declarations of the package in a folder of the repository, without its tests.
func readDeclarations(t *testing.T, folder string) (all []declaration) {
	t.Helper()
	names, err := filepath.Glob(filepath.Join(root, folder, "*.go"))
	require.NoError(t, err)
	positions := token.NewFileSet()
	for _, name := range names {
		if strings.HasSuffix(name, "_test.go") || strings.HasSuffix(name, ".pb.go") {
			continue
		}
		file, err := parser.ParseFile(positions, name, nil, parser.ParseComments|parser.SkipObjectResolution)
		require.NoError(t, err)
		all = append(all, declarationsIn(file, positions)...)
	}
	return all
}

func declarationsIn(file *ast.File, positions *token.FileSet) (all []declaration) {
	for _, decl := range file.Decls {
		group, ok := decl.(*ast.GenDecl)
		if !ok {
			continue
		}
		for _, spec := range group.Specs {
			value, ok := spec.(*ast.ValueSpec)
			if !ok || len(value.Values) != 1 {
				continue
			}
			doc := value.Doc
			if !group.Lparen.IsValid() {
				doc = group.Doc
			}
			all = append(all, declaration{value.Names[0].Name, doc.Text(), value.Values[0], file, positions})
		}
	}
	return all
}

func findDeclaration(t *testing.T, folder, name string) declaration {
	t.Helper()
	for _, d := range readDeclarations(t, folder) {
		if d.name == name {
			return d
		}
	}
	require.FailNow(t, "no such declaration", "%s in %s", name, folder)
	return declaration{}
}

// commentAbove returns the comment that ends on the line above an element of the declaration's value.
func (d declaration) commentAbove(t *testing.T, element ast.Expr) string {
	t.Helper()
	at := d.positions.Position(element.Pos())
	for _, comment := range d.file.Comments {
		if d.positions.Position(comment.End()).Line == at.Line-1 {
			return comment.Text()
		}
	}
	require.FailNow(t, "the manual needs a comment above this line", at.String())
	return ""
}

// evaluate returns the value of an expression that consists of literals.
func evaluate(t *testing.T, expression ast.Expr) constant.Value {
	t.Helper()
	result, err := types.Eval(token.NewFileSet(), nil, token.NoPos, types.ExprString(expression))
	require.NoError(t, err)
	return result.Value
}

var (
	pageName    = regexp.MustCompile(`docs/([\w/-]+\.md)(#[\w-]+)?`)
	heading     = regexp.MustCompile(`(?m)^#+ (.+)$`)
	notInAnchor = regexp.MustCompile(`[^\w -]`)
)

// cell returns a comment as a cell of a table. The path of a page becomes a link that shows the heading.
func cell(t *testing.T, comment string) string {
	t.Helper()
	text := pageName.ReplaceAllStringFunc(testpage.Prose(comment), func(name string) string {
		parts := pageName.FindStringSubmatch(name)
		page, err := os.ReadFile(filepath.Join(root, "docs", parts[1]))
		require.NoError(t, err)
		for _, h := range heading.FindAllStringSubmatch(string(page), -1) {
			anchor := "#" + strings.ReplaceAll(notInAnchor.ReplaceAllString(strings.ToLower(h[1]), ""), " ", "-")
			if parts[2] == "" || parts[2] == anchor {
				return "[" + h[1] + "](../" + parts[1] + parts[2] + ")"
			}
		}
		require.FailNow(t, "a comment names a heading that does not exist", name)
		return ""
	})
	if text == "" {
		return ""
	}
	return strings.TrimSuffix(strings.ToUpper(text[:1])+text[1:], ".")
}

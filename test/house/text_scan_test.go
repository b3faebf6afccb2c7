package house

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

var (
	// searchCall matches the functions and methods that look for one text in another.
	searchCall = regexp.MustCompile(`^(strings|bytes)\.(Contains|Count|Cut.*|Equal.*|Has.*|Index|LastIndex)$|^fmt\.Sscanf$|` +
		`\.(Match|Find|FindAll)(String|Submatch)`)
	// proseName matches the names of fields and variables that hold a text for people.
	proseName = regexp.MustCompile(`^(message|msg|reason|why|failure|Failure|Help|\w*(Error|Message|Reason))$`)
	// phrase matches a word, and the beginning of another word or of a value.
	phrase = regexp.MustCompile(`[A-Za-z]{2}:? [A-Za-z'(]`)
)

// productFiles parses the Go files of the product, except for generated ones.
func productFiles(t *testing.T) map[string]*ast.File {
	t.Helper()
	files := map[string]*ast.File{}
	for _, name := range tree(t) {
		ofTests := strings.HasSuffix(name, "_test.go") || isForTests(path.Dir(name))
		if path.Ext(name) == ".go" && !ofTests && !strings.HasSuffix(name, ".pb.go") && !strings.Contains(name, "/testdata/") {
			files[name] = parseGo(t, readText(t, name))
		}
	}
	return files
}

func parseGo(t *testing.T, source string) *ast.File {
	t.Helper()
	file, err := parser.ParseFile(token.NewFileSet(), "", source, parser.SkipObjectResolution)
	require.NoError(t, err)
	return file
}

// findTextMatches returns how often each declaration, named as FOLDER.NAME, searches or compares a text for people.
// It knows no types, so it goes by names and by phrases.
func findTextMatches(files map[string]*ast.File) map[string]int {
	phrases := map[string]bool{}
	for _, file := range files {
		for name, node := range declarations(file) {
			if value, ok := node.(*ast.ValueSpec); ok && slices.ContainsFunc(value.Values, textScan{}.hasPhrase) {
				phrases[file.Name.Name+"."+name] = true
			}
		}
	}
	found := map[string]int{}
	for fileName, file := range files {
		for name, declaration := range declarations(file) {
			scan := textScan{pkg: file.Name.Name, phrases: phrases, prose: map[string]bool{}}
			for node := range ast.Preorder(declaration) {
				if scan.isMatch(node) {
					found[path.Dir(fileName)+"."+name]++
				}
			}
		}
	}
	return found
}

// declarations yields the functions, constants and variables of a file, with their names.
func declarations(file *ast.File) func(func(string, ast.Node) bool) {
	return func(yield func(string, ast.Node) bool) {
		ast.Inspect(file, func(node ast.Node) bool {
			switch node := node.(type) {
			case *ast.FuncDecl:
				yield(node.Name.Name, node)
			case *ast.ValueSpec:
				yield(node.Names[0].Name, node)
			default:
				return true
			}
			return false
		})
	}
}

// textScan examines the nodes of one declaration, in their order.
type textScan struct {
	pkg string
	// phrases holds the constants and variables that contain a phrase, as PACKAGE.NAME.
	phrases map[string]bool
	// prose holds the local variables that were assigned a text for people.
	prose map[string]bool
}

func (s textScan) isMatch(node ast.Node) bool {
	switch node := node.(type) {
	case *ast.AssignStmt:
		for i, value := range node.Rhs {
			if name, ok := node.Lhs[i].(*ast.Ident); ok && s.isProse(value) {
				s.prose[name.Name] = true
			}
		}
	case *ast.CallExpr:
		if name := qualifiedName(node.Fun); searchCall.MatchString(name) {
			return slices.ContainsFunc(node.Args, s.isProse) || s.hasPhrase(node)
		} else if name == "slices.Contains" {
			return s.comparesText(node.Args[1], node.Args[0])
		}
	case *ast.IndexExpr:
		return s.isProse(node.Index) && s.hasPhrase(node.X)
	case *ast.BinaryExpr:
		return (node.Op == token.EQL || node.Op == token.NEQ) && (s.comparesText(node.X, node.Y) || s.comparesText(node.Y, node.X))
	case *ast.SwitchStmt:
		return node.Tag != nil && slices.ContainsFunc(node.Body.List, func(clause ast.Stmt) bool {
			return slices.ContainsFunc(clause.(*ast.CaseClause).List, func(value ast.Expr) bool { return s.comparesText(node.Tag, value) })
		})
	}
	return false
}

// comparesText reports whether text is for people, and wanted spells out a text or is that of an error.
func (s textScan) comparesText(text, wanted ast.Expr) bool {
	_, isCall := wanted.(*ast.CallExpr)
	return s.isProse(text) && (stringValue(wanted) != "" || s.hasPhrase(wanted) || isCall && s.isProse(wanted))
}

// isProse reports whether an expression is the text of an error, a message or a reason.
func (s textScan) isProse(e ast.Expr) bool {
	switch e := e.(type) {
	case *ast.Ident:
		return proseName.MatchString(e.Name) || s.prose[e.Name]
	case *ast.SelectorExpr:
		return proseName.MatchString(e.Sel.Name)
	case *ast.StarExpr:
		return s.isProse(e.X)
	case *ast.CallExpr:
		name := qualifiedName(e.Fun)
		if strings.HasPrefix(name, "fmt.Sprint") {
			return slices.ContainsFunc(e.Args, func(arg ast.Expr) bool { return qualifiedName(arg) == "err" })
		}
		return strings.HasSuffix(name, ".Error") || strings.HasPrefix(name, "strings.") && slices.ContainsFunc(e.Args, s.isProse)
	}
	return false
}

// hasPhrase reports whether an expression contains a phrase, or names a constant or variable that does.
func (s textScan) hasPhrase(e ast.Expr) bool {
	for node := range ast.Preorder(e) {
		if name := qualifiedName(node); s.phrases[name] || s.phrases[s.pkg+"."+name] || phrase.MatchString(stringValue(node)) {
			return true
		}
	}
	return false
}

// qualifiedName returns a name such as "strings.Cut", or "" for a node that is no name.
func qualifiedName(node ast.Node) string {
	switch node := node.(type) {
	case *ast.Ident:
		return node.Name
	case *ast.SelectorExpr:
		return qualifiedName(node.X) + "." + node.Sel.Name
	}
	return ""
}

// stringValue returns the value of a string literal, or "" for any other node.
func stringValue(node ast.Node) string {
	if literal, ok := node.(*ast.BasicLit); ok && literal.Kind == token.STRING {
		value, _ := strconv.Unquote(literal.Value)
		return value
	}
	return ""
}

func TestScanFindsMatchesOfTexts(t *testing.T) {
	for body, want := range map[string]int{
		`_ = strings.Contains(err.Error(), "quota")`:                       1,
		`_ = strings.HasPrefix(strings.ToLower(answer.Message), wanted)`:   1,
		`_ = strings.HasSuffix(*d.Reason, "x")`:                            1,
		`_ = strings.Contains(fmt.Sprint(err), "quota")`:                   1,
		`_ = bytes.Contains(body, []byte("is closed"))`:                    1,
		`_, _, _ = strings.Cut(text, closed)`:                              1,
		`text := err.Error(); _ = strings.Index(text, "quota")`:            1,
		`_ = pattern.MatchString(text)`:                                    1,
		`_ = regexp.MustCompile("quota").FindStringSubmatch(entry.Error)`:  1,
		`_ = err.Error() == "EOF"`:                                         1,
		`_ = io.EOF.Error() != answer.Message`:                             1,
		`_ = s.Reason == s.RSE+closed`:                                     1,
		`switch err.Error() { case "EOF": }`:                               1,
		`_ = slices.Contains([]string{closed}, message)`:                   1,
		`_ = map[string]bool{closed: true}[message]`:                       1,
		`_ = answer.Message != "" && answer.Class == "RSENotFound"`:        0,
		`_ = a.Reason == b.Reason || a.Reason == alarm.Disk`:               0,
		`_ = strings.HasPrefix(pfn, "file:")`:                              0,
		`print(strings.ReplaceAll(err.Error(), "is closed", "has ended"))`: 0,
	} {
		file := parseGo(t, `package p; const closed = " is closed"; var pattern = regexp.MustCompile("^no such"); func f() {`+body+`}`)
		assert.Equal(t, want, findTextMatches(map[string]*ast.File{"p/p.go": file})["p.f"], body)
	}
}

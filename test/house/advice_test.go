package house

import (
	"go/ast"
	"go/token"
	"path"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// otherCommands lists the files that may put a value behind the word dapple without shell.Command.
var otherCommands = map[string]string{
	"catalogue/account/refusal.go":  "apply stores the text, so its quotes must not depend on Go's version of Unicode",
	"cmd/dapple/program/version.go": "it prints the version",
}

// valueMark stands for a part of a text that is not a literal.
const valueMark = "\x00"

var (
	formatVerb = regexp.MustCompile(`%[-+#.\d]*(\[\d+\])?[a-z]`)
	// commandWithValue matches a command up to a value. A command ends at the punctuation of its sentence.
	commandWithValue = regexp.MustCompile(`(^|[^\w/.-])(dapple|curl|chmod 600) (([^\x00,;:.)\n` + "`" + `]|[,:.][^\s\x00])*[^\x00,;.)\n` + "`" + `])??\x00`)
	// quotingCall matches the functions whose result is quoted for a shell or a terminal.
	quotingCall = regexp.MustCompile(`\.(Quote|Command|Printable.*)$`)
	// appendedFlag matches a text that only adds a flag with a value to a command.
	appendedFlag = regexp.MustCompile(`^\x00? --?[a-z-]+[ =]\x00$`)
)

func TestPrintedCommandsAreBuiltByOneFunction(t *testing.T) {
	excused := map[string]bool{}

	for fileName, file := range productFiles(t) {
		for _, text := range findHandmadeCommands(file) {
			if otherCommands[fileName] != "" {
				excused[fileName] = true
				continue
			}
			t.Errorf("%s: build this command with shell.Command, from a literal and unquoted values: %q", fileName, text)
		}
	}

	assert.Len(t, excused, len(otherCommands), "otherCommands has an entry that is no longer needed")
}

func TestPagesBuildCommandsByTheFunction(t *testing.T) {
	handmade := regexp.MustCompile(`dapple [^<"{]*(\{\{[.$]|%)`)

	for _, name := range tree(t) {
		if within(name, "console") && path.Ext(name) == ".html" {
			assert.Empty(t, handmade.FindString(readText(t, name)), "%s: use the template function command", name)
		}
	}
}

func TestHandmadeCommandsAreFound(t *testing.T) {
	for code, want := range map[string]int{
		`fmt.Errorf("run dapple verify --rses %s %s:%s", rse, scope, name)`: 1,
		`fmt.Errorf("run dapple verify " + "lab:%[1]q", name)`:              1,
		`"run: dapple verify " + shell.Quote(name)`:                         1,
		`"run 'dapple rule show " + id + "'"`:                               1,
		`fmt.Fprintln(out, "run: dapple rule wait", name)`:                  1,
		`strings.Join([]string{"dapple", "verify", name}, " ")`:             1,
		`command + " --folder " + folder`:                                   1,
		`shell.Command("dapple verify") + " " + name`:                       1,
		`shell.Command("dapple verify " + name)`:                            1,
		`shell.Command("dapple verify %s", shell.Quote(name))`:              1,
		`shell.Command("dapple verify %s %s", name)`:                        1,
		`shell.Command("dapple trash empty %d", id)`:                        1,
		`shell.Command("dapple verify '%s'", name)`:                         1,

		`fmt.Errorf("%s is bad: %s", name, shell.Command("dapple verify %s", name))`: 0,
		`"run " + shell.Command("dapple verify %s", name) + ", and wait for " + rse`: 0,
		`fmt.Errorf("%s is new; run dapple add: %w", name, err)`:                     0,
	} {
		file := parseGo(t, "package p\nvar _ = "+code)
		assert.Len(t, findHandmadeCommands(file), want, code)
	}
}

// findHandmadeCommands returns the texts in which a command gets a value otherwise than by a right call of shell.Command.
func findHandmadeCommands(root ast.Node) (found []string) {
	check := func(text string) {
		text = formatVerb.ReplaceAllString(text, valueMark)
		if commandWithValue.MatchString(text) || appendedFlag.MatchString(text) {
			found = append(found, strings.ReplaceAll(text, valueMark, "VALUE"))
		}
	}

	seen := map[ast.Node]bool{}
	for node := range ast.Preorder(root) {
		if seen[node] {
			continue
		}

		switch node := node.(type) {
		case *ast.BasicLit, *ast.BinaryExpr:
			check(joinTexts(seen, "", node.(ast.Expr)))

		case *ast.CompositeLit:
			if len(node.Elts) > 0 && stringValue(node.Elts[0]) == "dapple" {
				check(joinTexts(seen, " ", node.Elts...))
			}

		case *ast.CallExpr:
			switch name := calledName(node); {
			case name == "shell.Command":
				template := joinTexts(seen, "", node.Args[0])
				if !fitsTemplate(template, node.Args[1:]) {
					found = append(found, template)
				}
			case strings.HasPrefix(name, "fmt.") && strings.HasSuffix(name, "ln"):
				check(joinTexts(seen, " ", node.Args...))
			}
		}
	}

	return found
}

// joinTexts returns the text that some expressions make, and adds the nodes that it has used to seen.
func joinTexts(seen map[ast.Node]bool, separator string, parts ...ast.Expr) string {
	texts := make([]string, len(parts))

	for i, part := range parts {
		texts[i] = valueMark

		switch part := part.(type) {
		case *ast.BasicLit:
			seen[part] = true
			texts[i], _ = strconv.Unquote(part.Value)
		case *ast.BinaryExpr:
			if part.Op == token.ADD {
				seen[part] = true
				texts[i] = joinTexts(seen, "", part.X, part.Y)
			}
		case *ast.CallExpr:
			if calledName(part) == "shell.Command" {
				texts[i] = "dapple COMMAND"
			}
		}
	}

	return strings.Join(texts, separator)
}

// fitsTemplate reports whether a template is a literal with one bare %s per value, and no value is quoted already.
func fitsTemplate(template string, values []ast.Expr) bool {
	for _, value := range values {
		if call, isCall := value.(*ast.CallExpr); isCall && quotingCall.MatchString(calledName(call)) {
			return false
		}
	}

	for word := range strings.FieldsSeq(template) {
		if strings.Contains(word, "%") && strings.ContainsAny(word, `'"`) {
			return false
		}
	}

	hasEachValue := strings.Count(template, "%s") == len(values) && strings.Count(template, "%") == len(values)
	return hasEachValue && !strings.Contains(template, valueMark)
}

// calledName returns the name of a function of another package, such as fmt.Println, or else "".
func calledName(call *ast.CallExpr) string {
	selector, isSelector := call.Fun.(*ast.SelectorExpr)
	if !isSelector {
		return ""
	}

	if pkg, isName := selector.X.(*ast.Ident); isName {
		return pkg.Name + "." + selector.Sel.Name
	}

	return ""
}

package reference

import (
	"fmt"
	"go/ast"
	"go/constant"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v4"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/share"
	"github.com/dapple-catalogue/dapple/cluster/voters"
	"github.com/dapple-catalogue/dapple/test/kit/testpage"
)

// The first paragraph of an exit code's comment gives the cause, and the second the remedy.
func TestReferenceOfExitCodes(t *testing.T) {
	isCode := regexp.MustCompile(`^[eE]xit[A-Z]`)
	rows := map[int64]string{0: testpage.Row("0", "The command succeeded, or the node stopped on request", "")}
	var codes []int64
	for _, d := range slices.Concat(readDeclarations(t, "cmd/dapple/program"), readDeclarations(t, "cmd/dapple/cli")) {
		if _, isNumber := d.value.(*ast.BasicLit); !isNumber || !isCode.MatchString(d.name) {
			continue
		}
		code, _ := constant.Int64Val(evaluate(t, d.value))
		codes = append(codes, code)
		if text, described := strings.CutPrefix(d.doc, d.name+" means that "); described {
			require.NotContains(t, rows, code, "two constants describe one exit code")
			cause, remedy, _ := strings.Cut(text, "\n\n")
			rows[code] = testpage.Row(strconv.FormatInt(code, 10), cell(t, cause), cell(t, remedy))
		}
	}
	for _, code := range codes {
		require.Contains(t, rows, code, "the comment of an exit code must begin with \"NAME means that\"")
	}
	table := testpage.Header("code", "cause", "what to do")
	for _, code := range slices.Sorted(maps.Keys(rows)) {
		table += rows[code]
	}
	testpage.CheckTable(t, pages+"exit-codes.md", "exit codes", table)
}

// settingName returns the name in a row of settingKinds, which is a constant of package catalogue or of one that it imports.
func settingName(t *testing.T, kinds declaration, row ast.Expr) string {
	t.Helper()
	folder, name := "catalogue", row.(*ast.CompositeLit).Elts[0].(*ast.KeyValueExpr).Value
	if imported, ok := name.(*ast.SelectorExpr); ok {
		for _, spec := range kinds.file.Imports {
			if pkg := strings.Trim(spec.Path.Value, `"`); path.Base(pkg) == imported.X.(*ast.Ident).Name {
				folder = strings.TrimPrefix(pkg, "github.com/dapple-catalogue/dapple/")
			}
		}
		name = imported.Sel
	}
	return constant.StringVal(evaluate(t, findDeclaration(t, folder, name.(*ast.Ident).Name).value))
}

func shortDuration(d time.Duration) string {
	return strings.Replace(strings.Replace(d.String(), "m0s", "m", 1), "h0m", "h", 1)
}

func TestReferenceOfSettings(t *testing.T) {
	text := func(folder, name string) string {
		return constant.StringVal(evaluate(t, findDeclaration(t, folder, name).value))
	}
	defaults := map[string]string{
		catalogue.SettingHistory:         shortDuration(catalogue.DefaultHistory),
		catalogue.SettingLostGrace:       shortDuration(catalogue.DefaultLostGrace),
		catalogue.SettingResurrectWindow: shortDuration(catalogue.DefaultResurrectWindow),
		catalogue.SettingPromoteAfter:    shortDuration(voters.Defaults.PromoteAfter),
		catalogue.SettingRemoveDeadAfter: shortDuration(voters.Defaults.RemoveDeadAfter),
		catalogue.SettingMinQuorum:       strconv.Itoa(voters.Defaults.MinQuorum),
		names.SettingSchema:              text("catalogue/names", "defaultNameSchema"),
		rse.SettingDefaultPathAlgorithm:  text("catalogue/rse", "algorithmHash"),
	}
	table := testpage.Header("setting", "default", "meaning")
	kinds := findDeclaration(t, "catalogue", "settingKinds")
	for _, row := range kinds.value.(*ast.CompositeLit).Elts {
		name := settingName(t, kinds, row)
		if strings.HasSuffix(name, "/") {
			name += "NAME"
		}
		table += testpage.Row(testpage.Code(name), testpage.Code(defaults[name]), cell(t, kinds.commentAbove(t, row)))
	}
	for _, d := range readDeclarations(t, "catalogue/share") {
		limit, ok := d.value.(*ast.CompositeLit)
		if !ok || !isIdent(limit.Type, "Limit") {
			continue
		}
		name := share.SettingPrefix + constant.StringVal(evaluate(t, limit.Elts[0]))
		table += testpage.Row(testpage.Code(name), testpage.Code(evaluate(t, limit.Elts[1]).String()), cell(t, strings.TrimPrefix(d.doc, d.name+" ")))
	}
	testpage.CheckTable(t, pages+"cluster-settings.md", "settings", table)
}

func isIdent(expression ast.Expr, name string) bool {
	ident, ok := expression.(*ast.Ident)
	return ok && ident.Name == name
}

// fixedLimits are the constants that users can run into, by folder and name.
var fixedLimits = []string{
	"command/MaxEntry", "fsm/maxWork", "fsm/maxWritten", "catalogue/did/MaxExtraWork", "catalogue/maxForeignParents", "catalogue/maxRecursive",
	"catalogue/maxResurrected", "catalogue/rse/MaxMatchSteps", "catalogue/did/MaxMetadataBytes", "catalogue/names/MaxMetadataKey",
	"catalogue/names/MaxMetadataDepth", "catalogue/names/MaxPFN", "catalogue/rse/maxRSEParts", "catalogue/rse/maxUsageSources", "catalogue/limit/maxGlobals",
	"catalogue/storage/transfer/maxLimits", "catalogue/MaxOptions", "httpapi/dids/maxGroups", "httpapi/dids/maxConditions", "httpapi/limits/PageLines",
}

// A limit's row is the first sentence of its comment. Users know a command as a request, and need no feature levels.
func TestReferenceOfLimits(t *testing.T) {
	sinceLevel := regexp.MustCompile(`,? since (kv\.Level|feature level )\d+`)
	table := testpage.Header("limit", "value")
	for _, name := range fixedLimits {
		d := findDeclaration(t, path.Dir(name), path.Base(name))
		text, described := strings.CutPrefix(strings.Join(strings.Fields(d.doc), " "), d.name+" is the ")
		require.True(t, described, "the comment of %s must begin with \"%s is the\"", name, d.name)
		text, _, _ = strings.Cut(text, ". ")
		text = strings.ReplaceAll(sinceLevel.ReplaceAllString(text, ""), "command", "request")
		value, _ := constant.Int64Val(evaluate(t, d.value))
		table += testpage.Row(cell(t, text), formatLimit(value, strings.Contains(text, "bytes") || strings.Contains(text, "size")))
	}
	testpage.CheckTable(t, pages+"limits.md", "fixed limits", table)
}

func formatLimit(n int64, isBytes bool) string {
	switch {
	case isBytes && n%(1<<20) == 0:
		return strconv.FormatInt(n>>20, 10) + " MiB"
	case isBytes && n%(1<<10) == 0:
		return strconv.FormatInt(n>>10, 10) + " KiB"
	}
	digits := strconv.FormatInt(n, 10)
	for at := len(digits) - 3; at > 0; at -= 3 {
		digits = digits[:at] + "," + digits[at:]
	}
	return digits
}

// A setting without effect has its reason as its value. Any other has a comment that says what it does.
func TestReferenceOfRSEAttributes(t *testing.T) {
	const folder = "catalogue/rseattr"
	for _, name := range []string{"attributes", "protocolAttributes", "options"} {
		settings := findDeclaration(t, folder, name)
		var acting, ignored []string
		keysByReason := map[string][]string{}
		for _, element := range settings.value.(*ast.CompositeLit).Elts {
			pair := element.(*ast.KeyValueExpr)
			key, why := testpage.Code(constant.StringVal(evaluate(t, pair.Key))), pair.Value
			if shared, ok := why.(*ast.Ident); ok {
				why = findDeclaration(t, folder, shared.Name).value
			}
			if reason := constant.StringVal(evaluate(t, why)); reason != "" {
				keysByReason[reason] = append(keysByReason[reason], key)
			} else {
				acting = append(acting, testpage.Row(key, cell(t, settings.commentAbove(t, element))))
			}
		}

		for reason, keys := range keysByReason {
			slices.Sort(keys)
			ignored = append(ignored, testpage.Row(strings.Join(keys, ", "), "None: "+testpage.Prose(reason)))
		}
		slices.Sort(acting)
		slices.Sort(ignored)
		testpage.CheckTable(t, pages+"rse-attributes.md", name, testpage.Header("name", "effect in Dapple")+strings.Join(append(acting, ignored...), ""))
	}
}

// An alert's section has its summary, and the comment above its annotations. Its runbook_url leads there.
func TestReferenceOfAlerts(t *testing.T) {
	text, err := os.ReadFile(root + "/monitoring/prometheus/alerts.yml")
	require.NoError(t, err)
	var file struct{ Groups []struct{ Rules []yaml.Node } }
	require.NoError(t, yaml.Unmarshal(text, &file))
	var sections []string
	for _, node := range file.Groups[0].Rules {
		var rule struct {
			Alert, For          string
			Labels, Annotations map[string]string
		}
		require.NoError(t, node.Decode(&rule))
		key := node.Content[slices.IndexFunc(node.Content, func(n *yaml.Node) bool { return n.Value == "annotations" })]
		require.NotEmpty(t, key.HeadComment, "%s needs a comment above its annotations that says what to do", rule.Alert)
		remedy := regexp.MustCompile(`(?m)^# `).ReplaceAllString(key.HeadComment, "")

		when := "at once"
		if rule.For != "" {
			when = "after " + rule.For
		}
		sections = append(sections, fmt.Sprintf("### %s\n\n*%s, %s:* %s.\n\n%s.\n",
			rule.Alert, cell(t, rule.Labels["severity"]), when, cell(t, withPlaceholders(rule.Annotations["summary"])), cell(t, remedy)))
	}
	testpage.CheckTable(t, pages+"alerts.md", "alerts", strings.Join(sections, "\n"))
}

// withPlaceholders replaces the templates in an alert's summary with words such as JOB.
func withPlaceholders(summary string) string {
	summary = regexp.MustCompile(`\{\{ \$labels\.\w+ }}`).ReplaceAllStringFunc(summary, func(label string) string {
		return strings.ToUpper(strings.TrimSuffix(strings.TrimPrefix(label, "{{ $labels."), " }}"))
	})
	summary = regexp.MustCompile(`\{\{ \$value[^}]*}}B?`).ReplaceAllString(summary, "N")
	return strings.NewReplacer("{{ if $value }}", "", "{{ else }}", " Or: ", "{{ end }}", "").Replace(summary)
}

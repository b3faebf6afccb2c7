package growth

import (
	"cmp"
	"fmt"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/console/form"
)

// TestForms has its own worlds, because the forms delete data that the other routes need.
func TestForms(t *testing.T) { runSweep(t, consoleForms(t)) }

// matches returns the distinct texts that the first group of a pattern matches in files of the console.
func matches(t *testing.T, files, pattern string) (all []string) {
	names, err := filepath.Glob("../../console/" + files)
	require.NoError(t, err)
	for _, name := range names {
		source, err := os.ReadFile(name)
		require.NoError(t, err)
		for _, match := range regexp.MustCompile(pattern).FindAllSubmatch(source, -1) {
			all = append(all, string(match[1]))
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// consoleForms returns the login and all actions, with the destructive ones last. The logout has no fields.
func consoleForms(t *testing.T) []*route {
	require.Equal(t, []string{"actions/{action}", "login", "logout"}, matches(t, "console.go", `"POST "\+Root\+"([^"]+)"`), "add the new form here")
	login := consoleRoute("POST", "login")
	for _, name := range matches(t, "login.go", `FormValue\("(\w+)"\)`) {
		login.fields = append(login.fields, form.Field{Name: name})
	}
	byDanger := map[bool][]*route{false: {login}}
	for _, name := range matches(t, "form/*.go", `"([\w-]+)":`) {
		if a, found := form.Named(name); found {
			fields := append([]form.Field{{Name: "back"}}, a.Fields...)
			byDanger[a.Danger] = append(byDanger[a.Danger], consoleRoute("POST", "actions/"+name, fields...))
		}
	}
	require.Greater(t, len(byDanger[false]), 20, "the actions were not found")
	return slices.Concat(byDanger[false], byDanger[true])
}

// entered has the values of forms that differ from known, by field or by form and field. NEW stands for a fresh name, and
// # for the index of an item. No value makes the node hash a password, which would hide every other cost.
var entered = map[string]string{
	"back": "/ui/rules", "next": "/ui/rules", "method": "token", "token": "TOKEN", "rule": "RULE", "days": "1", "writes": "on", "membership": "1",
	"did": "s:in0", "content": "s:f#", "replicas": "s:f#", "entries": "1#", "name": "NEW", "expression": "DISK|k=NEW", "action": "add_scope",
	"filter": `{"scope": ["eve"]}`, "rules": `{"copies": 1, "rse_expression": "DISK|k=#", "activity": "Debug"}`,
	"add-did did": "s:NEW", "add-rule did": "s:set", "add-identity type": "X509", "delete-identity type": "X509",
	"change-subscription name": "sub0", "change-subscription account": "root", "end-subscription name": "sub0", "end-subscription account": "root",
}

// unknownFields is the position of fields that the form does not have.
const unknownFields = "*"

// isList reports whether a field holds several items.
func isList(f form.Field) bool { return f.Kind == "lines" || strings.Contains(entered[f.Name], "#") }

// formDimensions returns the dimensions of a form.
func (r *route) formDimensions(mostItems int) (all []dimension) {
	for _, f := range r.fields {
		all = append(all, dimension{text, f.Name, 240}, dimension{text, f.Name, 15_000}, dimension{repeated, f.Name, 2000})
		if f.Name == "rule" { // the console repeats the action for up to 100 rules
			all = append(all, dimension{repeated, f.Name, 100}, dimension{items, unknownFields, 4000})
		}
		if isList(f) {
			all = append(all, dimension{items, f.Name, mostItems})
		}
	}
	return all
}

// submit returns a filled form. Repeated values differ from each other, so that the console cannot drop them as duplicates.
func (b *builder) submit() request {
	values := url.Values{}
	for _, f := range b.route.fields {
		values.Set(f.Name, b.enter(f))
		for i := 1; i < b.count(repeated, f.Name); i++ {
			values.Add(f.Name, fmt.Sprintf("%032x", i))
		}
	}
	for i := 1; i < b.count(items, unknownFields); i++ {
		values.Set(fmt.Sprint("k", i), "")
	}
	return request{account: "root", method: b.route.Method, target: b.route.Path, body: []byte(values.Encode())}
}

// enter returns the value of a field. In a list, only the first item is lengthened.
func (b *builder) enter(f form.Field) string {
	action, fresh, choice := path.Base(b.route.Path), b.world.fresh(), ""
	if action == "add-rse" {
		fresh = strings.ToUpper(fresh)
	}
	if len(f.Choices) > 0 {
		choice = f.Choices[0]
	}
	value := cmp.Or(entered[action+" "+f.Name], entered[f.Name], f.Default, choice, f.Example, known[f.Name], "x")
	value = strings.NewReplacer("NEW", fresh, "RULE", b.world.rule, "TOKEN", b.world.tokens["root"]).Replace(value)
	list := make([]string, b.count(items, f.Name))
	for i := range list {
		list[i] = strings.ReplaceAll(value, "#", fmt.Sprint(i))
	}
	list[0] = lengthened(f.Name, list[0], b.sizes[[2]string{text, f.Name}])
	if strings.HasPrefix(f.Example, "[") { // JSON
		return "[" + strings.Join(list, ",") + "]"
	}
	return strings.Join(list, "\n")
}

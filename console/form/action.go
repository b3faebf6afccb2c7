// Package form describes the changes that users can make in the web console: each form's fields, its
// request to the API, and the equivalent shell command.
//
// The package sends no requests and renders no pages. Package console does both.
package form

import (
	"cmp"
	"net/url"
	"strings"
)

// Action is a change that a user can make. Its page explains the effect, and has a form for the values that its URL
// does not supply. Nothing changes until the user submits the form.
type Action struct {
	Title, Button string
	// Explain describes the effect before the change, and Said confirms it afterwards. All texts may
	// contain field names in braces, which Fill replaces.
	Explain, Said string
	// ExplainStorage follows Explain if the cluster uses rules, the trash or movers.
	ExplainStorage string
	// Danger marks an action that loses data or stops something.
	Danger bool
	Fields []Field
	// Request builds the request to the API. Its error has a Problem for each invalid value.
	Request func(values url.Values) (Request, error)
	// Then returns the requests that complete the action after Request has succeeded. It may be nil.
	Then func(values url.Values) []Request
	// Stored rewrites the form's values, after a successful request, to the spelling in which the catalogue has
	// stored them, so that the confirmation message shows them correctly. It may be nil.
	Stored func(values url.Values)
	// Command returns the arguments of the equivalent dapple command.
	Command func(values url.Values) []string
	// Done is the page to show after the action, relative to the console's root. With "", the user returns to the previous page.
	Done string
	// Shows is the page of the created object, relative to the console's root, or "" if there is none.
	Shows string
	// Replaces is set if the action overwrites an existing object: when the API responds with 409 Conflict, the
	// console repeats the request as a PUT.
	Replaces bool
	// Several has the texts for applying the action to several rules at once. It is nil if the action
	// accepts only one.
	Several *Several
}

// Several holds the title, explanation and confirmation that the console shows when a user applies one action to
// several replication rules at once. %d stands for the number of rules.
type Several struct{ Title, Explain, Said string }

// Field is one input of an action's form. If the page's URL supplies the value, the page shows it as fixed text instead.
type Field struct {
	Name, Label, Help string
	// Choices lists all allowed values. The first is preselected.
	Choices []string
	// Kind is the type of the input: "text", "number", "password", "hidden", "lines" for multi-line text, or
	// "checkbox", whose Choices are "yes" and "no".
	Kind     string
	Required bool
	Default  string
	// ForStorage marks an optional field that the form has only if the cluster uses rules, the trash or movers.
	ForStorage bool
	// Example stands for a missing required value in the equivalent shell command that the form shows. If it is "",
	// the field's name in capitals is used.
	Example string
	// Suggest names the list from which the browser suggests values: rses, accounts or dids.
	Suggest string
	// Offered are fixed values that the browser suggests. The user may enter others.
	Offered []string
	// Refusals are substrings of the API's error messages that concern this field, so that the form shows such a
	// message beside it. "" matches any message that no earlier field matches.
	Refusals []string
}

// Request is a request to the API. Body is encoded as JSON, and nil means no body.
type Request struct {
	Method, Path string
	Body         any
}

// Named returns the action with the given name, as it appears in the URL of the action's page.
func Named(name string) (a Action, known bool) {
	for _, group := range actionGroups {
		if a, known = group[name]; known {
			break
		}
	}
	return a, known
}

var actionGroups = []map[string]Action{dailyActions, setupActions, subscriptionActions, clusterActions, trashActions, grantActions, apiKeyActions}

// Following returns the requests of Then.
func (a *Action) Following(values url.Values) []Request {
	if a.Then == nil {
		return nil
	}
	return a.Then(values)
}

// Fill replaces each {name} in text with the value of that field.
func (a *Action) Fill(text string, values url.Values) string {
	var pairs []string
	for _, f := range a.Fields {
		pairs = append(pairs, "{"+f.Name+"}", cmp.Or(values.Get(f.Name), strings.Join(f.Choices, " or "), "the "+f.Label))
	}
	return strings.NewReplacer(pairs...).Replace(text)
}

// Shown returns the URL path of the console page for the object that the action has created, or "" if there is no
// such page. values are the submitted form values.
func (a *Action) Shown(values url.Values) string {
	escaped := url.Values{}
	for name := range values {
		escaped.Set(name, url.PathEscape(values.Get(name)))
	}
	if did, whole := DID(values.Get("did")); whole {
		escaped.Set("did", Path(did["scope"], did["name"])[1:])
	}
	return a.Fill(a.Shows, escaped)
}

// Examples returns the form values to put into the equivalent shell command that the action's page shows. Required
// values that are still missing get a placeholder.
func (a *Action) Examples(values url.Values) url.Values {
	examples := url.Values{}
	for _, f := range a.Fields {
		value := cmp.Or(values.Get(f.Name), f.Default)
		if f.Kind == "password" {
			value = "PASSWORD"
		} else if value == "" && len(f.Choices) > 0 {
			value = f.Choices[0]
		} else if value == "" && f.Required {
			value = cmp.Or(f.Example, strings.ToUpper(f.Name))
		}
		examples.Set(f.Name, value)
	}
	return examples
}

// Path joins segments into a URL path. It escapes each segment, including any slashes.
func Path(parts ...string) string {
	var b strings.Builder
	for _, part := range parts {
		b.WriteString("/" + url.PathEscape(part))
	}
	return b.String()
}

// DID parses SCOPE:NAME into the API's JSON form, and reports whether the text has both parts.
func DID(text string) (did map[string]string, whole bool) {
	scope, name, _ := strings.Cut(strings.TrimSpace(text), ":")
	return map[string]string{"scope": scope, "name": name}, scope != "" && name != ""
}

// didIn parses the form field "did".
func didIn(v url.Values) (map[string]string, error) {
	did, whole := DID(v.Get("did"))
	if !whole {
		return nil, Wrong("did", "Write it as SCOPE:NAME.")
	}
	return did, nil
}

// maxLines is the maximum number of lines, each with one item, in a multi-line field. It equals the default of
// --max-items. The limit on a form's size in bytes is not enough, because a parsed item needs far more memory
// than its line.
const maxLines = 10_000

// itemsIn reads a field that has one item per line.
func itemsIn(v url.Values, field string) ([]string, error) {
	items := nonEmptyLines(v.Get(field))
	if len(items) > maxLines {
		return nil, Wrong(field, "There are %d lines, and the limit of a form is %d. Use the command line for longer lists.", len(items), maxLines)
	}
	return items, nil
}

func nonEmptyLines(text string) (filled []string) {
	for line := range strings.Lines(text) {
		if line = strings.TrimSpace(line); line != "" {
			filled = append(filled, line)
		}
	}
	return filled
}

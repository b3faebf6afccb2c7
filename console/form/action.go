// Package form describes the changes that people can make in the web console: the fields of each form, the request
// to the API that it makes, and the command that does the same in a shell.
//
// It sends nothing and shows nothing. Package console does both, in one way for all forms.
package form

import (
	"cmp"
	"net/url"
	"strings"
)

// Action is a change that a user can make. Its page explains the effect and has a form for the open values.
// Nothing changes until the user submits it.
type Action struct {
	Title, Button string
	// Explain says what will happen, and Said what has happened. All texts may name values in braces.
	Explain, Said string
	// Danger marks what loses data or stops something.
	Danger bool
	Fields []Field
	// Request returns what to send to the API. Its error has a Problem for each value that is wrong.
	Request func(values url.Values) (Request, error)
	// Stored changes the values of a request that has succeeded into what was stored, for Said. It may be nil.
	Stored func(values url.Values)
	// Command returns the words of the command that does the same.
	Command func(values url.Values) []string
	// Done is the page to show afterwards, relative to the console's root; "" is the one that the user came from.
	Done string
	// Shows is the page of what was made, relative to the console's root; "" for none.
	Shows string
	// Replaces is set if the request has to be a PUT where the API says that the value exists.
	Replaces bool
	// Several has the texts for doing it to several rules at once, nil if that is not possible.
	Several *Several
}

// Several has the texts of an action about several rules. %d stands for their number.
type Several struct{ Title, Explain, Said string }

// Field is a value of an action. If the URL of the page has it, the page shows it instead of an input.
type Field struct {
	Name, Label, Help string
	// Choices are all possible values. The first is chosen at the start.
	Choices  []string
	Kind     string // of the input: text, number, password, hidden, or lines for several lines of text
	Required bool
	Default  string
	// Example stands for the value in the command for a shell, "" for the name in capitals.
	Example string
	// Suggest is a list whose items the browser offers: rses, accounts or dids.
	Suggest string
	// Offered are values that the browser offers. Others are possible too.
	Offered []string
	// Refusals are parts of the messages by which the API calls this value invalid. "" stands for all that no earlier field has.
	Refusals []string
}

// Request is a request to the API. Body becomes JSON; nil is none.
type Request struct {
	Method, Path string
	Body         any
}

// Named returns the action with the name that its address has.
func Named(name string) (a Action, known bool) {
	for _, group := range groups {
		if a, known = group[name]; known {
			break
		}
	}
	return a, known
}

var groups = []map[string]Action{daily, setup, subscriptions, cluster, trash}

// Fill puts values into a text that names them in braces.
func (a *Action) Fill(text string, values url.Values) string {
	var pairs []string
	for _, f := range a.Fields {
		pairs = append(pairs, "{"+f.Name+"}", cmp.Or(values.Get(f.Name), strings.Join(f.Choices, " or "), "the "+f.Label))
	}
	return strings.NewReplacer(pairs...).Replace(text)
}

// Shown returns the page of what the action has made from the values, "" for none.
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

// Examples returns the values for a shell. Required values that are still missing get a placeholder in capitals.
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

// Path joins the parts of a path; a slash within a part stays within it.
func Path(parts ...string) string {
	var b strings.Builder
	for _, part := range parts {
		b.WriteString("/" + url.PathEscape(part))
	}
	return b.String()
}

// DID reads scope:name as the API takes it, and reports whether the text has both.
func DID(text string) (did map[string]string, whole bool) {
	scope, name, _ := strings.Cut(strings.TrimSpace(text), ":")
	return map[string]string{"scope": scope, "name": name}, scope != "" && name != ""
}

// didIn reads the field did.
func didIn(v url.Values) (map[string]string, error) {
	did, whole := DID(v.Get("did"))
	if !whole {
		return nil, Wrong("did", "Write it as SCOPE:NAME.")
	}
	return did, nil
}

// maxLines is the maximum number of items in a field, and equals the default of --max-items. An item needs far more
// memory than its line, so the limit on the size of a form is not enough.
const maxLines = 10_000

// itemsIn reads a field that has one item per line.
func itemsIn(v url.Values, field string) ([]string, error) {
	items := lines(v.Get(field))
	if len(items) > maxLines {
		return nil, Wrong(field, "There are %d lines, and the limit of a form is %d. Use the command line for longer lists.", len(items), maxLines)
	}
	return items, nil
}

// lines returns the lines of a text that are not empty.
func lines(text string) (filled []string) {
	for line := range strings.Lines(text) {
		if line = strings.TrimSpace(line); line != "" {
			filled = append(filled, line)
		}
	}
	return filled
}

package cli

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"iter"
	"os"
	"strings"
	"text/tabwriter"
	"text/template"
	"unicode"

	"golang.org/x/term"

	"github.com/dapple-catalogue/dapple/internal/filetree"
)

// Streams holds the writers to which commands print.
type Streams struct{ Out, Err io.Writer }

// wantsColours reports whether the output is a terminal whose user wants colours
// (https://no-color.org).
func (s *Streams) wantsColours() bool {
	return os.Getenv("NO_COLOR") == "" && os.Getenv("TERM") != "dumb" && IsTerminal(s.Out)
}

// ConfirmSuccess returns err. If err is nil and standard error is a terminal, it first prints a confirmation there.
// Scripts rely on the exit code instead.
func (s *Streams) ConfirmSuccess(err error, format string, args ...any) error {
	if err == nil && IsTerminal(s.Err) {
		fmt.Fprintf(s.Err, format+"\n", args...)
	}
	return err
}

// IsTerminal reports whether w writes to a terminal.
func IsTerminal(w io.Writer) bool {
	f, ok := filetree.Unescaped(w).(*os.File)
	return ok && term.IsTerminal(int(f.Fd()))
}

// Format selects a command's output format: for people, or for programs.
type Format struct {
	JSON   bool   `name:"json" help:"Print JSON, one object per line for a list."`
	Output string `short:"o" env:"-" help:"Print each item through a Go template over its JSON, such as '{{.name}}'." placeholder:"TEMPLATE"`
	none   string
}

// IfEmpty sets the message that a terminal shows for an empty list.
func (f *Format) IfEmpty(text string) { f.none = text }

// ForPrograms reports whether the output is JSON or made from a template.
func (f *Format) ForPrograms() bool { return f.JSON || f.Output != "" }

// Result adds --json to a command that prints plain messages. The flag has no environment variable,
// because a script that sets DAPPLE_JSON for other commands may parse these messages.
type Result struct {
	JSON bool `name:"json" env:"-" help:"Print the result as one JSON object, and send the usual messages to standard error."`
	out  io.Writer
}

// Text returns the streams for the command's messages. With --json, all messages go to standard error.
// Call it before Print.
func (r *Result) Text(s *Streams) *Streams {
	if r.out = s.Out; r.JSON {
		return &Streams{Out: s.Err, Err: s.Err}
	}
	return s
}

// Print prints the keys and values of the result if JSON was asked for. If the command has failed, it returns that error instead.
func (r *Result) Print(err error, result map[string]any) error {
	if err != nil || !r.JSON {
		return err
	}
	encoder := json.NewEncoder(r.out)
	encoder.SetEscapeHTML(false)
	return encoder.Encode(result)
}

// Column is one column of a table of items.
type Column[T any] struct {
	title string
	cell  func(*T) string
	// id marks a column of ids. A terminal shows only their first digits.
	id bool
}

// Col returns a table column with a title. cell formats an item's value.
func Col[T any](title string, cell func(*T) string) Column[T] {
	return Column[T]{title: title, cell: cell}
}

// IDCol returns a column of rule ids, which a terminal shows shortened. Commands accept such prefixes.
func IDCol[T any](title string, cell func(*T) string) Column[T] {
	return Column[T]{title: title, cell: cell, id: true}
}

// PrintList prints each item as it arrives, as a table row or in the format that f selects. It
// returns the first error of the list or the output.
func PrintList[T any](s *Streams, f *Format, items iter.Seq2[T, error], columns ...Column[T]) error {
	line, done, err := NewLinePrinter(s, f, columns)
	if err != nil {
		return err
	}
	empty := true
	for item, err := range items {
		empty = false
		if err == nil {
			err = line(&item)
		}
		if err != nil {
			_ = done() // flush the rows that came before the error
			return err
		}
	}
	if err := done(); err != nil || !empty || f.ForPrograms() {
		return err
	}
	return s.ConfirmSuccess(nil, "%s", cmp.Or(f.none, "nothing found"))
}

// NewLinePrinter returns two functions: line prints one item, and done flushes the buffered rows.
func NewLinePrinter[T any](s *Streams, f *Format, columns []Column[T]) (line func(*T) error, done func() error, err error) {
	if f.ForPrograms() {
		show, err := f.NewItemPrinter(s.Out)
		return func(item *T) error { return show(item) }, func() error { return nil }, err
	}
	t := newTable(s)
	titles := make([]string, len(columns))
	for i, c := range columns {
		titles[i] = c.title
	}
	return func(item *T) error {
		cells := make([]string, len(columns))
		for i, c := range columns {
			cells[i] = c.cell(item)
			if c.id && t.width > 0 {
				cells[i] = cells[i][:min(shownDigits, len(cells[i]))]
			}
		}
		if t.rows == 0 { // an empty list has no heading
			if err := t.addRow(titles); err != nil {
				return err
			}
		}
		return t.addRow(cells)
	}, t.flush, nil
}

// NewItemPrinter returns a function that prints an item on one line, as JSON or through the
// --output template.
func (f *Format) NewItemPrinter(w io.Writer) (func(any) error, error) {
	if f.Output == "" {
		encoder := json.NewEncoder(w)
		encoder.SetEscapeHTML(false)
		return encoder.Encode, nil
	}
	// Refuse a value such as "json": as a template, it would print that word once per item.
	if !strings.Contains(f.Output, "{{") {
		return nil, UsageError("--output %q names no key: it must be a template such as '{{.name}}'; for JSON, give --json", f.Output)
	}
	shape, err := template.New("--output").Option("missingkey=error").Parse(f.Output + "\n")
	if err != nil {
		return nil, UsageError("%w", err)
	}
	return func(item any) error {
		values, err := asJSON(item)
		if err != nil {
			return err
		}
		var line bytes.Buffer
		if err := shape.Execute(&line, values); err != nil {
			return UsageError("%w; --json shows the keys", err)
		}
		_, err = line.WriteTo(w)
		return err
	}, nil
}

// asJSON converts an item to generic JSON values, so that templates use the JSON keys.
func asJSON(item any) (values any, err error) {
	text, err := json.Marshal(item)
	if err != nil {
		return nil, err
	}
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	return values, decoder.Decode(&values)
}

// Field is one line in the description of a single item.
type Field struct{ Name, Value string }

// NewField returns the line with a name and its value.
func NewField(name, value string) Field { return Field{name, value} }

// PrintItem prints one item: all of it with --json or --output, and otherwise the given fields.
func PrintItem(s *Streams, f *Format, item any, fields ...Field) error {
	if f.ForPrograms() {
		show, err := f.NewItemPrinter(s.Out)
		if err != nil {
			return err
		}
		return show(item)
	}
	w := tabwriter.NewWriter(s.Out, 0, 0, 2, ' ', 0)
	for _, line := range fields {
		if line.Value != "" {
			fmt.Fprintf(w, "%s:\t%s\n", EscapeControls(line.Name), EscapeControls(line.Value))
		}
	}
	return w.Flush()
}

// PrintIndented prints one item through the --output template, or else as indented JSON. The indentation must
// stay, because scripts may parse it line by line.
func PrintIndented(s *Streams, f *Format, item any) error {
	if f.Output != "" {
		return PrintItem(s, f, item)
	}
	encoder := json.NewEncoder(s.Out)
	encoder.SetIndent("", "  ")
	return encoder.Encode(item)
}

// EscapeControls escapes untrusted text for a terminal. Characters that would move the cursor, or
// change colours or text direction, are escaped as in Go: \n, \x1b.
func EscapeControls(text string) string { return filetree.PrintableLine(text) }

// PrintWarnings prints each sentence as a warning to standard error, so that piped output does not change.
func (s *Streams) PrintWarnings(sentences []string) {
	for _, sentence := range sentences {
		fmt.Fprintln(s.Err, "dapple: warning:", EscapeControls(sentence))
	}
}

// MaskControls replaces control characters with "?", so that untrusted names in text cannot affect
// a terminal.
func MaskControls(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return '?'
		}
		return r
	}, text)
}

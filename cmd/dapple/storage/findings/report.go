package findings

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"sync"

	"github.com/dapple-catalogue/dapple/internal/filetree"
	"github.com/dapple-catalogue/dapple/tools/storage/progress"
)

// UnreadableAdvice says how to repair a copy with an I/O error, which movers never replace by themselves.
const UnreadableAdvice = "If an I/O error persists, let a mover replace that copy: dapple replica bad RSE SCOPE:NAME --reason TEXT"

// Finding is a result for one file, named by its Path or by its DID and usually an RSE. A finding
// with only an RSE applies to all files there.
type Finding struct {
	Result string `json:"result"`
	Path   string `json:"path,omitempty"`
	DID    string `json:"did,omitempty"`
	RSE    string `json:"rse,omitempty"`
	Reason string `json:"reason,omitempty"`
}

// Report prints what dapple add and dapple verify find about single files above a progress line, and counts it.
// It is safe for concurrent use.
type Report struct {
	out    io.Writer
	asJSON bool
	line   *progress.Line

	mu     sync.Mutex
	counts map[string]int64
	// pending is the last finding as JSON. It is printed once it is known whether a comma must
	// follow.
	pending string
}

// NewReport returns a report that prints to out. As JSON, the report is one object that starts with the
// key findings, so that findings are streamed and not kept in memory.
func NewReport(out io.Writer, asJSON bool, line *progress.Line) *Report {
	return &Report{out: out, asJSON: asJSON, line: line, counts: map[string]int64{}}
}

// ShowAbove makes the report print further findings above another progress line.
func (r *Report) ShowAbove(line *progress.Line) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.line = line
}

const jsonOpening = `{"findings": [`

// Add prints a finding.
func (r *Report) Add(f Finding) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.counts[f.Result]++
	if r.asJSON {
		if r.pending == "" {
			r.line.Println(r.out, jsonOpening)
		} else {
			r.line.Println(r.out, r.pending+",")
		}
		r.pending = encodeJSON(f)
		return
	}
	text := strings.ReplaceAll(f.Result, "_", " ") + ": " + filetree.Printable(f.Path+f.DID)
	if f.RSE != "" && f.DID != "" {
		text += " at "
	}
	text += f.RSE
	if f.Reason != "" {
		text += ": " + filetree.PrintableLine(strings.ReplaceAll(f.Reason, "\n", "; "))
	}
	r.line.Println(r.out, text)
}

// Count returns the number of findings with this result.
func (r *Report) Count(result string) int64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.counts[result]
}

// Close stops the progress line and prints the summary. As JSON, the summary's fields end the
// report's object.
func (r *Report) Close(summary fmt.Stringer) error {
	r.line.Stop()
	text := summary.String()
	if r.asJSON {
		if text = r.pending; text == "" {
			text = jsonOpening
		}
		text += "], " + strings.TrimPrefix(encodeJSON(summary), "{")
	}
	_, err := fmt.Fprintln(r.out, text)
	return err
}

func encodeJSON(value any) string {
	var text bytes.Buffer
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(value) // cannot fail: the value has only strings and numbers
	return strings.TrimSpace(text.String())
}

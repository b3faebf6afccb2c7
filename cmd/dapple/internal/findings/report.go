// Package findings prints what dapple add and dapple verify find about single files, as they find it.
package findings

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"sync"

	"github.com/dustin/go-humanize"

	"github.com/dapple-catalogue/dapple/internal/cmdline/progress"
	"github.com/dapple-catalogue/dapple/internal/files/filetree"
)

// ExitCode says that a file is not as the catalogue knows it.
const ExitCode = 21

// Finding is about one file. It has a Path, or a DID and mostly an RSE. One with only an RSE is about all files there.
type Finding struct {
	Result string `json:"result"`
	Path   string `json:"path,omitempty"`
	DID    string `json:"did,omitempty"`
	RSE    string `json:"rse,omitempty"`
	Reason string `json:"reason,omitempty"`
}

// Report prints findings above a progress line, and counts them. It is safe for concurrent use.
type Report struct {
	out    io.Writer
	asJSON bool
	line   *progress.Line

	mu     sync.Mutex
	counts map[string]int64
	// held is the last finding in JSON, which does not know yet whether a comma follows.
	held string
}

// New returns a report. In JSON, it is one object whose key findings comes first, so that it needs no memory.
func New(out io.Writer, asJSON bool, line *progress.Line) *Report {
	return &Report{out: out, asJSON: asJSON, line: line, counts: map[string]int64{}}
}

const opening = `{"findings": [`

// Add prints a finding.
func (r *Report) Add(f Finding) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.counts[f.Result]++
	if r.asJSON {
		if r.held == "" {
			r.line.Println(r.out, opening)
		} else {
			r.line.Println(r.out, r.held+",")
		}
		r.held = encode(f)
		return
	}
	text := strings.ReplaceAll(f.Result, "_", " ") + ": " + filetree.Printable(f.Path+f.DID)
	if f.RSE != "" && f.DID != "" {
		text += " at "
	}
	text += f.RSE
	if f.Reason != "" {
		text += ": " + filetree.Printable(strings.ReplaceAll(f.Reason, "\n", "; "))
	}
	r.line.Println(r.out, text)
}

// Count returns how many findings have a result.
func (r *Report) Count(result string) int64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.counts[result]
}

// Close ends the progress line, and prints the summary: its text, or the fields of a struct.
func (r *Report) Close(summary fmt.Stringer) error {
	r.line.Stop()
	text := summary.String()
	if r.asJSON {
		if text = r.held; text == "" {
			text = opening
		}
		text += "], " + strings.TrimPrefix(encode(summary), "{")
	}
	_, err := fmt.Fprintln(r.out, text)
	return err
}

func encode(value any) string {
	var text bytes.Buffer
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(value) // it has only texts and numbers
	return strings.TrimSpace(text.String())
}

// Number writes a count with its noun, which has its plural after a slash.
func Number(n int64, noun string) string {
	one, many, _ := strings.Cut(noun, "/")
	if n == 1 {
		return "1 " + one
	}
	return humanize.Comma(n) + " " + many
}

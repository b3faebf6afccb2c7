package program

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"text/tabwriter"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/internal/filetree"
	"github.com/dapple-catalogue/dapple/tools/importer"
)

// shownFiles is the number of files that --dry-run prints. The dry run still parses the whole input.
const shownFiles = 10

// importResult is the result of an import or of a dry run, as JSON.
type importResult struct {
	DryRun bool `json:"dry_run"`
	// Offline is set if a dry run has only parsed the input, and has not compared it with the catalogue.
	Offline         bool    `json:"offline,omitempty"`
	Lines           int64   `json:"lines"`
	Files           int64   `json:"files"`
	Replicas        int64   `json:"replicas"`
	Datasets        int64   `json:"datasets_created"`
	Attached        int64   `json:"files_in_datasets"`
	Described       int64   `json:"files_with_metadata"`
	WithoutChecksum int64   `json:"files_without_checksum"`
	Refused         int64   `json:"refused"`
	Seconds         float64 `json:"seconds"`
	// Refusals holds the first shownRefusals refusals. They and the warnings are also printed to standard
	// error.
	Refusals []refusal `json:"refusals,omitempty"`
	Warnings []string  `json:"warnings,omitempty"`

	mu     sync.Mutex
	stderr io.Writer
	shown  []importer.File
}

type refusal struct {
	Source string `json:"source"`
	Line   int    `json:"line"`
	Item   string `json:"item,omitempty"`
	Reason string `json:"reason"`
}

func (r *importResult) addWarning(text string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.Warnings = append(r.Warnings, strings.TrimPrefix(text, "warning: "))
	fmt.Fprintln(r.stderr, filetree.PrintableLine(cli.MaskControls(text)))
}

func (r *importResult) addRefusal(one importer.Refusal) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.Refusals) == shownRefusals {
		return
	}
	reason := one.Err.Error()
	// A missing column refuses all rows alike, so print it once.
	if !errors.Is(one.Err, importer.ErrNoSizeColumn) || len(r.Refusals) == 0 || r.Refusals[len(r.Refusals)-1].Reason != reason {
		fmt.Fprintln(r.stderr, filetree.Printable(cli.MaskControls(one.String())))
	}
	r.Refusals = append(r.Refusals, refusal{one.Source, one.Line, one.Item, reason})
}

// runDry does a dry run, which compares the input with the catalogue. It only parses the input if the cluster is
// unreachable, or if offline is not nil. offline says why there is no client, such as a missing login.
func (r *importResult) runDry(ctx context.Context, cfg importer.Config, sources []importer.Source, offline error) (importer.Summary, error) {
	keep := func(f importer.File) {
		if len(r.shown) < shownFiles {
			r.shown = append(r.shown, f)
		}
	}
	if offline == nil {
		summary, err := importer.Rehearse(ctx, cfg, keep, sources...)
		if !errors.Is(err, importer.ErrUnreached) {
			return summary, err
		}
		offline = err
	}
	r.Offline = true
	r.addWarning(fmt.Sprintf("warning: scopes, RSEs and conflicts with the catalogue are not checked: %v", offline))
	return importer.Preview(ctx, cfg, keep, sources...)
}

// printSummary prints the result, as text or as JSON.
func (r *importResult) printSummary(w io.Writer, s importer.Summary, asJSON bool) (err error) {
	r.Lines, r.Files, r.Replicas, r.Datasets, r.Attached = s.Lines, s.Files, s.Replicas, s.Datasets, s.Attached
	r.Described, r.WithoutChecksum, r.Refused, r.Seconds = s.Described, s.WithoutChecksum, s.Refused, s.Elapsed.Seconds()
	described := ""
	if s.Described > 0 {
		described = fmt.Sprintf(" %d files with metadata,", s.Described)
	}
	switch {
	case asJSON:
	case r.DryRun:
		err = r.printFiles(w)
		fmt.Fprintf(w, "%d lines, %d files, %d replicas,%s %d refused; nothing was imported\n", s.Lines, s.Files, s.Replicas, described, s.Refused)
	default:
		fmt.Fprintf(w, "%d lines, %d files, %d replicas, %d datasets created, %d files in datasets,%s %d refused\n",
			s.Lines, s.Files, s.Replicas, s.Datasets, s.Attached, described, s.Refused)
		fmt.Fprintf(w, "%.1f s: %.0f files/s, %.0f replicas/s\n", s.Elapsed.Seconds(), s.Rate(s.Files), s.Rate(s.Replicas))
	}
	if s.WithoutChecksum > 0 {
		r.addWarning(fmt.Sprintf("%d of %d files have no checksum that the catalogue keeps, so damage to them can go unnoticed. "+
			"Import them again with one, or let a mover copy or scrub them.", s.WithoutChecksum, s.Files))
	}
	if !asJSON {
		return err
	}
	encoder := json.NewEncoder(w)
	encoder.SetIndent("", "  ")
	return encoder.Encode(r)
}

// printFiles prints a table of the first files as the importer parsed them.
func (r *importResult) printFiles(out io.Writer) error {
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	withMeta := r.Described > 0
	row := func(cells ...string) {
		if !withMeta {
			cells = cells[:len(cells)-1]
		}
		for n := range cells {
			cells[n] = cmp.Or(cli.MaskControls(cells[n]), "-")
		}
		fmt.Fprintln(w, strings.Join(cells, "\t"))
	}
	for n, f := range r.shown {
		if n == 0 {
			row("NAME", "BYTES", "CHECKSUM", "REPLICAS", "DATASETS", "METADATA")
		}
		var replicas, datasets, meta []string
		for _, one := range f.Replicas {
			replicas = append(replicas, strings.TrimSpace(one.RSE+" "+one.State+" "+one.PFN))
		}
		for _, d := range f.Datasets {
			datasets = append(datasets, d.Scope+":"+d.Name)
		}
		for key, value := range f.Meta {
			text, _ := json.Marshal(value) // show the value as the import would send it
			meta = append(meta, key+"="+string(text))
		}
		slices.Sort(meta)
		row(f.Scope+":"+f.Name, fmt.Sprint(f.Bytes), strings.Join(strings.Fields(f.Adler32+" "+f.MD5+" "+f.SHA256), " "), strings.Join(replicas, ", "), strings.Join(datasets, ", "), strings.Join(meta, " "))
	}
	return w.Flush()
}

// checkRefusals returns an error if items were refused.
func (r *importResult) checkRefusals() error {
	switch {
	case r.Refused == 0:
		return nil
	case r.DryRun:
		return errors.New("some items would be refused")
	case r.Refused > shownRefusals:
		return fmt.Errorf("%d items were refused, of which the first %d are shown", r.Refused, shownRefusals)
	}
	return fmt.Errorf("%d items were refused", r.Refused)
}

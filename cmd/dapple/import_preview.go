package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"text/tabwriter"

	"github.com/dapple-catalogue/dapple/cli"
	"github.com/dapple-catalogue/dapple/importer"
)

// shownFiles is how many files --dry-run shows; it reads them all.
const shownFiles = 10

// preview shows how the lists are understood. It asks no cluster.
func (i *importCmd) preview(ctx context.Context, s *cli.Streams, cfg importer.Config, sources []importer.Source) error {
	w := tabwriter.NewWriter(s.Out, 0, 0, 2, ' ', 0)
	row := func(cells ...string) {
		for n := range cells {
			cells[n] = cmp.Or(oneLine(cells[n]), "-")
		}
		fmt.Fprintln(w, strings.Join(cells, "\t"))
	}
	shown := 0
	summary, err := importer.Preview(ctx, cfg, func(f importer.File) {
		if shown++; shown > shownFiles {
			return
		}
		if shown == 1 {
			row("NAME", "BYTES", "CHECKSUM", "REPLICAS", "DATASETS")
		}
		var replicas, datasets []string
		for _, r := range f.Replicas {
			replicas = append(replicas, strings.TrimSpace(r.RSE+" "+r.State+" "+r.PFN))
		}
		for _, d := range f.Datasets {
			datasets = append(datasets, d.Scope+":"+d.Name)
		}
		row(f.Scope+":"+f.Name, fmt.Sprint(f.Bytes), strings.TrimSpace(f.Adler32+" "+f.MD5), strings.Join(replicas, ", "), strings.Join(datasets, ", "))
	}, sources...)
	err = errors.Join(err, w.Flush())
	fmt.Fprintf(s.Out, "%d lines, %d files, %d replicas, %d refused; nothing was imported\n", summary.Lines, summary.Files, summary.Replicas, summary.Refused)
	warnOfChecksums(s.Err, summary)
	if err == nil && summary.Refused > 0 {
		err = errors.New("some items would be refused")
	}
	return err
}

package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/cli"
	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/dump"
	"github.com/dapple-catalogue/dapple/importer"
)

// importCmd fills a catalogue from lists of files.
type importCmd struct {
	cli.Session `embed:""`
	Target      []string `help:"Same as --url. Requests are spread over the nodes." placeholder:"URL"`
	Clients     int      `default:"8" help:"Number of concurrent requests."`
	Batch       int      `default:"1000" help:"Maximum number of items per request."`
	Create      bool     `help:"Add missing scopes and RSEs. The RSEs are deterministic and have no protocol."`
	Dataset     string   `help:"Dataset for lines that name none." placeholder:"SCOPE:NAME"`
	DryRun      bool     `env:"-" help:"Read the files, show the first items as they are understood, and import nothing."`
	// Checkpoint and Rejects are for long imports.
	Checkpoint string   `help:"File that keeps how far the import has come. If it exists, the import resumes there. A complete import removes it." placeholder:"FILE"`
	Rejects    string   `help:"File to which every refused item is appended, with its line and the reason." placeholder:"FILE"`
	Files      []string `arg:"" optional:"" name:"file" help:"Files to import; - or none is standard input."`
}

// shownRefusals is how many refusals are printed; the rest is counted.
const shownRefusals = 100

// Run imports and prints a summary. Items that were refused are a failure of the command.
func (i *importCmd) Run(ctx context.Context, s *cli.Streams) error {
	dataset, err := didName(i.Dataset)
	if err != nil {
		return cli.WithCode(exitUsage, err)
	}
	login, err := i.login(s)
	if err != nil {
		return err
	}
	sources, size, closeAll, err := openSources(i.Files)
	if err != nil {
		return err
	}
	defer closeAll()
	rejects, err := openRejects(i.Rejects)
	if err != nil {
		return err
	}
	defer rejects.Close()
	refused := 0
	cfg := importer.Config{
		Clients: i.Clients, Batch: i.Batch, Create: i.Create, Dataset: dataset, Checkpoint: i.Checkpoint,
		Resuming: func(source string, line int) { fmt.Fprintf(s.Err, "resuming at %s:%d\n", source, line) },
		Ignored: func(t importer.Ignored) {
			fmt.Fprintf(s.Err, "%s:%d: columns that are not imported: %s\n", t.Source, t.Line, oneLine(strings.Join(t.Columns, ", ")))
		},
		Refused: func(r importer.Refusal) {
			rejects.add(r)
			if refused++; refused <= shownRefusals {
				fmt.Fprintln(s.Err, r)
			}
		},
	}
	if i.DryRun {
		return errors.Join(i.preview(ctx, s, cfg, sources), rejects.err)
	}
	cfg.Targets, cfg.User, cfg.Password, cfg.Token, cfg.Account, cfg.TLS = login.URLs, login.User, login.Password, login.Token, login.Account, login.TLS
	show, done := progress(s.Err)
	cfg.Progress = importProgress(show, size)
	summary, err := importer.Run(ctx, cfg, sources...)
	done()
	switch {
	case errors.Is(err, importer.ErrConfig):
		return cli.WithCode(exitUsage, err)
	case errors.Is(err, importer.ErrMissing) && !i.Create:
		err = fmt.Errorf("%w; --create adds it", err)
	case errors.Is(err, client.ErrUnauthenticated) && login.Token != "":
		err = cli.WithCode(cli.ExitLogin, fmt.Errorf("%w; log in again with: dapple login, and repeat the import: what is registered already does no harm", err))
	case ctx.Err() != nil && errors.Is(err, context.Canceled):
		err = errors.New("interrupted; repeat the import to complete it: what is registered already does no harm")
	default:
		err = i.Explain(&login, err)
	}
	if err == nil || summary.Lines > 0 {
		printSummary(s.Out, summary)
		warnOfChecksums(s.Err, summary)
	}
	err = errors.Join(err, rejects.err)
	if err == nil && summary.Refused > 0 {
		err = fmt.Errorf("%d items were refused", summary.Refused)
		if summary.Refused > shownRefusals {
			err = fmt.Errorf("%w, of which the first %d are shown", err, shownRefusals)
		}
	}
	return err
}

// login returns how to reach the nodes, which a dry run does not need.
func (i *importCmd) login(s *cli.Streams) (client.Config, error) {
	if i.DryRun {
		return client.Config{}, nil
	}
	if len(i.Target) > 0 {
		i.URL = i.Target
	}
	return i.ClientConfig(s, i.Account)
}

func printSummary(w io.Writer, s importer.Summary) {
	fmt.Fprintf(w, "%d lines, %d files, %d replicas, %d datasets created, %d files in datasets, %d refused\n",
		s.Lines, s.Files, s.Replicas, s.Datasets, s.Attached, s.Refused)
	fmt.Fprintf(w, "%.1f s: %.0f files/s, %.0f replicas/s\n", s.Elapsed.Seconds(), s.Rate(s.Files), s.Rate(s.Replicas))
}

// warnOfChecksums reports the files that the input leaves unprotected.
func warnOfChecksums(w io.Writer, s importer.Summary) {
	if s.WithoutChecksum > 0 {
		fmt.Fprintf(w, "%d of %d files have no checksum in the input, so damage to them can go unnoticed. "+
			"Import them again with adler32 or md5, or let a mover copy or scrub them.\n", s.WithoutChecksum, s.Files)
	}
}

// importProgress shows how much of the input is read. Where its size is not known the bar stays
// empty and counts.
func importProgress(show func(string, float64), size int64) func(importer.Summary) {
	if show == nil {
		return nil
	}
	return func(s importer.Summary) {
		part := 0.0
		if size > 0 {
			part = min(float64(s.Read)/float64(size), 1)
		}
		show(fmt.Sprintf("%d lines, %.0f replicas/s", s.Lines, s.Rate(s.Replicas)), part)
	}
}

// didName reads a dataset's name as scope:name; "" is none.
func didName(text string) (client.DIDName, error) {
	scope, name, found := strings.Cut(text, ":")
	if text != "" && (!found || scope == "" || name == "") {
		return client.DIDName{}, fmt.Errorf("--dataset %q is not SCOPE:NAME", text)
	}
	return client.DIDName{Scope: scope, Name: name}, nil
}

// openSources opens the files of an import, and returns their size together, 0 where it is not
// known.
func openSources(names []string) (sources []importer.Source, size int64, closeAll func(), err error) {
	var opened []io.Closer
	closeAll = func() {
		for _, c := range opened {
			c.Close()
		}
	}
	if len(names) == 0 {
		names = []string{"-"}
	}
	known := true
	for _, name := range names {
		if name == "-" {
			sources, known = append(sources, importer.Source{Name: "standard input", Reader: dump.Text(os.Stdin)}), false
			continue
		}
		f, err := os.Open(name)
		if err != nil {
			closeAll()
			return nil, 0, nil, err
		}
		unpacked, err := dump.Unpack(name, f)
		if err != nil {
			f.Close()
			closeAll()
			return nil, 0, nil, fmt.Errorf("%s: %w", name, err)
		}
		opened = append(opened, unpacked)
		source := importer.Source{Name: name, Reader: unpacked}
		info, err := f.Stat()
		isFile := err == nil && info.Mode().IsRegular()
		if isFile {
			size += info.Size()
			source.Version = fmt.Sprintf("%d bytes of %s", info.Size(), info.ModTime().UTC().Format(time.RFC3339Nano))
		}
		known = known && isFile && !dump.IsPacked(name)
		sources = append(sources, source)
	}
	if !known {
		size = 0
	}
	return sources, size, closeAll, nil
}

package program

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/internal/dump"
	"github.com/dapple-catalogue/dapple/tools/importer"
)

// importCmd fills a catalogue from lists of files.
type importCmd struct {
	cli.Caller `embed:""`
	Target     []string `help:"Same as --url. Requests are spread over the nodes." placeholder:"URL" rare:""`
	Clients    int      `default:"8" help:"Number of concurrent requests."`
	Batch      int      `default:"1000" help:"Maximum number of items per request."`
	Create     bool     `help:"Add missing scopes and RSEs. The RSEs are deterministic and have no protocol."`
	Dataset    string   `help:"Dataset for lines that name none." placeholder:"SCOPE:NAME"`
	PathNames  bool     `env:"-" help:"The scopes that --create adds accept any path as a name, also with spaces and accents."`
	Scope      string   `env:"-" help:"Scope for lines that name none." predictor:"scope"`
	RSE        string   `name:"rse" env:"-" help:"RSE for lines that name none." predictor:"rse"`
	Meta       []string `env:"-" help:"Columns to store as metadata of the files; * selects all otherwise unused columns. Files that are already registered need no size or RSE in the table." placeholder:"COLUMN"`
	Column     []string `env:"-" sep:"none" help:"What a column or JSON key means, such as file=name, or its key for --meta. TITLE= ignores the column, and TITLE#6 means only the sixth column. Repeat the flag for each column." placeholder:"TITLE=MEANING"`
	Strict     bool     `env:"-" default:"true" negatable:"" help:"Refuse doubtful entries, such as a row with too few cells, an impossible Adler-32, or a URL with a query or an unknown host. With --no-strict, they are imported with a warning."`
	Folder     string   `env:"-" type:"existingdir" help:"Base folder of the paths in a listing such as md5sum's; by default the RSE's folder, or the current one. Missing sizes are read from the files there." placeholder:"PATH"`
	JSON       bool     `name:"json" env:"-" help:"Print the summary as JSON."`
	DryRun     bool     `env:"-" help:"Check the input and show how the first items are parsed, but import nothing. If you are logged in, also compare the input with the catalogue."`
	Yes        bool     `env:"-" help:"With --meta lifetime, make the files expire without asking. Without a terminal, that key needs this flag."`
	// Checkpoint makes an interrupted import resumable. The file named by Rejects collects the refused items across
	// all runs of a resumed import.
	Checkpoint string   `help:"File that records the import's progress. If it exists, the import resumes from it. A complete import removes the file." placeholder:"FILE"`
	Rejects    string   `help:"File to which every refused item is appended, with its line and the reason." placeholder:"FILE"`
	Files      []string `arg:"" optional:"" name:"file" help:"Files to import: tables, .xlsx workbooks, JSON, replica dumps, or listings such as those of md5sum and rclone lsjson; - or none is standard input."`
}

// shownRefusals is the maximum number of rejected input items that an import prints. The rest are only counted.
const shownRefusals = 100

// Run imports the input and prints a summary. It returns an error if any item was refused.
func (i *importCmd) Run(ctx context.Context, s *cli.Streams) error {
	dataset, err := parseDatasetFlag(i.Dataset)
	if err != nil {
		return cli.WithCode(exitUsage, err)
	}
	login, offline := i.buildConfig(s)
	mayRunOffline := i.DryRun && !errors.Is(offline, cli.ErrIgnoredCredential)
	if offline != nil && !mayRunOffline {
		return offline
	}
	result := &importResult{DryRun: i.DryRun, stderr: s.Err}
	sources, size, closeAll, err := openSources(ctx, i.Files, importer.Config{Meta: i.Meta, Columns: i.Column, Warning: result.addWarning})
	defer closeAll()
	if errors.Is(err, importer.ErrConfig) {
		return cli.WithCode(exitUsage, err)
	}
	if err != nil {
		return err
	}
	rejects, err := openRejects(i.Rejects)
	if err != nil {
		return err
	}
	defer rejects.Close()
	cfg := importer.Config{
		Targets: login.URLs, User: login.User, Password: login.Password, Token: login.Token, Account: login.Account, TLS: login.TLS,
		ReloadPassword: login.ReloadPassword, Clients: i.Clients, Batch: i.Batch, Create: i.Create, Dataset: dataset, Checkpoint: i.Checkpoint,
		Scope: i.Scope, RSE: i.RSE, PathNames: i.PathNames, Meta: i.Meta, Columns: i.Column, Folder: i.Folder, Lenient: !i.Strict,
		Resuming: func(source string, line int) { fmt.Fprintf(s.Err, "resuming at %s:%d\n", source, line) },
		Ignored: func(t importer.Ignored) {
			result.addWarning(fmt.Sprintf("%s:%d: columns that are not imported: %s", t.Source, t.Line, strings.Join(t.Columns, ", ")))
		},
		Warning: func(text string) { result.addWarning("warning: " + text) },
		Refused: func(r importer.Refusal) {
			rejects.add(r)
			result.addRefusal(r)
		},
	}
	cfg.OnIgnored = cli.WarnOfIgnored(cfg.Warning)
	show, done := cli.StartProgress(s.Err)
	cfg.Expiring = i.confirmLifetimes(s, result.addWarning)
	// An import that sets lifetimes asks the user for confirmation. A progress bar would overwrite that prompt.
	if !slices.Contains(i.Meta, "lifetime") {
		cfg.Progress = importProgress(show, size)
	}
	var summary importer.Summary
	if i.DryRun {
		summary, err = result.runDry(ctx, cfg, sources, offline)
	} else {
		summary, err = importer.Run(ctx, cfg, sources...)
	}
	done()
	if errors.Is(err, importer.ErrConfig) {
		return cli.WithCode(exitUsage, err)
	}
	err = i.explainError(ctx, &login, err)
	if err == nil || summary.Lines > 0 || i.DryRun {
		err = errors.Join(err, result.printSummary(s.Out, summary, i.JSON))
	}
	return cmp.Or(errors.Join(err, rejects.err), result.checkRefusals())
}

// explainError adds advice and an exit code to the error that ended an import.
func (i *importCmd) explainError(ctx context.Context, login *client.Config, err error) error {
	switch {
	case errors.Is(err, importer.ErrMissing) && !i.Create:
		err = fmt.Errorf("%w; --create adds it", err)
	case errors.Is(err, client.ErrUnauthenticated) && login.Token != "":
		err = cli.WithCode(cli.ExitLogin, fmt.Errorf("%w; log in again with: dapple login, and repeat the import: what is registered already does no harm", err))
	case ctx.Err() != nil && errors.Is(err, context.Canceled) && !i.DryRun:
		err = errors.New("interrupted; repeat the import to complete it: what is registered already does no harm")
	default:
		err = i.Explain(login, err)
	}
	return err
}

// buildConfig returns the client configuration for the import.
func (i *importCmd) buildConfig(s *cli.Streams) (client.Config, error) {
	if len(i.Target) > 0 {
		i.URL = i.Target
	}
	return i.ClientConfig(s, i.Account)
}

// importProgress returns a function that shows how much of the input has been read. If size is 0
// (unknown), the bar stays empty and only the counts change.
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

// parseDatasetFlag parses the SCOPE:NAME of --dataset. It returns the zero value for "".
func parseDatasetFlag(text string) (client.DIDName, error) {
	scope, name, found := strings.Cut(text, ":")
	if text != "" && (!found || scope == "" || name == "") {
		return client.DIDName{}, fmt.Errorf("--dataset %q is not SCOPE:NAME", text)
	}
	return client.DIDName{Scope: scope, Name: name}, nil
}

// openSources opens the input files, and returns their total size, or 0 if it is unknown. Each
// sheet of a workbook that has a table becomes a source; cfg.Warning is called for the other sheets.
// Call closeAll after an error too.
func openSources(ctx context.Context, names []string, cfg importer.Config) (sources []importer.Source, size int64, closeAll func(), err error) {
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
			return nil, 0, closeAll, err
		}
		if importer.IsWorkbook(f) {
			opened = append(opened, f)
			sheets, book, err := openSheets(ctx, f, cfg)
			if err != nil {
				return nil, 0, closeAll, err
			}
			opened, sources, known = append(opened, book), append(sources, sheets...), false
			continue
		}
		unpacked, err := dump.Unpack(name, f)
		if err != nil {
			f.Close()
			return nil, 0, closeAll, fmt.Errorf("%s: %w", name, err)
		}
		opened = append(opened, unpacked)
		source := importer.Source{Name: name, Reader: unpacked}
		info, err := f.Stat()
		isFile := err == nil && info.Mode().IsRegular()
		if isFile {
			size += info.Size()
			source.Version = versionOf(info)
		}
		known = known && isFile && !dump.IsPacked(name)
		sources = append(sources, source)
	}
	if !known {
		size = 0
	}
	return sources, size, closeAll, nil
}

func versionOf(info os.FileInfo) string {
	return fmt.Sprintf("%d bytes of %s", info.Size(), info.ModTime().UTC().Format(time.RFC3339Nano))
}

// openSheets returns the sheets of a workbook that are visible and have a table.
func openSheets(ctx context.Context, f *os.File, cfg importer.Config) ([]importer.Source, io.Closer, error) {
	info, err := f.Stat()
	if err != nil {
		return nil, nil, err
	}
	sheets, book, err := cfg.OpenSheets(ctx, f.Name(), io.NewSectionReader(f, 0, info.Size()))
	for n := range sheets {
		sheets[n].Version = versionOf(info)
	}
	return sheets, book, err
}

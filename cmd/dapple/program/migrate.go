package program

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"text/tabwriter"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/tools/migration"
	"github.com/dapple-catalogue/dapple/tools/ruciodb"
)

// migrateCmd copies a catalogue from a running server.
type migrateCmd struct {
	cli.Caller `embed:""`
	Source     migrationSource `embed:""`

	Scope           []string `help:"Copy only the DIDs and rules of these scopes." placeholder:"SCOPE"`
	Rate            *float64 `help:"Maximum number of requests per second to the source; 0 means no limit. The default is 20, or no limit for a database."`
	Clients         int      `default:"4" help:"Number of batches that are compared at a time."`
	MaxDelete       int      `placeholder:"ITEMS" help:"Remove up to this many items that the source lacks from the target. If there are more, or a target Rucio's reaper would delete more files, remove none. By default, nothing is removed."`
	FixedMetadata   bool     `help:"Copy only the built-in metadata keys of files. Reading custom keys from Rucio takes a second per 1,000 files."`
	UnlockedAsCache bool     `help:"Let movers free space by deleting replicas that no rule locks. For a copy from Rucio's API, which does not report tombstones (marks for deletion)."`
	Verify          bool     `xor:"verify" help:"Only compare: print the differences and change nothing."`
	SkipVerify      bool     `xor:"verify" help:"Do not compare again after the copy."`
	JSON            bool     `name:"json" help:"Print JSON: one object per difference, then the report."`
}

// Run copies the source server's catalogue into the cluster, and compares the two catalogues. It fails if they
// still differ at the end.
func (m *migrateCmd) Run(ctx context.Context, s *cli.Streams) error {
	connect, err := m.Source.newConnector(m.Rate, m.Clients)
	if err != nil {
		return cli.WithCode(exitUsage, err)
	}
	return m.DoAtAnyLevel(s, func(first *client.Client) error {
		if _, err := first.Whoami(ctx); err != nil {
			return err
		}
		to, err := m.ClientConfig(s, m.Account)
		if err != nil {
			return err
		}
		source, done, err := connect(ctx)
		if errors.Is(err, ruciodb.ErrConfig) {
			return cli.WithCode(exitUsage, err)
		}
		if err != nil {
			// Do not wrap err: the exit codes and hints for API errors describe the Dapple cluster, and would
			// mislead for an error of the source.
			return errors.New("source: " + err.Error())
		}
		defer done()
		target, err := newRetryingClient(ctx, to)
		if err != nil {
			return err
		}
		defer target.Close()
		err = m.copyAndCompare(ctx, s, migration.Config{
			Source: source, Target: target, Scopes: m.Scope, Clients: m.Clients, MaxDelete: m.MaxDelete, FixedMetadata: m.FixedMetadata,
			UnlockedAsCache: m.UnlockedAsCache, Reaping: func(r migration.Reaping) { printReaping(s.Err, &r) },
		})
		switch {
		case ctx.Err() != nil && errors.Is(err, context.Canceled):
			return errors.New("interrupted; run the command again: it resumes where it stopped")
		case errors.Is(err, migration.ErrConfig):
			return cli.WithCode(exitUsage, err)
		case errors.Is(err, migration.ErrSource):
			return errors.New(err.Error())
		}
		return err
	})
}

// printReaping prints which stored files Rucio's deletion daemon (the reaper) will or may delete as a result of a
// migration to Rucio.
func printReaping(w io.Writer, r *migration.Reaping) {
	fmt.Fprintln(w, r)
	if warning := r.Warning(); warning != "" {
		fmt.Fprintln(w, warning)
	}
}

func (m *migrateCmd) copyAndCompare(ctx context.Context, s *cli.Streams, cfg migration.Config) error {
	if !m.Verify {
		cfg.Refused = newLimitedPrinter[migration.Refusal](s.Err)
		report, err := m.runPass(ctx, s, cfg, migration.Copy)
		switch {
		case errors.Is(err, migration.ErrTooManyRemovals):
			return fmt.Errorf("%w; look at them with --verify, and raise --max-delete if the target should lose them", err)
		case errors.Is(err, migration.ErrConfig) || errors.Is(err, client.ErrUnauthenticated) || errors.Is(err, client.ErrDenied):
			// Do not advise running the command again, because it would fail in the same way.
			return err
		case err != nil:
			return fmt.Errorf("%w; run the command again: it resumes where it stopped", err)
		case m.SkipVerify && report.Refused() > 0:
			return fmt.Errorf("%d items were refused", report.Refused())
		case m.SkipVerify:
			return nil
		}
		cfg.Refused, cfg.Reaping = nil, nil
	}
	cfg.Differs = m.newDifferencePrinter(s)
	report, err := m.runPass(ctx, s, cfg, migration.Compare)
	if n := report.Differences(); err == nil && n > 0 {
		err = fmt.Errorf("%d items differ; the next run copies those that have changed at the source since", n)
	}
	return err
}

// runPass runs do, which copies or compares the catalogues, and prints its report.
func (m *migrateCmd) runPass(ctx context.Context, s *cli.Streams, cfg migration.Config, do func(context.Context, migration.Config) (migration.Report, error)) (migration.Report, error) {
	show, done := cli.StartProgress(s.Err)
	if show != nil {
		cfg.Progress = func(kind string, compared int64) { show(fmt.Sprintf("%d compared, now %ss", compared, kind), 0) }
	}
	report, err := do(ctx, cfg)
	done()
	if len(report.Counts) == 0 {
		return report, err
	}
	if m.JSON {
		return report, errors.Join(err, json.NewEncoder(s.Out).Encode(report))
	}
	return report, errors.Join(err, printMigration(s.Out, &report))
}

// newDifferencePrinter returns a function that prints differences: all of them with --json or
// --verify, otherwise only the first few.
func (m *migrateCmd) newDifferencePrinter(s *cli.Streams) func(migration.Difference) {
	if m.JSON {
		lines := json.NewEncoder(s.Out)
		// Ignore write errors: the final report goes to the same output, and reports them.
		return func(d migration.Difference) { _ = lines.Encode(d) }
	}
	if m.Verify {
		return func(d migration.Difference) { fmt.Fprintln(s.Out, d) }
	}
	return newLimitedPrinter[migration.Difference](s.Err)
}

// newLimitedPrinter returns a function that prints the first shownRefusals items and ignores the
// rest.
func newLimitedPrinter[T fmt.Stringer](w io.Writer) func(T) {
	n := 0
	return func(item T) {
		if n++; n <= shownRefusals {
			fmt.Fprintln(w, item)
		}
	}
}

func printMigration(w io.Writer, r *migration.Report) error {
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(t, "KIND\tCOMPARED\tMISSING\tDIFFERENT\tGONE\tREFUSED")
	for _, c := range r.Counts {
		fmt.Fprintf(t, "%s\t%d\t%d\t%d\t%d\t%d\n", c.Kind, c.Compared, c.Added, c.Updated, c.Removed, c.Refused)
	}
	if r.RemovedNothing {
		fmt.Fprintln(t, "nothing was removed: the target still has the items that are gone at the source")
	}
	if r.Unplaced > 0 {
		fmt.Fprintf(t, "%d files have no replica and are left out\n", r.Unplaced)
	}
	if len(r.Users) > 0 {
		fmt.Fprintf(t, "no password yet: %s\n", strings.Join(r.Users, ", "))
	}
	if err := t.Flush(); err != nil {
		return err
	}
	printTableCounts(t, r)
	fmt.Fprintf(t, "%.1f s\n", r.Seconds)
	return t.Flush()
}

// printTableCounts prints, for each table of the source, how many records were copied or left out,
// and why.
func printTableCounts(w io.Writer, r *migration.Report) {
	if len(r.Tables) > 0 {
		fmt.Fprintln(w, "TABLE\tRECORDS\tCOPIED\tLEFT OUT")
	}
	for _, t := range r.Tables {
		about := map[bool]string{true: "~"}[t.Estimated]
		fmt.Fprintf(w, "%s\t%s%d\t%d\t%s%d\n", t.Table, about, t.Records, t.Copied, about, t.Records-t.Copied)
	}
	for _, t := range r.Tables {
		printNotes(w, "left out: "+t.Table, t.LeftOut)
	}
	printNotes(w, "changed: ", r.Changed)
	printNotes(w, "no effect: ", r.WithoutEffect)
	for _, what := range r.NotReadable {
		fmt.Fprintln(w, "not readable:", what)
	}
	for _, hint := range r.Hints {
		fmt.Fprintln(w, "hint:", hint)
	}
	if r.Reaper != nil {
		fmt.Fprintf(w, "%s%s\n", r.Reaper, formatFirstItems(r.Reaper.Items, r.Reaper.Files+r.Reaper.CachedFiles))
	}
}

func printNotes(w io.Writer, label string, notes []migration.Note) {
	for _, n := range notes {
		fmt.Fprintf(w, "%s%s: %d: %s%s\n", label, n.Kind, n.Count, n.Reason, formatFirstItems(n.Items, n.Count))
	}
}

// formatFirstItems formats the first names of a list of n items, to be appended to a line.
func formatFirstItems(items []string, n int64) string {
	const shown = 10
	if len(items) == 0 {
		return ""
	}
	text := ": " + strings.Join(items[:min(len(items), shown)], ", ")
	if n > shown {
		text += ", ... (--json names more)"
	}
	return text
}

// Package addcmd has the command that catalogues a folder in place.
//
// Start with command.go. target_rse.go finds or creates the RSE. scan.go, unchanged_cache.go and still_written.go
// decide which files to read, and register.go sends them to the catalogue. accept.go and accept_decisions.go handle
// the files that are changed or missing, and record_findings.go records those that stay so. uncopied.go reports the
// skipped files that may never get a copy, and rename_advice.go prints advice at the end.
package addcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/dustin/go-humanize"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/cmd/dapple/storage/findings"
	"github.com/dapple-catalogue/dapple/cmd/dapple/storage/storageflags"
	"github.com/dapple-catalogue/dapple/internal/filetree"
	"github.com/dapple-catalogue/dapple/internal/shell"
	"github.com/dapple-catalogue/dapple/tools/storage/locations"
	"github.com/dapple-catalogue/dapple/tools/storage/progress"
)

// Command is `dapple add`.
type Command struct {
	cli.Caller    `embed:""`
	RSE           string             `name:"rse" env:"-" help:"Name for the folder's new RSE; by default the folder's name in capitals." placeholder:"NAME"`
	Prefix        string             `env:"-" help:"Folder to put before the names of new files, such as 2026/run1." placeholder:"PATH"`
	Exclude       []string           `env:"-" sep:"none" help:"Leave out new files and folders that match, such as '*.tmp' or 'raw/cache'; may be repeated. System files such as .DS_Store are always left out." placeholder:"PATTERN"`
	MinAge        time.Duration      `env:"-" help:"Leave new files for a later run if they were modified within this time." placeholder:"10m"`
	IgnoreSkipped bool               `env:"-" help:"Do not fail for a new file that is open for writing, or for a symbolic link that leads out of the folder."`
	DryRun        bool               `env:"-" help:"List the files that would be added or left out, and change nothing."`
	Accept        bool               `env:"-" help:"Take the folder as the truth: register changed files again, move their old copies to the trash, and forget the replicas of missing files. The command reads the other copies, shows its plan, and asks."`
	Yes           bool               `env:"-" help:"With --accept, do not ask."`
	Storage       storageflags.Flags `embed:"" prefix:"storage-"`
	Parallel      int                `env:"-" default:"8" help:"Number of files that are read at a time."`
	Stall         time.Duration      `env:"-" default:"2m" help:"Fail if the disk does not respond for this long."`
	JSON          bool               `name:"json" help:"Print the result as JSON."`
	Folder        string             `arg:"" help:"Local folder. Its files stay where they are."`
	Dataset       string             `arg:"" name:"scope:dataset" help:"Dataset that gets the files. It and its scope are created if they are missing."`
	Paths         []string           `arg:"" optional:"" name:"path" help:"With --accept, the only files to accept, even if they have no other good copy. The paths are relative to the folder."`
}

// mostParallel is the maximum of --parallel. It keeps the number of open files below the usual limit.
const mostParallel = 256

// Run registers the new files of the folder, and reports the known ones that are changed or missing.
func (c *Command) Run(ctx context.Context, s *cli.Streams) error {
	r, protocol, err := c.checkArguments()
	if err != nil {
		return err
	}
	return c.Do(ctx, s, func(api *client.Client) error {
		if err := api.RefuseConfined(ctx, "dapple add"); err != nil {
			return err
		}
		if c.Accept && !c.DryRun {
			if err := locations.RefuseReadOnlyKey(ctx, api); err != nil {
				return err
			}
		}

		r.api = api
		if err := r.prepareTarget(ctx, c.RSE, protocol, func(text string) { fmt.Fprintln(s.Err, text) }); err != nil {
			return err
		}
		r.links.Stored = []string{r.root}
		if c.Accept {
			if err := c.acceptDifferences(ctx, s, r); err != nil {
				// --accept has failed. Still record the changed and missing files in the catalogue, but ignore an
				// error from that: the first error matters more to the user.
				_ = r.recordFindings(ctx, c.Stall)
				return err
			}
			// Forget the changed and missing files that --accept has found. The scan below finds those that remain.
			r.toRecord.Clear()
			r.renames.missing = nil
		}
		r.report = findings.NewReport(s.Out, c.JSON, progress.Show(s.Err, r.formatProgress))
		err := filetree.Guard(ctx, c.Stall, r.scanFolder)
		if ctx.Err() == nil && !errors.Is(err, filetree.ErrNoAnswer) {
			err = cmp.Or(err, r.recordFindings(ctx, c.Stall))
		}
		result := r.buildSummary()
		if err = errors.Join(err, r.report.Close(result)); err != nil {
			return err
		}
		if n := r.unprefixed.Load(); n > 0 {
			fmt.Fprintf(s.Err, "warning: --prefix has no effect on %s that the catalogue already has: catalogued files keep their names\n",
				cli.FormatNumber(n, "file/files"))
		}
		leftOut := r.uncopied.report(s.Err, c.IgnoreSkipped)
		renamed := false
		if result.Added > 0 && !r.dryRun {
			r.adviseWait(ctx, s)
			renamed = r.adviseRename(ctx, s.Err)
		}
		return cmp.Or(result.exitError(renamed), leftOut)
	})
}

// checkArguments validates the arguments before anything is created. It returns the state for this invocation of
// dapple add, and the RSE protocol by which the folder's files are accessed.
func (c *Command) checkArguments() (*run, client.Protocol, error) {
	var none client.Protocol
	scope, name, _ := strings.Cut(c.Dataset, ":")
	if scope == "" || name == "" {
		return nil, none, cli.UsageError("%q is not SCOPE:DATASET, such as lab:all", c.Dataset)
	}
	if c.Parallel < 1 || c.Parallel > mostParallel {
		return nil, none, cli.UsageError("--parallel must be from 1 to %d", mostParallel)
	}
	if !c.Accept && (c.Yes || len(c.Paths) > 0) {
		return nil, none, cli.UsageError("--yes and further paths go with --accept")
	}
	if c.MinAge < 0 {
		return nil, none, cli.UsageError("--min-age must not be negative")
	}
	if c.Stall <= 0 {
		return nil, none, cli.UsageError("--stall must be more than 0")
	}
	r := &run{dataset: client.DIDName{Scope: scope, Name: name}, parallel: c.Parallel, exclude: c.Exclude, dryRun: c.DryRun}
	if err := r.exclude.Check(); err != nil {
		return nil, none, cli.UsageError("%w", err)
	}
	if c.Prefix != "" {
		r.prefix = strings.TrimSuffix(c.Prefix, "/") + "/"
		if slices.ContainsFunc([]string{"//", "/./", "/../"}, func(part string) bool { return strings.Contains("/"+r.prefix, part) }) {
			return nil, none, cli.UsageError("--prefix %q is not a relative path without . and .., such as 2026/run1", c.Prefix)
		}
	}
	protocol, err := locations.FolderProtocol(c.Folder)
	if err != nil {
		return nil, none, cli.UsageError("%w", err)
	}
	folder, err := filetree.Ask(protocol.Prefix, func() (*os.File, error) { return os.Open(protocol.Prefix) })
	if err != nil {
		return nil, none, cli.UsageError("the folder cannot be read: %w", err)
	}
	r.folder, r.unfinished = protocol.Prefix, findUnfinished(protocol.Prefix, c.MinAge)
	return r, protocol, folder.Close()
}

func (r *run) formatProgress() string {
	return fmt.Sprintf("%s added, %s known, %s read", cli.FormatNumber(r.added.Load(), "file/files"),
		humanize.Comma(r.unchanged.Load()), humanize.Bytes(uint64(r.bytesRead.Load())))
}

// adviseWait prints the dapple rule wait command if a rule of the dataset still needs copies.
func (r *run) adviseWait(ctx context.Context, s *cli.Streams) {
	for rule, err := range r.api.RulesOf(ctx, r.dataset) {
		if err == nil && rule.State != "OK" {
			fmt.Fprintln(s.Err, "the new files need more copies; to make them:", shell.Command("dapple rule wait %s", rule.Scope+":"+rule.Name))
			return
		}
	}
}

// The values of findings.Finding.Result that dapple add reports.
const (
	changed  = "changed"
	missing  = "missing"
	skipped  = "skipped"
	notAdded = "not_added"
	// Only a dry run reports new and excluded files.
	newFile  = "new"
	excluded = "excluded"
)

// summary holds the totals that dapple add prints at its end.
type summary struct {
	Dataset string `json:"dataset"`
	RSE     string `json:"rse"`
	// Added is the number of added files, and Bytes their total size. Read is the number of files that were read
	// to compute checksums.
	Added     int64 `json:"added"`
	Bytes     int64 `json:"bytes"`
	Read      int64 `json:"read"`
	Unchanged int64 `json:"unchanged"`
	Changed   int64 `json:"changed"`
	Missing   int64 `json:"missing"`
	Skipped   int64 `json:"skipped"`
	NotAdded  int64 `json:"not_added"`
	Excluded  int64 `json:"excluded"`
	// DryRun is set if Added and Bytes say what a real run would add.
	DryRun bool `json:"dry_run,omitempty"`
}

func (r *run) buildSummary() *summary {
	return &summary{
		Dataset: r.dataset.Scope + ":" + r.dataset.Name, RSE: r.place.Name,
		Added: r.added.Load(), Bytes: r.bytesAdded.Load(), Read: r.read.Load(), Unchanged: r.unchanged.Load(),
		Changed: r.report.Count(changed), Missing: r.report.Count(missing), Skipped: r.report.Count(skipped), NotAdded: r.report.Count(notAdded),
		Excluded: r.excluded.Load(), DryRun: r.dryRun,
	}
}

func (s *summary) String() string {
	verb := "added"
	if s.DryRun {
		verb = "would add"
	}
	text := fmt.Sprintf("%s %s (%s) to %s, %d unchanged, %d changed, %d missing",
		verb, cli.FormatNumber(s.Added, "file/files"), humanize.Bytes(uint64(s.Bytes)), s.Dataset, s.Unchanged, s.Changed, s.Missing)
	if s.Excluded > 0 {
		text += fmt.Sprintf(", %d excluded", s.Excluded)
	}
	if s.Skipped > 0 {
		text += fmt.Sprintf(", %d skipped", s.Skipped)
	}
	if s.NotAdded > 0 {
		text += fmt.Sprintf(", %d not added", s.NotAdded)
	}
	return text
}

// exitError returns the error of a run. renamed is set if the run has suggested renames.
func (s *summary) exitError(renamed bool) error {
	switch {
	case s.NotAdded > 0:
		return fmt.Errorf("%s could not be added; correct the causes, and run the command again", cli.FormatNumber(s.NotAdded, "file or folder/files or folders"))
	case renamed:
		return cli.WithCode(cli.ExitFindings, errors.New("some files are changed or missing; first finish the renames above, and then run the command again"))
	case s.Changed+s.Missing > 0:
		advice := ""
		if s.Missing > 0 {
			advice = ". To get missing files back from their copies: " + shell.Command("dapple get %s FOLDER", s.Dataset) + ", or only 'SCOPE:PREFIX*'"
		}
		return cli.WithCode(cli.ExitFindings, errors.New("some files are changed or missing; the catalogue keeps them as they were registered, until you run the command with --accept"+advice))
	}
	return nil
}

// Package freecmd has the command that removes originals from a catalogued folder once they are safe elsewhere.
//
// Start with command.go. select_files.go finds the files, and kept_copies.go finds the copies that rules keep.
// remove_original.go reads both, and has the only code that deletes a file. Any error keeps the file.
//
// A file is renamed aside, checked, unlinked, and then loses its replica in the catalogue. The disk and the
// catalogue show how far a killed run got, so the command keeps no other record.
package freecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/dustin/go-humanize"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/cmd/dapple/storage/findings"
	"github.com/dapple-catalogue/dapple/cmd/dapple/storage/storageflags"
	"github.com/dapple-catalogue/dapple/internal/filetree"
	"github.com/dapple-catalogue/dapple/tools/storage/keeping"
	"github.com/dapple-catalogue/dapple/tools/storage/locations"
	"github.com/dapple-catalogue/dapple/tools/storage/progress"
	"github.com/dapple-catalogue/dapple/tools/storage/removal"
)

// Command is `dapple free`.
type Command struct {
	cli.Caller `embed:""`
	Yes        bool               `env:"-" help:"Do not ask."`
	Stall      time.Duration      `env:"-" default:"2m" help:"Keep a file if its disk, or the storage of its copy, sends no data for this long."`
	Storage    storageflags.Flags `embed:"" prefix:"storage-"`
	JSON       bool               `name:"json" help:"Print the result as JSON."`
	Paths      []string           `arg:"" name:"path" help:"Files or folders within one catalogued folder. A file is removed only if a rule keeps a copy elsewhere, and both are read and found equal. Its name, metadata and datasets stay."`
}

// run holds the state of one run of dapple free.
type run struct {
	removal.Host
	// volatile has the RSEs whose copies do not count.
	volatile map[string]bool
	stall    time.Duration
	// place is the RSE of the catalogued folder, and root is that folder.
	place locations.Place
	root  *os.Root
	// files are the catalogued files that the user has selected, by DID.
	files map[client.DIDName]*original
	// unknown are the arguments that match nothing on the disk or in the catalogue.
	unknown []string
	// folders are the local folders of other RSEs that the command may read. unreached says, by RSE, why the
	// command cannot read a storage.
	folders   []string
	unreached map[string]error
	// flaws caches the result of describeEnd, by rule id.
	flaws map[string]string

	report       *findings.Report
	line         *progress.Line
	freed, bytes atomic.Int64
}

// The values of findings.Finding.Result that dapple free reports.
const (
	kept    = "kept"
	missing = "missing"
)

// Run removes the originals that are safe elsewhere, and names all other files.
func (c *Command) Run(ctx context.Context, s *cli.Streams) error {
	web, err := c.Storage.OpenForUser(cli.ReadSecret)
	if err != nil {
		return cli.UsageError("%w", err)
	}
	if c.Stall <= 0 {
		return cli.UsageError("--stall must be more than 0")
	}
	return c.Do(ctx, s, func(api *client.Client) error {
		if err := api.RefuseConfined(ctx, "dapple free"); err != nil {
			return err
		}
		r := &run{
			API: api, Web: web, Hosts: c.Storage.Hosts, Err: s.Err,
			stall: c.Stall, files: map[client.DIDName]*original{}, flaws: map[string]string{},
		}
		paths, err := r.findFolder(ctx, c.Paths)
		if err == nil {
			err = r.checkAllowed(ctx)
		}
		if err == nil {
			r.volatile, err = keeping.VolatileRSEs(ctx, api)
		}
		if err == nil {
			r.root, err = os.OpenRoot(r.place.RealFolder())
		}
		if err != nil {
			return err
		}
		defer func() { _ = r.root.Close() }()
		return c.planAndFree(ctx, s, r, paths)
	})
}

func (c *Command) planAndFree(ctx context.Context, s *cli.Streams, r *run, paths []string) error {
	// The progress line starts only after the question, which it would overwrite.
	r.line = progress.Show(io.Discard, r.formatProgress)
	r.report = findings.NewReport(s.Out, c.JSON, r.line)
	planned, err := r.makePlan(ctx, paths)
	if r.line.Stop(); err == nil && len(planned) > 0 {
		r.printPlan(planned)
		if err = c.confirmPlan(ctx, s); err == nil {
			r.line = progress.Show(s.Err, r.formatProgress)
			r.report.ShowAbove(r.line)
			err = r.freeAll(ctx, planned)
		}
	}
	result := &summary{RSE: r.place.Name, Freed: r.freed.Load(), Bytes: r.bytes.Load(), Kept: r.report.Count(kept), Missing: r.report.Count(missing)}
	switch err = cmp.Or(err, r.report.Close(result)); {
	case err != nil:
		return err
	case len(r.unknown) > 0:
		return cli.WithCode(cli.ExitNotFound, fmt.Errorf("no such file or folder, or it is freed already: %s", strings.Join(r.unknown, ", ")))
	case result.Kept+result.Missing > 0:
		return cli.WithCode(cli.ExitFindings, errors.New("some files are not freed; take the step that is named for each, and run the command again"))
	}
	return nil
}

// checkAllowed returns an error if the catalogue would refuse to forget a replica after its file is gone.
func (r *run) checkAllowed(ctx context.Context) error {
	if err := locations.RefuseReadOnlyKey(ctx, r.API); err != nil {
		return err
	}

	me, err := r.API.Whoami(ctx)
	if err != nil {
		return err
	}
	may, err := r.API.May(ctx, me.Account, "delete_replicas", r.place.Name)
	if err != nil {
		return err
	}
	if !may.Allowed {
		return cli.WithCode(cli.ExitDenied, fmt.Errorf("nothing was removed, because your account lacks the permission delete_replicas at %s, which needs '%s'", r.place.Name, may.Permission))
	}
	return nil
}

// makePlan returns the files that can be freed if they and a copy prove intact. It reports all others.
func (r *run) makePlan(ctx context.Context, paths []string) (planned []*original, err error) {
	var files []*original
	err = filetree.Guard(ctx, r.stall, func(ctx context.Context) (err error) {
		files, err = r.selectFiles(ctx, paths)
		return err
	})
	if err != nil {
		return nil, err
	}
	if err := r.checkNotCopiedBack(ctx, files); err != nil {
		return nil, err
	}
	for some := range slices.Chunk(files, removal.Batch) {
		all, err := r.findKeptCopies(ctx, some)
		if err != nil {
			return nil, err
		}
		expiring, err := keeping.Expiring(ctx, r.API, namesOf(some)) // names the cause if the file itself ends
		if err != nil {
			return nil, err
		}
		for _, f := range some {
			if f.kept = all[f.did]; len(f.kept.rses) == 0 {
				r.keep(f, cmp.Or(expiring[f.did], f.kept.whyNone))
			} else {
				planned = append(planned, f)
			}
		}
	}
	return planned, nil
}

func (r *run) printPlan(planned []*original) {
	var present, bytes uint64
	rses := map[string]bool{}
	for _, f := range planned {
		if !f.isGone {
			present, bytes = present+1, bytes+f.Bytes
		}
		for _, rse := range f.kept.rses {
			rses[rse] = true
		}
	}
	forget := ""
	if gone := len(planned) - int(present); gone > 0 {
		forget = fmt.Sprintf(", and forget %d that the folder no longer has", gone)
	}
	r.printMessage("plan: remove %s (%s) from %s%s; rules keep copies at %s", cli.FormatNumber(int64(present), "file/files"), humanize.Bytes(bytes),
		r.place.Name, forget, strings.Join(slices.Sorted(maps.Keys(rses)), ", "))
}

func (c *Command) confirmPlan(ctx context.Context, s *cli.Streams) error {
	if c.Yes {
		return nil
	}
	return cli.Confirm(ctx, s, "Remove each original that equals its copy?", "nothing was removed", "carry out this plan without a terminal")
}

// keep reports a catalogued file that is not freed.
func (r *run) keep(f *original, why error) {
	result := kept
	if f.isGone {
		result = missing
	}
	r.report.Add(findings.Finding{Result: result, Path: f.path, Reason: why.Error()})
}

func (r *run) printMessage(format string, args ...any) {
	r.line.Println(r.Err, filetree.PrintableLine(fmt.Sprintf(format, args...)))
}

func (r *run) formatProgress() string {
	return fmt.Sprintf("%s (%s) freed", cli.FormatNumber(r.freed.Load(), "file/files"), humanize.Bytes(uint64(r.bytes.Load())))
}

// summary holds the totals that dapple free prints at its end.
type summary struct {
	RSE string `json:"rse"`
	// Freed counts the files whose replica has left the catalogue, and Bytes is the size of those that this run has unlinked.
	Freed   int64 `json:"freed"`
	Bytes   int64 `json:"bytes"`
	Kept    int64 `json:"kept"`
	Missing int64 `json:"missing"`
}

func (s *summary) String() string {
	text := fmt.Sprintf("freed %s (%s) at %s, %d kept", cli.FormatNumber(s.Freed, "file/files"), humanize.Bytes(uint64(s.Bytes)), s.RSE, s.Kept)
	if s.Missing > 0 {
		text += fmt.Sprintf(", %d missing", s.Missing)
	}
	return text
}

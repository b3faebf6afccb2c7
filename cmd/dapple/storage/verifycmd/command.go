// Package verifycmd has the command that reads every copy of a file, dataset or container.
package verifycmd

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"github.com/dustin/go-humanize"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/cmd/dapple/storage/findings"
	"github.com/dapple-catalogue/dapple/cmd/dapple/storage/storageflags"
	"github.com/dapple-catalogue/dapple/tools/storage/locations"
	"github.com/dapple-catalogue/dapple/tools/storage/mover"
	"github.com/dapple-catalogue/dapple/tools/storage/progress"
)

// Command is `dapple verify`.
type Command struct {
	cli.Caller `embed:""`
	RSEs       string             `name:"rses" env:"-" help:"Only the copies at the RSEs of this expression." placeholder:"EXPRESSION" predictor:"rse"`
	Folder     []string           `env:"-" sep:"none" help:"Also record the results for copies in this local folder, besides those that you named with dapple add or rse add." placeholder:"PATH"`
	Parallel   int                `env:"-" default:"8" help:"Number of copies that are read at a time."`
	Stall      time.Duration      `env:"-" default:"2m" help:"Count a copy as unreadable if its storage sends no data for this long."`
	IgnoreLost bool               `env:"-" help:"Do not fail if lost files have left the dataset, or if files were deleted from a closed dataset."`
	Storage    storageflags.Flags `embed:"" prefix:"storage-"`
	JSON       bool               `name:"json" help:"Print the result as JSON."`
	DID        string             `arg:"" name:"scope:name" help:"The file, dataset or container."`
}

// maxParallel is the maximum of --parallel. It keeps the number of open files below the usual
// limit.
const maxParallel = 256

// Run reads all copies, and prints those that are damaged, changed, missing or unreadable.
func (c *Command) Run(ctx context.Context, s *cli.Streams) error {
	scope, name, _ := strings.Cut(c.DID, ":")
	web, err := c.Storage.OpenForUser(cli.ReadSecret)
	switch {
	case scope == "" || name == "":
		err = fmt.Errorf("%q is not SCOPE:NAME", c.DID)
	case c.Parallel < 1 || c.Parallel > maxParallel:
		err = fmt.Errorf("--parallel must be from 1 to %d", maxParallel)
	case c.Stall <= 0:
		err = errors.New("--stall must be more than 0")
	}
	if err != nil {
		return cli.WithCode(cli.ExitUsage, err)
	}
	return c.Do(ctx, s, func(api *client.Client) error {
		r := &run{api: api, did: client.DIDName{Scope: scope, Name: name}, expression: c.RSEs, selected: map[string]map[string]bool{}, ignoredRules: map[string]bool{}}
		folders, err := r.surveyFolders(ctx, c.Folder)
		if err != nil {
			return err
		}
		r.reading = mover.Config{
			Client: api, OtherWork: true, Parallel: c.Parallel, Stall: c.Stall, Folders: folders, Hosts: c.Storage.Hosts, Web: web, Logger: slog.New(slog.DiscardHandler),
		}
		reader, err := mover.New(r.reading)
		if err != nil {
			return err
		}
		if err := r.verifyCopies(ctx, s, reader, c.JSON); err != nil || r.isFile || c.IgnoreLost {
			return err
		}
		if err := locations.CheckNoneLost(ctx, api, r.did, func(text string) { fmt.Fprintln(s.Err, text) }); err != nil {
			return cli.WithCode(cli.ExitFindings, err)
		}
		return ctx.Err()
	})
}

// verifyCopies reads the copies, prints the findings and the summary, and returns an error unless all copies are right.
func (r *run) verifyCopies(ctx context.Context, s *cli.Streams, reader *mover.Mover, asJSON bool) error {
	r.report = findings.NewReport(s.Out, asJSON, progress.Show(s.Err, func() string {
		return fmt.Sprintf("%s right, %s read", cli.FormatNumber(r.right.Load(), "copy/copies"), humanize.Bytes(uint64(reader.Findings().Bytes)))
	}))
	recorded, err := reader.Verify(ctx, mover.Verification{Files: r.listFiles(ctx), Records: r.recordsAt, RecordsFaults: r.hasMarker, Found: r.takeResult})
	result := r.countResults(recorded, reader.Findings().Bytes)
	if err = errors.Join(err, r.report.Close(result)); err != nil {
		return err
	}
	r.printAdvice(ctx, s, result)
	return result.checkAllRight(r.expression, r.listAway())
}

// summary is the result of a run. Files and WithoutChecksum count files, Bytes counts the bytes read, and the
// other fields count copies.
type summary struct {
	Files           int64 `json:"files"`
	Read            int64 `json:"read"`
	Bytes           int64 `json:"bytes"`
	Damaged         int64 `json:"damaged"`
	Changed         int64 `json:"changed"`
	Missing         int64 `json:"missing"`
	Unreadable      int64 `json:"unreadable"`
	Away            int64 `json:"away"` // copies on an unmounted disk or a server that is down; included in Unreadable
	NotCopied       int64 `json:"not_copied"`
	WithoutChecksum int64 `json:"without_checksum"`
	Recorded        int64 `json:"recorded"`
}

// countResults returns the summary of the run.
func (r *run) countResults(recorded, bytes int64) *summary {
	skipped := r.skipped.Load()
	count := func(result mover.Result) int64 { return r.report.Count(string(result)) }
	return &summary{
		Files: r.listed, Read: r.read.Load(), Bytes: bytes, Damaged: count(mover.Damaged), Changed: count(mover.Changed), Missing: count(mover.Missing),
		Unreadable: count(mover.Unreadable) + skipped, Away: skipped, NotCopied: count(notCopied), WithoutChecksum: r.withoutChecksum, Recorded: recorded,
	}
}

func (s *summary) String() string {
	text := fmt.Sprintf("read %s of %s (%s), %d damaged, %d changed, %d missing", cli.FormatNumber(s.Read, "copy/copies"),
		cli.FormatNumber(s.Files, "file/files"), humanize.Bytes(uint64(s.Bytes)), s.Damaged, s.Changed, s.Missing)
	if s.Unreadable > s.Away {
		text += fmt.Sprintf(", %d unreadable", s.Unreadable-s.Away)
	}
	if s.Away > 0 {
		text += fmt.Sprintf(", %d away", s.Away)
	}
	if s.NotCopied > 0 {
		text += fmt.Sprintf(", %d not copied yet", s.NotCopied)
	}
	return text
}

// checkAllRight returns the command's error for the worst kind of finding, or nil if there is none. expression is
// the value of --rses, and away names the RSEs whose disk is unmounted or whose server is down.
func (s *summary) checkAllRight(expression, away string) error {
	switch {
	case s.Damaged+s.Changed+s.Missing > 0:
		return cli.WithCode(cli.ExitFindings, fmt.Errorf("%d damaged, %d changed, %d missing", s.Damaged, s.Changed, s.Missing))
	case s.Unreadable > s.Away:
		return cli.WithCode(cli.ExitFindings, fmt.Errorf("%s could not be read", cli.FormatNumber(s.Unreadable-s.Away, "copy/copies")))
	case s.NotCopied > 0:
		return cli.WithCode(cli.ExitFindings, fmt.Errorf("rules still wait for %s", cli.FormatNumber(s.NotCopied, "copy/copies")))
	case s.Away > 0:
		return cli.WithCode(cli.ExitFindings, fmt.Errorf("no damage was found, but %s away, at %s", cli.FormatNumber(s.Away, "copy is/copies are"), away))
	case s.Read == 0 && expression != "":
		return cli.WithCode(cli.ExitNotFound, fmt.Errorf("there is no copy at %s, so nothing was verified", expression))
	}
	return nil
}

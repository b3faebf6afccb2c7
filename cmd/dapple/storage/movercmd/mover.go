package movercmd

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/cmd/dapple/service"
	"github.com/dapple-catalogue/dapple/cmd/dapple/storage/findings"
	"github.com/dapple-catalogue/dapple/cmd/dapple/storage/storageflags"
	"github.com/dapple-catalogue/dapple/internal/openfiles"
	"github.com/dapple-catalogue/dapple/internal/storage"
	"github.com/dapple-catalogue/dapple/tools/storage/locations"
	"github.com/dapple-catalogue/dapple/tools/storage/mover"
	"github.com/dapple-catalogue/dapple/tools/storage/storagecheck"
)

// filesPerSlot is the number of file descriptors that a mover needs per unit of --parallel. Each unit may run a
// copy (two descriptors), a deletion (one) and a job on a quarantined file (one) at once. The sum is doubled,
// because new jobs start while stalled ones still hold their descriptors.
const filesPerSlot = 8

// Mover copies and deletes files for a catalogue.
type Mover struct {
	Login    service.Caller     `embed:""`
	RSEs     string             `name:"rses" help:"Write and delete only at the RSEs of this expression; by default at all RSEs." placeholder:"EXPRESSION"`
	Copy     bool               `default:"true" negatable:"" help:"Make the copies that rules wait for."`
	Delete   bool               `default:"true" negatable:"" help:"Delete replicas that are no longer needed."`
	Dark     cli.Duration       `name:"delete-quarantined" help:"Also delete files that have been quarantined for this long, such as 7d." placeholder:"DURATION"`
	Scrub    cli.Duration       `name:"scrub-every" help:"Also read each file in full at this interval, such as 90d, to find damaged files." placeholder:"DURATION"`
	Check    cli.Duration       `name:"check-every" help:"Also compare each storage with the catalogue at this interval, as dapple check does: declare missing replicas bad, and quarantine dark files." placeholder:"DURATION"`
	Greedy   bool               `help:"Delete cached replicas, which no rule needs any more, even if the RSE has enough space."`
	Folder   []string           `help:"Local folder to allow for file:// URLs. Without this flag or --named-folders, the mover uses no local folder." placeholder:"PATH"`
	Named    bool               `name:"named-folders" help:"Also allow the folders of RSEs that you have named with dapple add or rse add."`
	FolderOf string             `name:"folder-rses" help:"RSE expression of the RSEs whose files are in the folders of --folder; all by default." placeholder:"EXPRESSION"`
	Parallel int                `default:"8" help:"Number of concurrent copies, and of deletions."`
	Once     bool               `help:"Exit when nothing is left to do."`
	Stall    time.Duration      `default:"2m" help:"Fail a copy if it makes no progress for this long."`
	Direct   bool               `name:"third-party" default:"true" negatable:"" help:"Let storages copy directly from each other if they can."`
	Storage  storageflags.Flags `embed:"" prefix:"storage-"`
	Verbose  bool               `help:"Also log each file that was copied or deleted."`
	JSON     bool               `name:"json" env:"-" help:"Print the summary as JSON."`
	Strict   *bool              `name:"fail-on-findings" negatable:"" help:"With --once, exit with code 21 if a file is damaged, changed, missing, unreadable or dark, even if the mover repairs it. This is the default with --scrub-every or --check-every, except for dark files in a catalogued folder."`

	MaxLost storagecheck.Limit `default:"1%" help:"With --check-every, declare no replica bad if more files than this are missing: a number, or a share of the replicas at the RSE."`
}

// Run runs the mover until it is interrupted or, with --once, has no work left.
func (m *Mover) Run(ctx context.Context, s *cli.Streams, v *service.Output) error {
	level := slog.LevelInfo
	if m.Verbose {
		level = slog.LevelDebug
	}
	log := v.StartLog(level, "text")
	limit := openfiles.Limit()
	if fit := openfiles.Tasks(limit, filesPerSlot); m.Parallel > fit {
		log.Warn("--parallel is lowered to fit the limit on open files: raise that limit (ulimit -n, LimitNOFILE)",
			"parallel", fit, "configured", m.Parallel, "open_files_limit", limit)
		m.Parallel = fit
	}
	if m.Strict != nil && *m.Strict && !m.Once {
		return cli.WithCode(cli.ExitUsage, errors.New("--fail-on-findings goes with --once"))
	}
	web, err := m.Storage.Open(cli.ReadSecret)
	if err != nil {
		return cli.WithCode(cli.ExitUsage, err)
	}
	return m.Login.WithClient(s, func(catalogue *client.Client) error { return m.runMover(ctx, v, log, catalogue, web) })
}

// checkAtStart refuses a confined account and a read-only key, and warns if deletions are paused. If the nodes are
// unavailable, the mover starts and reports that. They give no jobs to such a login in any case.
func (m *Mover) checkAtStart(ctx context.Context, catalogue *client.Client, log *slog.Logger) error {
	err := catalogue.RefuseConfined(ctx, "a mover")
	changesStorage := m.Copy || m.Delete || m.Dark > 0
	if err == nil && changesStorage {
		err = locations.RefuseReadOnlyKey(ctx, catalogue)
	}
	if errors.Is(err, client.ErrDenied) {
		return err
	}
	if err == nil && (changesStorage || m.Check > 0) {
		if paused, _ := catalogue.DeletionsPaused(ctx); paused {
			log.Warn(client.PauseAdvice)
		}
	}
	return nil
}

// runMover copies and deletes files until ctx ends or, with --once, nothing is left.
func (m *Mover) runMover(ctx context.Context, v *service.Output, log *slog.Logger, catalogue *client.Client, web storage.WebAccess) error {
	catalogue = cli.Fresh(catalogue) // also for storage checks and the summary
	if err := m.allowNamedFolders(ctx, catalogue); err != nil {
		return err
	}
	var totals checkTotals
	var checks sync.WaitGroup
	work, err := mover.New(mover.Config{
		Client: catalogue, Copy: m.Copy, Delete: m.Delete, Quarantined: time.Duration(m.Dark), Scrub: time.Duration(m.Scrub), RSEExpression: m.RSEs, Greedy: m.Greedy, Parallel: m.Parallel, Once: m.Once,
		Stall: m.Stall, NoThirdParty: !m.Direct, Folders: m.Folder, FolderRSEs: m.FolderOf, Hosts: m.Storage.Hosts, Web: web, Logger: log,
		OtherWork: m.Check > 0, OtherWorkDone: func() bool { checks.Wait(); return totals.declared.Load() > 0 },
	})
	if errors.Is(err, mover.ErrConfig) {
		return cli.WithCode(cli.ExitUsage, err)
	}
	if err != nil {
		return err
	}
	if err := m.checkAtStart(ctx, catalogue, log); err != nil {
		return err
	}
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		working, stop := context.WithCancel(ctx)
		defer stop()
		checks.Go(func() { m.checkStorages(working, catalogue, web, log, &totals) })
		if err = work.Run(working); err != nil {
			stop()
		}
		checks.Wait()
	}()
	m.showProgress(v, work, ended)
	summary := newMoverSummary(work, &totals)
	if m.Once && m.Copy && err == nil {
		err = summary.countLeft(ctx, catalogue, work, m.RSEs)
	}
	if m.Once {
		printAlarms(ctx, v.Err, catalogue, m.RSEs)
	}
	return m.printOutcome(v, summary, err)
}

// allowNamedFolders implements --named-folders: it lets the mover also access the local folders that this user has
// passed to `dapple add` or `dapple rse add`. It skips folders that no longer belong to an RSE.
func (m *Mover) allowNamedFolders(ctx context.Context, catalogue *client.Client) error {
	if !m.Named {
		return nil
	}
	named, err := locations.Named(catalogue)
	all, unknown := locations.All(ctx, catalogue)
	all = slices.DeleteFunc(all, func(p locations.Place) bool { return !p.IsWithin(named) })
	for _, p := range all {
		m.Folder = append(m.Folder, p.Folder)
	}
	if err = cmp.Or(err, unknown); err == nil && len(all) == 0 {
		return cli.WithCode(cli.ExitUsage, errors.New("--named-folders: this user has named no folder of an RSE at this URL; use --folder"))
	}
	return err
}

// showProgress shows the progress on a terminal until the mover ends.
func (m *Mover) showProgress(v *service.Output, work *mover.Mover, ended <-chan struct{}) {
	if !cli.IsTerminal(v.Stderr) {
		<-ended
		return
	}
	show, done := cli.DrawProgressBar(v.Err)
	defer done()
	ticks := time.NewTicker(time.Second)
	defer ticks.Stop()
	last := int64(0)
	for {
		select {
		case <-ended:
			return
		case <-ticks.C:
		}
		now, found := work.Progress(), work.Findings()
		now.Bytes += found.Bytes
		line := fmt.Sprintf("%d copied, %d deleted, %d failed, %.1f MB/s", now.Copied, now.Deleted, now.Failed, float64(now.Bytes-last)/1e6)
		if m.Scrub > 0 {
			line += fmt.Sprintf(", %d files read", found.Read)
		}
		if now.Hanging > 0 {
			line += fmt.Sprintf(", %d wait for a disk that does not answer", now.Hanging)
		}
		show(line, 0)
		last = now.Bytes
	}
}

// moverSummary holds a mover's totals and findings, as --json prints them.
type moverSummary struct {
	Copied   int64 `json:"copied"`
	Direct   int64 `json:"direct"`
	Deleted  int64 `json:"deleted"`
	Failed   int64 `json:"failed"`
	Declared int64 `json:"declared"`
	// Waiting is the number of copies to the mover's RSEs that no mover has started, at the end of --once.
	Waiting uint64 `json:"waiting"`
	// Retrying is the number of failed copies to the mover's RSEs. NotGood is the number of damaged, missing or
	// changed replicas.
	Retrying uint64              `json:"retrying"`
	NotGood  int                 `json:"not_good"`
	Trash    mover.TrashProgress `json:"trash"`
	Scrub    mover.Findings      `json:"scrub"`
	Check    struct {
		RSEs   int64 `json:"rses"`
		Failed int64 `json:"failed"`
		Lost   int64 `json:"lost"`
		Dark   int64 `json:"dark"`
		// Unreached is the number of RSEs that were due, and whose storage the mover cannot list.
		Unreached int64 `json:"unreached_rses"`
	} `json:"check"`

	// faultyDark is the part of Check.Dark that counts as a fault.
	faultyDark int64
	// paused is set if copies wait while deletions are paused.
	paused bool
}

// describeLikelyCause says why copies probably wait.
func (s *moverSummary) describeLikelyCause() string {
	if s.paused {
		return "repairs wait while deletions are paused"
	}
	return "a file:// RSE needs --folder"
}

func newMoverSummary(work *mover.Mover, checks *checkTotals) *moverSummary {
	done := work.Progress()
	s := &moverSummary{Copied: done.Copied, Direct: done.Direct, Deleted: done.Deleted, Failed: done.Failed, Declared: done.Damaged, Scrub: work.Findings()}
	s.Trash = work.TrashProgress()
	s.Check.RSEs, s.Check.Failed, s.Check.Lost, s.Check.Dark = checks.checked.Load(), checks.failed.Load(), checks.lost.Load(), checks.dark.Load()
	s.Check.Unreached, s.faultyDark = checks.unreached.Load(), checks.faultyDark.Load()
	return s
}

// countLeft records in the summary the work that remains when the mover ends: the waiting and the failed transfers
// to the RSEs of the expression rses, and the replicas reported as damaged, missing or changed.
func (s *moverSummary) countLeft(ctx context.Context, c *client.Client, work *mover.Mover, rses string) error {
	for at, failed := range c.ReportTransfers(ctx, rses) {
		if failed != nil { // the mover has done its work, so a missing count must not fail it
			break
		}
		s.Waiting, s.Retrying = s.Waiting+at.Waiting, s.Retrying+at.Failed
	}
	if s.Waiting > 0 {
		s.paused, _ = c.DeletionsPaused(ctx) // it only chooses a hint
	}

	reports, err := work.OpenReports(ctx)
	s.NotGood = len(reports)
	return err
}

// printOutcome prints the summary, and returns the error with which the command ends.
func (m *Mover) printOutcome(v *service.Output, s *moverSummary, err error) error {
	if m.JSON {
		encoder := json.NewEncoder(v.Out)
		encoder.SetIndent("", "  ")
		err = errors.Join(err, encoder.Encode(s))
	} else {
		s.printWork(v.Out)
		m.printFindings(v.Err, s)
	}

	switch {
	case errors.Is(err, client.ErrDenied):
		return fmt.Errorf("%w; the account must be an administrator, or be in the attribute mover_accounts of %s", err, cmp.Or(m.RSEs, "an RSE"))
	case err != nil || !m.Once:
		return err
	}
	return m.judgeSingleRun(s)
}

// judgeSingleRun returns the error with which a mover with --once ends. By default, a run that looks for faults
// fails for all that it finds. Any other run fails only for the faults that it leaves unrepaired. Work that was not
// done fails every run.
func (m *Mover) judgeSingleRun(s *moverSummary) error {
	looksForFaults := m.Scrub > 0 || m.Check > 0
	failsForFound := looksForFaults
	if m.Strict != nil {
		failsForFound = *m.Strict
	}
	failsForLeft := failsForFound || !looksForFaults

	found := s.Scrub.Damaged + s.Scrub.Changed + s.Scrub.Missing + s.Scrub.Unreadable + s.Check.Lost + s.faultyDark
	switch {
	case failsForFound && found > 0:
		return cli.WithCode(cli.ExitFindings, errors.New("not all files are as the catalogue says; the log names them"))
	case s.Trash.Abandoned > 0:
		return fmt.Errorf("%d jobs failed; %d of them are not tried again, and the log says why", s.Failed, s.Trash.Abandoned)
	case s.Failed > 0:
		return fmt.Errorf("%d jobs failed; they are tried again later", s.Failed)
	case s.Check.Failed > 0:
		return fmt.Errorf("%d storage checks failed; the log says why", s.Check.Failed)
	case s.Scrub.Unfinished > 0:
		return fmt.Errorf("%d RSEs were not read to the end; the log says why", s.Scrub.Unfinished)
	case s.Scrub.Unreached+s.Check.Unreached > 0:
		return m.errUnreached()
	case s.Retrying > 0:
		return fmt.Errorf("%d copies are still missing, because they have failed before; they are tried again later, and dapple rule wait says why", s.Retrying)
	case failsForLeft && s.NotGood > 0:
		return cli.WithCode(cli.ExitFindings, fmt.Errorf("%d copies are damaged, changed or missing, and stay so; dapple replica list-bad --state SUSPICIOUS names them", s.NotGood))
	}
	return nil
}

// errUnreached returns the error of a single scrub or check that has skipped an RSE.
func (m *Mover) errUnreached() error {
	const problem = "this mover does not reach all of its RSEs; give it access, for example with --folder"
	if m.RSEs != "" {
		return errors.New(problem + ", or select fewer RSEs")
	}
	return errors.New(problem + ", or select its RSEs with --rses")
}

func (s *moverSummary) printWork(w io.Writer) {
	fmt.Fprintf(w, "%d copied, %d deleted, %d failed\n", s.Copied, s.Deleted, s.Failed)
	if s.Direct > 0 {
		fmt.Fprintf(w, "%d of the copies went directly from storage to storage\n", s.Direct)
	}
	if s.Declared > 0 {
		fmt.Fprintf(w, "%d damaged replicas declared\n", s.Declared)
	}
}

// printFindings prints how many files the mover has read, checked and moved to the trash. The counts let the user
// tell a run that found no problem from a run that examined nothing.
func (m *Mover) printFindings(w io.Writer, s *moverSummary) {
	if t := s.Trash; t.Trashed+t.Restored+t.Purged > 0 {
		fmt.Fprintf(w, "trash: %d files moved there, %d restored, %d purged\n", t.Trashed, t.Restored, t.Purged)
	}
	f := &s.Scrub
	if m.Scrub > 0 || f.Read > 0 {
		fmt.Fprintf(w, "read %d files, %d damaged, %d changed, %d missing, %d without a checksum\n", f.Read, f.Damaged, f.Changed, f.Missing, f.WithoutChecksum)
	}
	if m.Check > 0 {
		fmt.Fprintf(w, "checked %d RSEs, %d files lost, %d dark\n", s.Check.RSEs, s.Check.Lost, s.Check.Dark)
	}
	note := func(count int64, text string) {
		if count > 0 {
			fmt.Fprintln(w, count, text)
		}
	}
	note(f.Checksummed, "files have got their first checksum")
	note(f.Unreadable, "files could not be read; the log says why. "+findings.UnreadableAdvice)
	note(f.Vouched, "unvouched replicas were read and are right")
	if m.Once {
		note(f.Unfinished, "RSEs were not read to the end; the log says why")
		note(f.Unreached, "RSEs were not read, because this mover does not reach their files; a file:// RSE needs --folder")
		note(s.Check.Unreached, "RSEs were not checked, because this mover cannot list their files; it lists only folders and WebDAV servers")
		note(int64(s.Waiting), "copies still wait: dapple rule show ID says why; "+s.describeLikelyCause())
	}
}

// printAlarms prints the alarms about space at the RSEs of an expression, or at all RSEs, where a script finds them.
func printAlarms(ctx context.Context, w io.Writer, c *client.Client, rses string) {
	// The mover has done its work, so a failure of these requests does not fail the command.
	usages, _ := c.TrashUsages(ctx)
	if !slices.ContainsFunc(usages, func(u client.TrashUsage) bool { return u.Alarm != "" }) {
		return
	}
	own, _ := client.Collect(c.ListRSEs(ctx, rses))
	for _, usage := range usages {
		if usage.Alarm != "" && slices.ContainsFunc(own, func(r client.RSE) bool { return r.RSE == usage.RSE }) {
			fmt.Fprintln(w, "warning:", usage.Alarm)
		}
	}
}

package movercmd

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/apicheck"
	"github.com/dapple-catalogue/dapple/internal/dump"
	"github.com/dapple-catalogue/dapple/internal/storage"
	"github.com/dapple-catalogue/dapple/internal/timing"
	"github.com/dapple-catalogue/dapple/tools/storage/mover"
)

const (
	// checkPollInterval is the interval at which a mover looks for RSEs that are due for a check.
	checkPollInterval = 10 * time.Minute
	// checkSection is the section of the catalogue's configuration in which all movers record when
	// each RSE was last checked.
	checkSection = "check"
	// checkForegroundTime is the maximum time that the check of one RSE delays the next RSE. After
	// that, the check continues in the background.
	checkForegroundTime = time.Hour
	// checkTimeout is the time limit of a check. If the next check is due later, the limit extends
	// until then.
	checkTimeout = 24 * time.Hour
	// checkGracePeriod is the time that a check gets to finish after its time limit, or after the
	// mover was stopped.
	checkGracePeriod = 15 * time.Second
	// listingStalls multiplies the --stall timeout to give the time for which a storage check may wait for the next
	// file of a listing. It needs longer than other requests, because large folders are slow to list.
	listingStalls = 5
)

// checkTotals counts a mover's comparisons of storages with the catalogue, and the files that they found lost or
// unregistered (dark).
type checkTotals struct {
	checked, failed, lost, dark, declared atomic.Int64
	// faultyDark counts the dark files that are a fault. unreached counts the due RSEs that the mover cannot list.
	faultyDark, unreached atomic.Int64
}

// checkStorages checks each of the mover's RSEs at the interval of --check-every until ctx ends. With
// --once, it makes a single pass.
func (m *Mover) checkStorages(ctx context.Context, c *client.Client, web storage.WebAccess, log *slog.Logger, totals *checkTotals) {
	checks := taskQueue{foregroundTime: checkForegroundTime}
	longest := max(checkTimeout, time.Duration(m.Check))
	defer func() {
		if !checks.wait(ctx, longest, checkGracePeriod) {
			log.Warn("a storage check has not ended: its disk does not answer")
		}
	}()
	for m.Check > 0 {
		var rses []string // the list is read to its end, so that no request stays open during a check
		for rse, err := range c.ListRSEs(ctx, m.RSEs) {
			if err != nil {
				if ctx.Err() == nil {
					totals.failed.Add(1)
				}
				log.Warn("the RSEs to check are not known", "error", err)
				break
			}
			rses = append(rses, rse.RSE)
		}
		for _, rse := range rses {
			checks.runTask(ctx, rse, func() {
				bounded, cancel := context.WithTimeout(ctx, longest)
				defer cancel()
				if err := m.checkIfDue(bounded, c, web, log, rse, totals); err != nil && !errors.Is(bounded.Err(), context.Canceled) {
					totals.failed.Add(1)
					log.Warn("storage check", "rse", rse, "error", err)
				}
			})
		}
		if m.Once {
			return
		}
		if timing.Sleep(ctx, checkPollInterval) != nil {
			return
		}
	}
}

// taskQueue runs named tasks one after another. A task that runs longer than foregroundTime
// continues in the background while the next one starts.
type taskQueue struct {
	foregroundTime time.Duration
	busy           sync.Map // has a key for the name of each running task
	work           sync.WaitGroup
}

// runTask runs do as the task for name, unless that task is still running. It returns when the task
// finishes or foregroundTime has passed.
func (t *taskQueue) runTask(ctx context.Context, name string, do func()) {
	if _, busy := t.busy.LoadOrStore(name, true); busy {
		return
	}
	foreground, end := context.WithTimeout(ctx, t.foregroundTime)
	t.work.Go(func() {
		defer end()
		defer t.busy.Delete(name)
		do()
	})
	<-foreground.Done()
}

// wait waits for all tasks, and reports whether they finished. Once ctx is done or the timeout has passed, it
// waits only for the grace period, because a context cannot interrupt a system call on a hung disk.
func (t *taskQueue) wait(ctx context.Context, timeout, grace time.Duration) bool {
	ended := make(chan struct{})
	go func() {
		t.work.Wait()
		close(ended)
	}()
	working, stop := context.WithTimeout(ctx, timeout)
	defer stop()
	select {
	case <-ended:
		return true
	case <-working.Done():
	}
	select {
	case <-ended:
		return true
	case <-time.After(grace):
		return false
	}
}

// checkIfDue checks an RSE if its check is due and the mover can reach its storage. A failed check
// is not repeated before the next interval.
func (m *Mover) checkIfDue(ctx context.Context, c *client.Client, web storage.WebAccess, log *slog.Logger, rse string, totals *checkTotals) error {
	var last time.Time
	err := c.GetOption(ctx, checkSection, rse, &last)
	// Without --rses, the mover sees all RSEs. Skip those for which its account has no permission.
	if errors.Is(err, client.ErrDenied) && m.RSEs == "" {
		return nil
	}
	// Skip the RSE if it was checked within the interval. Abs covers a recorded time far in the future, which
	// comes from a wrong clock and must not postpone the checks.
	if err != nil && !errors.Is(err, client.ErrNotFound) || time.Since(last).Abs() < time.Duration(m.Check) {
		return err
	}

	// The checks run beside the mover's queues, so they do not wait for the mover's own check of the level.
	if err := apicheck.RequireLevel(ctx, c); err != nil {
		return err
	}

	paused, err := c.DeletionsPaused(ctx)
	if err != nil {
		return err
	}
	if paused { // the nodes would refuse to record the check
		return nil
	}

	folder, err := os.MkdirTemp("", "dapple-check-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(folder) }()
	check := &Check{
		RSE: rse, Output: filepath.Join(folder, rse), DeclareLost: true, QuarantineDark: true, Reason: command.ReasonMissing,
		MaxLost: m.MaxLost, MinAge: cli.Duration(24 * time.Hour), Access: m.Storage, Strict: m.Strict, scheduled: true, web: &web,
	}
	if err := check.MaxDark.UnmarshalText([]byte("1%")); err != nil {
		return err
	}
	tree, err := m.openTree(ctx, c, check)
	if err != nil {
		return err
	}
	if tree == nil {
		totals.unreached.Add(1)
		return nil
	}
	if err := c.SetOption(ctx, checkSection, rse, time.Now()); err != nil {
		return err
	}
	tree.List = storage.UntilSilent(tree.List, listingStalls*cmp.Or(m.Stall, mover.DefaultStall))
	var said bytes.Buffer
	result, err := check.checkStorage(ctx, &cli.Streams{Out: &said, Err: &said}, c, tree)
	totals.checked.Add(1)
	totals.lost.Add(result.Lost)
	totals.dark.Add(result.Dark)
	totals.faultyDark.Add(check.countFaultyDark(&result))
	totals.declared.Add(result.Declared)
	if result.Lost > 0 {
		logFirstPaths(log, "lost file", rse, result.LostFile)
	}
	if result.Dark > 0 {
		logFirstPaths(log, "dark file", rse, result.DarkFile)
	}
	for line := range strings.Lines(said.String()) {
		log.Info("storage check", "rse", rse, "result", strings.TrimSpace(line))
	}
	return err
}

// loggedFindings is the maximum number of files of each kind that a storage check names in the log: lost files,
// which are registered but not on the storage, and dark files, which are on the storage but not registered.
const loggedFindings = 20

// logFirstPaths logs the first loggedFindings paths in the file list. It ignores a missing file,
// because a check that ended early writes none.
func logFirstPaths(log *slog.Logger, message, rse, list string) {
	_ = readDumpFile(list, func(from io.Reader) error {
		return dump.EachLine(list, from, func(number int, line []byte) error {
			if number > loggedFindings {
				return io.EOF
			}
			log.Warn(message, "rse", rse, "path", string(line[bytes.LastIndexByte(line, '\t')+1:]))
			return nil
		})
	})
}

// openTree opens the storage of an RSE, or returns nil if the mover can use none of its protocols.
func (m *Mover) openTree(ctx context.Context, c *client.Client, check *Check) (*storage.Tree, error) {
	rse, err := c.GetRSE(ctx, check.RSE)
	if err != nil {
		return nil, err
	}
	usable, err := (&mover.Config{Client: c, FolderRSEs: m.FolderOf, Hosts: m.Storage.Hosts}).UsablePFNs(ctx)
	if err != nil {
		return nil, err
	}
	for _, p := range rse.Protocols {
		if p.Scheme == "file" && !m.hasFolder(p.Prefix) || len(usable(check.RSE, []string{p.Scheme + "://" + p.Hostname + p.Prefix})) == 0 {
			continue
		}
		if tree, err := check.openProtocol(&p); err == nil {
			return tree, nil
		}
	}
	return nil, nil
}

// hasFolder reports whether a folder is one of --folder, or below one.
func (m *Mover) hasFolder(name string) bool {
	for _, folder := range m.Folder {
		allowed, err := filepath.Abs(folder)
		if err != nil {
			continue
		}
		if below, err := filepath.Rel(allowed, filepath.Clean(name)); err == nil && filepath.IsLocal(below) {
			return true
		}
	}
	return false
}

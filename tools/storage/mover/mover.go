package mover

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/storage"
)

// Config says what a mover does. Client is required, and so is one of Copy, Delete, Restore, Quarantined, Scrub and OtherWork.
type Config struct {
	Client *client.Client
	// Copy makes copies, and Delete deletes obsolete replicas.
	Copy, Delete bool
	// Restore moves files back from the trash. Each of Copy, Delete and Quarantined implies Restore.
	Restore bool
	// KeepTrash prevents a mover that deletes replicas from purging the trash, so that a person can still restore
	// every file.
	KeepTrash bool
	// RSEExpression selects the RSEs that the mover writes to and deletes from, "" for all.
	RSEExpression string
	// Quarantined is the time that files must spend in quarantine before the mover deletes them, or 0 to keep them.
	Quarantined time.Duration
	// Scrub is the period within which the mover reads every file at its RSEs once, to find damaged ones. 0
	// disables this.
	Scrub time.Duration
	// OtherWork lets New accept a configuration that enables no copying, deleting or other job. It is for a caller
	// that does work of its own beside the mover.
	OtherWork bool
	// OtherWorkDone, if set, is called in a run with Once when the mover has nothing left to do. It must wait for
	// the caller's own work, and report whether that work has declared replicas bad. If so, the mover repairs them
	// before it ends.
	OtherWorkDone func() bool
	// Greedy also deletes replicas that no rule needs, but that would otherwise stay as a cache until their RSE
	// runs short of space.
	Greedy bool
	// Parallel is the number of concurrent copies, and also of concurrent deletions. The default is 8.
	Parallel int
	// Lease is the duration of a job's lease. The default is 10 minutes. The lease is renewed while a copy runs.
	Lease time.Duration
	// Idle is the pause after which a mover without jobs asks for jobs again. The default is 10 s.
	Idle time.Duration
	// Stall is the time limit for a copy without progress, and for a deletion. The default is 2 minutes.
	Stall time.Duration
	// Once ends the run when there is nothing more to do.
	Once bool
	// NoThirdParty copies all files through this mover, and never directly between storages.
	NoThirdParty bool
	// Folders are the only local folders that the mover may access through file:// PFNs. The mover skips a missing
	// folder until it appears.
	Folders []string
	// FolderRSEs is an RSE expression that selects the RSEs whose files are in this host's Folders, or "" for all.
	// It is needed if hosts at different sites use the same local paths.
	FolderRSEs string
	// OnlyToFolders lets the mover copy only into Folders. It may still read from servers.
	OnlyToFolders bool
	// CheckMD5 makes each copy verify the MD5 also of a file that has a SHA-256. Otherwise a copy verifies the Adler-32
	// and the strongest checksum.
	CheckMD5 bool
	// Resumable makes each copy use a temporary name that a later run can find and clean up. It is for commands
	// that a person runs again after a kill. See storage.Content.Resumable.
	Resumable bool
	// Hosts are the storage servers that the mover may use, or domains such as .example.org. If it is empty, all
	// servers are allowed.
	Hosts []string
	// Web configures HTTP access to storage. Its HTTP client should have no overall timeout: a large copy may take
	// long, and Stall already ends one that makes no progress.
	Web storage.WebAccess
	// Logger receives failures as warnings, and finished jobs at level debug. The default is slog.Default().
	Logger *slog.Logger
}

// ErrConfig is wrapped by the errors that New returns for an invalid configuration.
var ErrConfig = errors.New("mover")

// Progress counts the work that a mover has done so far.
type Progress struct {
	Copied, Deleted, Failed int64
	// Direct is the number of copies that went directly from one storage to the other.
	Direct int64
	// Bytes is the number of bytes read from sources, including for copies that still run or have failed.
	Bytes int64
	// Damaged is the number of replicas declared bad because their files were read and found damaged.
	Damaged int64
	// Hanging is the number of jobs that the mover has given up but cannot end, because a disk does not
	// respond. It drops when such a job ends.
	Hanging int64
}

// Mover copies, deletes and verifies stored files for a catalogue. Create it with New. Run may be called only
// once.
type Mover struct {
	*worker
	copier   *copier
	deleter  *deleter
	scrubber *scrubber
}

// DefaultStall is the value used if Config.Stall is 0.
const DefaultStall = 2 * time.Minute

// New checks the configuration and opens the folders. It does not connect yet.
func New(cfg Config) (*Mover, error) {
	if cfg.Client == nil || !cfg.Copy && !cfg.Delete && !cfg.Restore && cfg.Quarantined == 0 && cfg.Scrub == 0 && !cfg.OtherWork {
		return nil, fmt.Errorf("%w: nothing to do, or no client", ErrConfig)
	}
	// A node that is cut off could let the mover delete, replace or confirm a file by stale data.
	cfg.Client = cfg.Client.Reading(client.Reads{Level: client.Linearizable})
	cfg.Parallel = cmp.Or(cfg.Parallel, 8)
	cfg.Lease = cmp.Or(cfg.Lease, 10*time.Minute)
	cfg.Idle = cmp.Or(cfg.Idle, 10*time.Second)
	cfg.Stall = cmp.Or(cfg.Stall, DefaultStall)
	cfg.Logger = cmp.Or(cfg.Logger, slog.Default())
	replicas, err := storage.OpenReplicas(cfg.Folders, cfg.Web)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrConfig, err)
	}
	w := newWorker(cfg, replicas)
	scr := &scrubber{worker: w, name: rand.Text()}
	del := &deleter{worker: w, scrubber: scr}
	return &Mover{worker: w, copier: &copier{worker: w, deleter: del, scrubber: scr}, deleter: del, scrubber: scr}, nil
}

// Progress returns what the mover has done so far. It may be called while Run runs.
func (m *Mover) Progress() Progress {
	return Progress{m.copier.copied.Load(), m.deleter.deleted.Load(), m.failed.Load(), m.copier.direct.Load(), m.copier.bytes.Load(), m.scrubber.declared.Load(), m.hanging.Load()}
}

// TrashProgress counts a mover's trash operations so far.
type TrashProgress struct {
	// Trashed counts the files moved to the trash: deleted replicas, bad files that a repair replaced, and
	// quarantined files. Purged counts the files that were permanently deleted from the trash.
	Trashed  int64 `json:"trashed"`
	Restored int64 `json:"restored"`
	Purged   int64 `json:"purged"`
	// Abandoned counts the failed jobs that are not retried. These are restores from the trash, and deletions of
	// quarantined files that have changed since they were quarantined.
	Abandoned int64 `json:"abandoned"`
}

// TrashProgress returns the mover's trash operations so far. It may be called while Run runs.
func (m *Mover) TrashProgress() TrashProgress {
	return TrashProgress{m.deleter.trashed.Load(), m.deleter.restored.Load(), m.deleter.purged.Load(), m.deleter.abandoned.Load()}
}

// Run does the mover's jobs until the context ends or, with Config.Once, until none is left. It returns unfinished
// jobs to the catalogue. It fails if the catalogue refuses to lease jobs. With Config.Once, it also fails if the
// cluster is too old, a folder is missing, a storage seems unmounted, or the scrub may not store its progress.
func (m *Mover) Run(ctx context.Context) error {
	defer m.replicas.Close()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	m.limitStopTime(ctx)
	if err := m.awaitCatalogue(ctx); err != nil {
		return err
	}
	if ctx.Err() != nil {
		return nil
	}

	if m.cfg.Delete && m.cfg.Once {
		m.deleter.reportDueSpaces(ctx)
	}
	go m.markers.watchMarkers(ctx)
	if err := m.runAllWork(ctx, stop); err != nil || !m.cfg.Once {
		return err
	}
	err := m.repairOnce(ctx)
	// Where last copies are kept, even a file that is due at once passes through the trash, whose queue may have ended first.
	if err == nil && m.deleter.mayBeDue.Load() {
		err = m.deleter.runTrashJobs(ctx)
	}
	if m.copier.copied.Load() > 0 {
		// Check the storages again, because a folder that has just received its first copy needs a marker file,
		// which identifies the RSE's storage. If writing it fails, the next run writes it.
		_ = m.markers.surveyStorages(ctx)
	}
	return cmp.Or(err, m.markers.awayError(ctx), m.scrubber.denied())
}

// runAllWork does all kinds of work at the same time. It calls stop when one of them fails.
func (m *Mover) runAllWork(outer context.Context, stop func()) error {
	group, ctx := errgroup.WithContext(outer)
	context.AfterFunc(ctx, func() {
		if !errors.Is(context.Cause(ctx), context.Canceled) {
			stop()
		}
	})
	if m.cfg.Delete && !m.cfg.Once {
		group.Go(func() error { m.deleter.reportSpaces(ctx); return nil })
	}
	if m.cfg.Copy {
		group.Go(func() error { return m.copier.copyAll(ctx) })
		group.Go(func() error { m.scrubber.watchFindings(ctx); return nil })
	}
	if m.cfg.Delete {
		group.Go(func() error { return m.newQueue(m.deleter.leaseDeletions, nil, m.deleter.reportDeletions).run(ctx) })
	}
	if m.cfg.Copy || m.cfg.Scrub > 0 {
		group.Go(func() error { m.scrubber.readClaims(ctx); return nil })
	}
	if m.cfg.servesSite() {
		group.Go(func() error {
			if m.scrubber.readAwaited(ctx) {
				m.deleter.mayBeDue.Store(true)
			}
			return nil
		})
	}
	if m.cfg.Scrub > 0 {
		group.Go(func() error { return m.scrubber.scrubRepeatedly(ctx) })
	}
	group.Go(func() error { return m.deleter.runTrashJobs(ctx) })
	if m.cfg.Quarantined > 0 {
		group.Go(func() error { return m.deleter.emptyQuarantines(ctx) })
	}
	return group.Wait()
}

// repairOnce is the last step of a mover that exits when no work is left (Config.Once). It makes the copies that
// became necessary during the run because replicas were declared bad. It also makes those that became possible
// because the mover has verified an untrusted account's replica, which can now serve as a source.
func (m *Mover) repairOnce(ctx context.Context) error {
	declared := m.cfg.OtherWorkDone != nil && m.cfg.OtherWorkDone()
	if !m.cfg.Copy || ctx.Err() != nil || !declared && m.scrubber.declared.Load() == 0 && m.found.vouched.Load() == 0 {
		return nil
	}
	return m.copier.copyAll(ctx)
}

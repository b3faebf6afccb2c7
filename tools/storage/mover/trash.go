package mover

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"
	"uuid"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/storage"
)

// The trash modes that a node reports for an RSE.
const (
	trashOn  = "on"
	trashOff = "off"
)

func isTrashMode(mode string) bool { return mode == trashOn || mode == trashOff }

// trashRequest asks the catalogue to record a file that is about to be moved to the trash. It identifies the file
// by the mover's job for it or, if the file is quarantined, by its path.
type trashRequest struct {
	client.Job
	Repair bool   `json:"repair,omitempty"`
	Path   string `json:"path,omitempty"`

	Bytes     int64                  `json:"bytes"`
	MoverTime int64                  `json:"mover_time"`
	Seconds   int                    `json:"seconds"`
	Mover     *client.MoverAbilities `json:"mover,omitempty"`
}

// trashEntry is the catalogue's record of a file that a mover is about to move to the trash. ID is 0 if the
// catalogue has made no record.
type trashEntry struct {
	Trash          string `json:"trash"`
	ID             uint64 `json:"id"`
	Lease          uint64 `json:"lease"`
	Path           string `json:"path"`
	TrashPath      string `json:"trash_path"`
	DeclaredBad    bool   `json:"declared_bad"`
	UnchangedSince int64  `json:"unchanged_since"`
	// MayStay is set if the catalogue allows a deleted file to stay at its original path until it is purged, in
	// case the storage cannot move it to the trash folder.
	MayStay bool `json:"may_stay"`
	// Remaining is set at an RSE that keeps last copies, and forbids a purge.
	Remaining *remaining `json:"remaining"`
	// reason says why the mover has not purged the file at once, although that was due.
	reason string
}

// checkFields returns an error unless the catalogue has made an entry, or says that the trash is off.
func (e *trashEntry) checkFields() error {
	switch {
	case !isTrashMode(e.Trash):
		return missingFieldError("trash")
	case e.Trash == trashOn && e.ID == 0:
		return missingFieldError("id")
	}
	return nil
}

// newReport returns the report that tells the catalogue whether the file of this trash entry is in the trash folder.
func (e *trashEntry) newReport(there bool) trashReport {
	return trashReport{ID: e.ID, Lease: e.Lease, Outcome: client.JobDone, Reason: e.reason, Missing: !there}
}

// trashReport tells the catalogue the outcome of the job for a trash entry.
type trashReport struct {
	ID      uint64 `json:"id"`
	Lease   uint64 `json:"lease"`
	Outcome string `json:"outcome"`
	Reason  string `json:"reason,omitempty"`
	// Missing is set if the file is not in the trash, so that the entry can be forgotten.
	Missing bool `json:"missing,omitempty"`
	// Unmoved is set if the file stays at its path until it is purged or, after a restore, stays in the trash.
	Unmoved bool `json:"unmoved,omitempty"`
	// Irreplaceable is set if the file is kept for a reason that no verification of another copy removes.
	Irreplaceable bool `json:"irreplaceable,omitempty"`
}

// addTrash asks the catalogue for a trash entry before a file is moved to the trash, so that a crash leaves no
// unknown file. The entry has no ID only if the trash is off.
func (del *deleter) addTrash(ctx context.Context, r trashRequest, info storage.Info) (entry trashEntry, err error) {
	r.Bytes, r.MoverTime, r.Seconds, r.Mover = info.Size, time.Now().UnixMicro(), int(del.fixedLease().Seconds()), del.describeAbilities(ctx)
	err = del.cfg.Client.WithKey(uuid.NewV4().String()).Call(ctx, http.MethodPost, []string{"trash", "add"}, r, &entry)
	if err == nil {
		err = entry.checkFields()
	}
	// Do not wrap the catalogue's error, so that callers do not mistake it for a fault of the storage.
	if err != nil {
		return entry, fmt.Errorf("the catalogue has not recorded the file for the trash: %s", err.Error())
	}
	if entry.Remaining.keepsLastCopies() {
		del.mayBeDue.Store(true)
	}
	return entry, nil
}

// halfMovedPause is the delay before a move to the trash is retried if the storage copied the file there but
// refused to delete the original. It is long because each attempt leaves another copy in the trash.
const halfMovedPause = 24 * time.Hour

// trashFile moves the file at a PFN to the trash path of its entry, and calls confirm if the file has arrived
// there.
func (del *deleter) trashFile(ctx context.Context, entry trashEntry, file storage.Stored, pfn string, info storage.Info, confirm func()) error {
	_, err := del.moveToTrash(ctx, entry, file, pfn, info)
	switch {
	case err == nil:
		confirm()
	case errors.Is(err, errUnmoved):
		del.cfg.Logger.Warn("a deleted file stays at its path until it is purged; to free its space now, an administrator can empty the trash, which destroys last copies too",
			"pfn", pfn, "id", entry.ID, "reason", err)
		if err := del.reportTrash(ctx, []trashReport{{ID: entry.ID, Lease: entry.Lease, Outcome: client.JobDone, Reason: entry.reason, Unmoved: true}}); err != nil {
			return fmt.Errorf("the catalogue has not recorded that the file stays at its path: %s", err.Error())
		}
	default:
		return err
	}
	del.trashed.Add(1)
	return nil
}

// errUnmoved is the error for a file that its storage cannot move to the trash. The file keeps its trash entry and
// is later purged at its original path. Without this fallback, a disk that is too full for the move could never be
// freed.
var errUnmoved = errors.New("the storage cannot move the file to the trash")

// moveToTrash moves a file to the path in the trash folder that the catalogue's trash entry names, and returns the
// moved file. If the file has certainly not arrived there, it tells the catalogue to drop the entry. The exception
// is a file that the storage cannot move and that may stay: moveToTrash then returns errUnmoved and keeps the
// entry, so that the file is later deleted at its original path.
func (del *deleter) moveToTrash(ctx context.Context, entry trashEntry, file storage.Stored, pfn string, info storage.Info) (to storage.Stored, err error) {
	err = fmt.Errorf("the path of %s has changed to %s", pfn, entry.Path)
	if root, found := strings.CutSuffix(pfn, strings.TrimLeft(entry.Path, "/")); found {
		to, _, err = del.findFile([]string{root + entry.TrashPath})
	}
	if at, known := del.halfMoved.Load(pfn); known && time.Since(at.(time.Time)) < halfMovedPause {
		err = errors.New("the storage has copied the file there, but has not deleted it; the next attempt is a day after that")
	}
	if err != nil {
		del.confirmTrash(ctx, entry.newReport(false))
		return nil, fmt.Errorf("no way to the trash: %w", err)
	}
	if err = del.renameFile(ctx, file, to, info.Size); err == nil {
		return to, nil
	}
	if !isUnanswered(err) {
		switch _, arrived := del.describeOwnFile(ctx, to); {
		case errors.Is(arrived, storage.ErrMissing):
			del.removeLocalFolders(ctx, to)
			if entry.MayStay && storage.IsImmovable(err) {
				return nil, fmt.Errorf("%w: %w", errUnmoved, err)
			}
			del.confirmTrash(ctx, entry.newReport(false))
		case arrived == nil && storage.IsRefused(err):
			del.halfMoved.Store(pfn, time.Now())
		}
	}
	if entry.Remaining.keepsLastCopies() { // trash_days=0 would not help
		return nil, fmt.Errorf("the file is not moved to the trash, although its RSE keeps last copies there; the mover needs space in %s, and the right to write: %w",
			storage.TrashFolder, err)
	}
	if storage.IsRefused(err) || storage.IsFull(err) {
		return nil, fmt.Errorf("the file is not moved to the trash; let the mover write to %s, or set trash_days to 0: %w", storage.TrashFolder, err)
	}
	if storage.IsServerFault(err) { // XRootD responds with 500 if its disk is full
		return nil, fmt.Errorf("the file is not moved to the trash; if the storage is full, set trash_days to 0 until it has space: %w", err)
	}
	return nil, fmt.Errorf("the file is not moved to the trash: %w", err)
}

// removeLocalFolders removes the empty folders of a file that seems to be missing from the trash. It leaves those on a
// server, which may only hide the file, and would delete it with its folder.
func (del *deleter) removeLocalFolders(ctx context.Context, file storage.Stored) {
	if storage.InFolder(file) {
		del.removeFolders(ctx, file)
	}
}

// removeFolders removes the folders of a file that this mover has just taken out of the trash.
func (del *deleter) removeFolders(ctx context.Context, file storage.Stored) {
	// Ignore errors: at worst, empty folders are left behind.
	_ = del.changeStorage(ctx, del.cfg.Stall, func(ctx context.Context) error {
		storage.RemoveTrashFolders(ctx, file)
		return nil
	}, file)
}

// confirmTrash tells the catalogue, for newly created trash entries, whether their files have arrived in the trash
// folder. If that request fails, a mover looks for the files later, when its leases on those entries expire.
func (del *deleter) confirmTrash(ctx context.Context, reports ...trashReport) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), reportTimeout)
	defer cancel()
	if err := del.reportTrash(ctx, reports); err != nil {
		del.cfg.Logger.Warn("entries of the trash are not confirmed; a mover looks for their files later", "entries", len(reports), "error", err)
	}
}

func (del *deleter) reportTrash(ctx context.Context, reports []trashReport) error {
	if len(reports) == 0 {
		return nil
	}
	return del.cfg.Client.Call(ctx, http.MethodPost, []string{"trash", "report"}, map[string]any{"reports": reports}, nil)
}

package mover

import (
	"context"
	"errors"
	"fmt"
	"path"
	"strings"
	"time"

	"github.com/google/uuid"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/storage"
)

// The trash states that a node reports for an RSE. Any other text means that the cluster has no trash yet:
// the mover then deletes and overwrites at once, as releases before the trash do.
const (
	trashOn  = "on"
	trashOff = "off"
)

// trashRequest names a file that is to go to the trash: by its job, or by its path in quarantine.
type trashRequest struct {
	client.Job
	Repair bool   `json:"repair,omitempty"`
	Path   string `json:"path,omitempty"`
	// oldNode is set if the node could not look up the path of the file.
	oldNode bool

	Bytes     int64                  `json:"bytes"`
	MoverTime int64                  `json:"mover_time"`
	Seconds   int                    `json:"seconds"`
	Mover     *client.MoverAbilities `json:"mover,omitempty"`
}

// trashEntry is the catalogue's answer. ID is 0 if it has made no entry.
type trashEntry struct {
	Trash          string `json:"trash"`
	ID             uint64 `json:"id"`
	Lease          uint64 `json:"lease"`
	Path           string `json:"path"`
	TrashPath      string `json:"trash_path"`
	DeclaredBad    bool   `json:"declared_bad"`
	UnchangedSince int64  `json:"unchanged_since"`
}

// trashReport says what became of the job of an entry.
type trashReport struct {
	ID      uint64 `json:"id"`
	Lease   uint64 `json:"lease"`
	Outcome string `json:"outcome"`
	Reason  string `json:"reason,omitempty"`
	// Missing is set if the file is not in the trash, so that the entry can be forgotten.
	Missing bool `json:"missing,omitempty"`
}

// addTrash has the catalogue record a file before it is moved, so that a crash leaves no unknown file.
// One 404 may come from a proxy, so the node counts as old only if it has lacked another new route too.
func (m *Mover) addTrash(ctx context.Context, r trashRequest, info storage.Info) (entry trashEntry, err error) {
	r.Bytes, r.MoverTime, r.Seconds, r.Mover = info.Size, time.Now().UnixMicro(), int(m.fixedLease().Seconds()), m.abilities(ctx)
	err = call(ctx, m.cfg.Client.WithKey(uuid.NewString()), "trash/add", r, &entry)
	if r.oldNode && errors.Is(err, errOldNode) {
		return trashEntry{}, nil
	}
	if err != nil { // not wrapped: it says nothing about the storage
		return entry, fmt.Errorf("the catalogue has not recorded the file for the trash: %s", err.Error())
	}
	return entry, nil
}

// halfMovedPause is the delay before a file is retried if a storage copies it but refuses to delete it. Each
// attempt fills the trash.
const halfMovedPause = 24 * time.Hour

// toTrash returns the verdict that moves the file at a PFN to the place of its entry.
func (m *Mover) toTrash(ctx context.Context, entry trashEntry, pfn string) (verdict, error) {
	var to storage.Stored
	err := fmt.Errorf("the path of %s has changed to %s", pfn, entry.Path)
	if root, found := strings.CutSuffix(pfn, strings.TrimLeft(entry.Path, "/")); found {
		to, _, err = m.find([]string{root + entry.TrashPath})
	}
	if at, known := m.halfMoved.Load(pfn); known && time.Since(at.(time.Time)) < halfMovedPause {
		err = errors.New("the storage has copied the file there, but has not deleted it; the next attempt is a day after that")
	}
	if err != nil {
		m.confirmTrash(ctx, entry, false)
		return verdict{}, fmt.Errorf("no way to the trash: %w", err)
	}
	return verdict{to: to, settle: func(ctx context.Context, moved error) error {
		if moved == nil {
			m.trashed.Add(1)
			m.confirmTrash(ctx, entry, true)
			return nil
		}
		if !isUnanswered(moved) {
			if _, err := m.stat(ctx, to); errors.Is(err, storage.ErrMissing) {
				m.confirmTrash(ctx, entry, false)
			} else if err == nil && storage.IsRefused(moved) {
				m.halfMoved.Store(pfn, time.Now())
			}
		}
		if storage.IsRefused(moved) || storage.IsFull(moved) {
			return fmt.Errorf("the file is not moved to the trash; let the mover write to %s, or set trash_days to 0: %w", path.Dir(entry.TrashPath), moved)
		}
		return fmt.Errorf("the file is not moved to the trash: %w", moved)
	}}, nil
}

// confirmTrash tells the catalogue whether the file of a new entry is in the trash. If that fails, a mover looks for the
// file when the lease of the entry ends.
func (m *Mover) confirmTrash(ctx context.Context, entry trashEntry, there bool) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), lastReports)
	defer cancel()
	err := m.reportTrash(ctx, []trashReport{{ID: entry.ID, Lease: entry.Lease, Outcome: client.JobDone, Missing: !there}})
	if err != nil {
		m.cfg.Logger.Warn("an entry of the trash is not confirmed; a mover looks for its file later", "id", entry.ID, "error", err)
	}
}

func (m *Mover) reportTrash(ctx context.Context, reports []trashReport) error {
	return call(ctx, m.cfg.Client, "trash/report", map[string]any{"reports": reports}, nil)
}

package localcopies

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/tools/storage/locations"
	"github.com/dapple-catalogue/dapple/tools/storage/removal"
)

// An entry also leaves the trash if its restore fails and a mover then purges it. So a restore has succeeded only if the
// catalogue shows the replica.

// The states shown for an entry that has left the trash after its restore was requested.
const (
	stateRestored = "RESTORED"
	stateGone     = "GONE"
)

var errGone = errors.New("it has left the trash, but the catalogue does not show its replica: another file may have taken the name")

// updateStates asks the catalogue about each accepted restore that was still pending, and updates its state in Accepted.
func (r *Restore) updateStates(ctx context.Context) error {
	var pending []*client.TrashEntry
	var ids []uint64
	for i := range r.Accepted {
		if e := &r.Accepted[i]; e.State == client.TrashRestoring {
			pending, ids = append(pending, e), append(ids, e.ID)
		}
	}
	left, err := r.Client.FindTrash(ctx, client.TrashQuery{}, ids)
	if err != nil {
		return err
	}

	var ended []*client.TrashEntry
	var names []client.DIDName
	for _, e := range pending {
		if left[e.ID].State == client.TrashRestoring {
			continue
		}
		ended = append(ended, e)
		if e.Replica {
			names = append(names, nameOf(e))
		}
	}
	files, err := locations.ReadFiles(ctx, r.Client, names)
	if err != nil {
		return err
	}

	for _, e := range ended {
		if now, found := left[e.ID]; found {
			r.settleRemaining(e, &now, files[nameOf(e)])
		} else {
			r.settleVanished(e, files[nameOf(e)])
		}
	}
	return nil
}

func nameOf(e *client.TrashEntry) client.DIDName { return client.DIDName{Scope: e.Scope, Name: e.Name} }

// settleVanished records the outcome of a restore whose entry has left the trash. file has the entry's name, or is nil.
func (r *Restore) settleVanished(e *client.TrashEntry, file *locations.File) {
	if isBack(e, file) {
		markRestored(e)
		return
	}

	e.State = stateGone
	r.ReportFailure(e, errGone)
}

// settleRemaining records the outcome of a restore that has ended, and has left the entry now in the trash.
func (r *Restore) settleRemaining(e, now *client.TrashEntry, file *locations.File) {
	switch {
	case now.State == client.TrashKept && foundEqualContent(e, now) && isBack(now, file):
		markRestored(e)
	case isOvertaken(e, file) && isBack(now, file):
		r.settleOvertaken(e)
	default:
		*e = *now
		r.ReportFailure(e, errors.New(cmp.Or(e.Error, "its state is "+e.State)))
	}
}

func markRestored(e *client.TrashEntry) {
	e.State, e.Error = stateRestored, ""
	if e.Withdrawn { // the node's reason says how to restore the file
		e.Reason = "the file was withdrawn"
	}
}

// foundEqualContent reports whether an entry has stayed in the trash although its restore has succeeded. That restore
// holds the entry, which moves its expiry. Only the stored error tells the outcome if the entry was held already.
func foundEqualContent(before, now *client.TrashEntry) bool {
	newlyHeld := now.Held && now.ExpiresAt != before.ExpiresAt
	return newlyHeld || strings.Contains(now.Error, "a restore found equal content at its path")
}

// isBack reports whether file is the file of an entry, and has a replica with the entry's content at the entry's RSE.
// It is true for an entry that was no replica, because the catalogue does not record its restore.
func isBack(e *client.TrashEntry, file *locations.File) bool {
	if !e.Replica {
		return true
	}
	if file == nil || mayBeNamesake(e, file) {
		return false
	}

	state := file.States[e.RSE]
	if mayBeDamaged(e, file) {
		return state != ""
	}

	// A rule sets an unvouched replica to COPYING until a mover has checked it.
	hasData := state == "AVAILABLE" || state == "TEMPORARY_UNAVAILABLE" || file.Verdicts[e.RSE] == client.VerdictUnvouched
	return hasData && file.Bytes == e.Bytes && !removal.ContentOf(&file.Replicas).DiffersFrom(removal.TrashedContentOf(e))
}

// mayBeNamesake reports whether file may have been created after an entry. The API gives both times in whole seconds.
// Within one second, only a hold that has outlasted the restore speaks for another file.
func mayBeNamesake(e *client.TrashEntry, file *locations.File) bool {
	deleted, err := time.Parse(time.RFC1123, e.DeletedAt)
	if err != nil {
		return true
	}

	isStillHeld := e.Withdrawn && e.State == client.TrashKept
	return file.Created.After(deleted) || (isStillHeld && file.Created.Equal(deleted))
}

// mayBeDamaged reports whether the replica of an entry was bad or had not arrived. Its entry has no checksums then, and
// it returns as UNAVAILABLE, which a rule may change at once.
func mayBeDamaged(e *client.TrashEntry, file *locations.File) bool {
	var unknown removal.Content
	if removal.TrashedContentOf(e) != unknown {
		return false
	}
	return e.Cause == "bad" || e.Cause == "outdated" || removal.ContentOf(&file.Replicas) != unknown
}

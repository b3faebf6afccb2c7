package job

import (
	"slices"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/trash"
	"github.com/dapple-catalogue/dapple/command"
)

// At an RSE that keeps last copies, apply only schedules purges. It leases every due entry, the node that responds
// names the copies that could replace the file (lasting_copies.go), and the mover reads one. If the mover does not
// purge the file, the entry is kept, and waits in an index range of its own, behind all other entries.

const (
	// slowestRead is the speed of reading for which the lease of a purge is long enough, in bytes per second.
	slowestRead = 5 << 20
	// awaitedReason is the error text of an outdated copy whose path waits for the file's new content.
	awaitedReason = "not purged: it stays at its path until a mover has copied the new content there"
)

// keepEntry ends an attempt to purge an entry, and doubles the pause before the next one.
func keepEntry(e *trash.Entry, now int64, reason string, awaits trash.Wait) {
	e.Awaits = awaits
	e.Pause = min(max(2*e.Pause, deletionRetryDelay), oneDay)
	e.Task, e.Lease, e.Until, e.Error = trash.TaskNone, 0, now+e.Pause, reason
}

// reportedWait returns what the entry of a report waits for.
func reportedWait(report *command.TrashReport, level uint64) trash.Wait {
	if level < kv.Level20 || report.Awaits > uint32(trash.AwaitsOther) {
		return trash.AwaitsCopy
	}
	return trash.Wait(report.Awaits)
}

// leaseAttempt leases a due entry at an RSE that keeps last copies, for long enough to read two copies. It reports
// whether it has leased the entry.
func (l *trashLease) leaseAttempt(e *trash.Entry) (bool, error) {
	// An entry that a lack of space has made due stays due.
	e.Keep, e.Tried = min(e.Keep, max(l.now-e.Deleted, 0)), l.now
	other := e.Bytes
	if e.File.Name != "" {
		d, found, err := did.Load(l.tx, e.File)
		if err != nil {
			return false, err
		}
		if found && awaitsNewCopy(e, d) {
			keepEntry(e, l.now, awaitedReason, trash.AwaitsCopy)
			l.changed = append(l.changed, e)
			return false, nil
		}
		if found {
			other = max(other, d.Bytes)
		}
	}
	l.leaseEntry(e, trash.TaskExpire)
	reading := int64(min(e.Bytes/slowestRead+other/slowestRead, maxLeaseSeconds)) * time.Second.Microseconds()
	e.Until = min(e.Until+reading, l.now+oneDay)
	return true, nil
}

// attemptForSpace is purgeForSpace for an RSE that keeps last copies. It walks the entries that are not kept, in the
// order of their expiry, because any number of kept ones may be older.
func (l *trashLease) attemptForSpace(element *rse.RSE, excess uint64) error {
	young := 0
	return l.forEachReachable(element, trash.NotYetDue(l.tx, element.ID, l.now), func(e *trash.Entry) (bool, error) {
		if e.Task != trash.TaskNone || e.IsHeld() {
			return true, nil
		}
		if min(l.now-deletionTime(e, element), l.moverTime-e.MoverTime) < minTimeInTrash {
			young++
			return young < maxJobs, nil
		}

		lease := l.leaseAttempt
		if !e.NeedsOtherCopy(l.protection[e.RSE]) {
			if e.Until > l.now { // its purge has failed, and the entry is not kept
				return true, nil
			}
			lease = l.leasePurge
		}
		taken, err := lease(e)
		if taken {
			excess -= min(excess, e.Bytes)
		}
		return excess > 0, err
	})
}

// deletionTime returns the log time from which an entry has waited for its purge. A deliberate deletion restarts the wait.
func deletionTime(e *trash.Entry, element *rse.RSE) int64 {
	if e.Deliberate {
		return max(e.Deleted, e.Expires()-trash.KeepAt(element))
	}
	return e.Deleted
}

// isPostponed reports whether a deliberate deletion has restarted the wait of an entry since its purge was leased, at an
// RSE that keeps last copies. Not even a lack of space would make the entry due now.
func isPostponed(v kv.View, e *trash.Entry, element *rse.RSE) (bool, error) {
	if !e.Deliberate || e.Task != trash.TaskExpire {
		return false, nil
	}

	_, now, err := kv.Clock(v)
	if err != nil {
		return false, err
	}
	isDue := now >= min(e.Expires(), deletionTime(e, element)+minTimeInTrash)
	if isDue {
		return false, nil
	}
	return element.KeepsLastCopies(v)
}

// cancelPurge lets an entry wait for its expiry, as if no mover had tried to purge it.
func cancelPurge(e *trash.Entry) {
	e.Task, e.Lease, e.Until, e.Tried, e.Pause, e.Error = trash.TaskNone, 0, 0, 0, 0, ""
}

// leaseKept leases the kept entries of RSEs whose pause is over. It first ends the pause of the entries in retry.
func (l *trashLease) leaseKept(elements []*rse.RSE, retry []uint64) error {
	for _, id := range retry[:min(len(retry), retryLooks)] {
		e, err := trash.Load(l.tx, id)
		if err != nil {
			return err
		}
		if e == nil || !e.IsKept() || e.Lease != 0 || !slices.ContainsFunc(elements, func(r *rse.RSE) bool { return r.ID == e.RSE }) {
			continue
		}
		e.Until = min(e.Until, l.now)
		if err := trash.Put(l.tx, e); err != nil {
			return err
		}
	}

	level20, err := kv.Reached(l.tx, kv.Level20)
	if err != nil {
		return err
	}
	for _, element := range elements {
		due := trash.KeptOfKind(l.tx, element.ID, false, 0, l.now)
		if level20 {
			due = trash.Kept(l.tx, element.ID, 0, l.now)
		}
		if err := l.forEachReachable(element, due, l.leaseExpired); err != nil {
			return err
		}
	}
	return nil
}

// noteDeclaredBad records in a new entry that its stored file is a copy of the file d that was declared bad. It does
// not if an earlier entry claims the file at that path. Call it from feature level 14 on.
func noteDeclaredBad(v kv.View, e *trash.Entry) error {
	if !e.IsBadCopy() {
		return nil
	}
	bad, err := did.IsDeclaredBad(v, e.RSE, e.File)
	if err != nil {
		return err
	}
	if !bad {
		return nil
	}
	claimed, err := hasEntryAtPath(v, e.RSE, e.File, e.Path)
	if err != nil {
		return err
	}
	if claimed {
		return nil
	}
	d, err := did.MustLoad(v, e.File)
	if err == nil {
		e.SupersededCopyOf, e.Deliberate = d.Created, d.Deleted && !d.Withdrawn
	}
	return err
}

// hasEntryAtPath reports whether the stored file at the path of a file's replica belongs to a trash entry: it is an
// outdated copy, or an earlier replica that its storage could not move.
func hasEntryAtPath(v kv.View, element uint32, file kv.Ref, path string) (bool, error) {
	outdated, err := trash.OutdatedAt(v, element, path)
	if err != nil {
		return false, err
	}
	if len(outdated) > 0 {
		return true, nil
	}
	unmoved, err := findEntry(v, element, file, func(e *trash.Entry) bool { return e.TrashPath == path })
	return unmoved != nil, err
}

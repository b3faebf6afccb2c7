package job

import (
	"errors"
	"iter"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/transfer"
	"github.com/dapple-catalogue/dapple/catalogue/storage/trash"
	"github.com/dapple-catalogue/dapple/command"
)

const (
	// trashLooks is the maximum number of trash entries that are examined when a mover asks for trash jobs.
	trashLooks = 5 * maxJobs
	// restoresAtOnce is the maximum number of files to restore from the trash that a mover can lease, or report as
	// done, in one command. Each restore may attach its file to up to trash.MaxDatasets datasets.
	restoresAtOnce = 50
	// reportWork is the work limit of one ReportTrash command, in record reads. Restores that exceed it stay
	// unfinished, and movers lease them again.
	reportWork = 20_000
	// minTimeInTrash is the minimum time that a file stays in the trash, even if its storage lacks space.
	minTimeInTrash = oneDay
)

// LeaseTrash executes command.LeaseTrash: it gives a mover files to restore, files to purge, and files whose move
// to the trash is unconfirmed. A file is purged if an account has asked for that (EmptyTrash), if it has expired,
// or if its storage lacks space and it has been in the trash for a day. Both the log time and the mover's clock
// must show that age. Since feature level 11, the last copy of a file that is still needed is purged only at an
// account's request (see purgeGuard). At an RSE that keeps last copies, the mover decides (see keepEntry). The result is a command.TrashJobs.
func LeaseTrash(tx changes.Tx, at kv.Stamp, c *command.LeaseTrash) ([]byte, error) {
	elements, _, err := moverRSEs(tx, at, "lease files of the trash", c.RseExpression)
	if err != nil {
		return nil, err
	}
	mover, err := transfer.NewMover(c.Mover, "")
	if err != nil {
		return nil, err
	}
	l := trashLease{
		tx: tx, now: at.Time, moverTime: max(c.MoverTime, 0), mover: mover, limit: jobLimit(c.Limit), looks: trashLooks,
		leased: &command.TrashJobs{Lease: at.Revision, Until: newLease(at, c.Seconds).Until}, protection: map[uint32]rse.Protection{},
	}
	level, err := kv.FeatureLevel(tx)
	if err != nil {
		return nil, err
	}
	l.level12 = level >= kv.Level12
	if level >= kv.Level11 {
		l.guard = newPurgeGuard(tx, at.Time)
	}
	var purgeable []*rse.RSE
	for _, element := range elements {
		size, err := rse.TrashSizeOf(tx, element.ID)
		if err != nil {
			return nil, err
		}
		if size.Files == 0 || !mover.Uses(element, rse.OperationDelete) && !mover.Uses(element, rse.OperationWrite) {
			continue
		}
		l.restoring = nil
		if err := l.forEachReachable(element, trash.Due(tx, element.ID, false, at.Time), l.leaseUrgent); err != nil {
			return nil, err
		}
		if c.Purge && element.AvailableDelete {
			purgeable = append(purgeable, element)
		}
	}
	if err := l.leasePurges(purgeable, c); err != nil {
		return nil, err
	}
	return proto.MarshalOptions{Deterministic: true}.Marshal(l.leased)
}

// leasePurges leases the purges at some RSEs. Kept entries come last, so that they delay no other purge.
func (l *trashLease) leasePurges(elements []*rse.RSE, c *command.LeaseTrash) (err error) {
	var served []*rse.RSE
	for _, element := range elements {
		if l.protection[element.ID], err = element.Protection(l.tx); err != nil {
			return err
		}
		if l.protection[element.ID] != rse.Unprotected && !c.KeepsLastCopies { // the mover would not read another copy
			continue
		}
		served = append(served, element)
		if err := l.forEachReachable(element, trash.Due(l.tx, element.ID, true, l.now), l.leaseExpired); err != nil {
			return err
		}
		if err := l.purgeForSpace(element); err != nil {
			return err
		}
	}
	level14, err := kv.Reached(l.tx, kv.Level14)
	if err != nil {
		return err
	}
	if !level14 {
		return nil
	}
	return l.leaseKept(served, c.Retry)
}

type trashLease struct {
	tx                     changes.Tx
	now, moverTime         int64
	mover                  *transfer.Mover
	limit, looks, restores int
	leased                 *command.TrashJobs
	changed                []*trash.Entry // the entries that the command has changed but not stored yet
	guard                  *purgeGuard    // protects last copies from being purged; nil below feature level 11
	level12                bool
	// protection has that of each RSE at which the mover purges.
	protection map[uint32]rse.Protection
	// restoring holds, by account, the bytes that are being restored at the current RSE, including those of this lease.
	// It is nil until needed.
	restoring map[uint32]uint64
}

// forEachReachable calls take with each trash entry whose file the mover can access by one of the RSE's protocols.
// It stops when take returns false, or at the limit on the entries that one command examines or leases.
func (l *trashLease) forEachReachable(element *rse.RSE, entries iter.Seq2[*trash.Entry, error], take func(*trash.Entry) (more bool, err error)) error {
	for e, err := range entries {
		if err != nil {
			return err
		}
		if l.looks--; l.looks < 0 || len(l.leased.Ids) == l.limit {
			break
		}
		if files, _ := trashPFNs(e, element, l.mover); len(files) == 0 {
			continue
		}
		more, err := take(e)
		if err != nil {
			return err
		}
		if !more {
			break
		}
	}
	for _, e := range l.changed {
		if err := trash.Put(l.tx, e); err != nil {
			return err
		}
	}
	l.changed = l.changed[:0]
	return nil
}

func (l *trashLease) leaseEntry(e *trash.Entry, task trash.Task) {
	e.Task, e.Lease, e.Until = task, l.leased.Lease, l.leased.Until
	l.leased.Ids = append(l.leased.Ids, e.ID)
	l.changed = append(l.changed, e)
}

// leaseUrgent leases a trash entry to a mover for one of two tasks: to find out whether the file has arrived in the
// trash, or to restore the file. A restore requires that the file's name is still free.
func (l *trashLease) leaseUrgent(e *trash.Entry) (bool, error) {
	if e.Task == trash.TaskRestore {
		if l.restores++; l.restores > restoresAtOnce {
			return false, nil
		}
		// Fail a restore that is no longer possible, unless a mover has leased it before and sent no report. The
		// file may then already be restored. Only a mover can check that, so lease the entry again instead of
		// failing it.
		if err := l.checkRestore(e); e.Lease == 0 && err != nil {
			l.changed = append(l.changed, e)
			return true, failRestore(e, err)
		}
	}
	l.leaseEntry(e, e.Task)
	return true, nil
}

// leaseExpired leases the purge of an expired trash entry. It postpones the entry if it has not expired by the mover's
// clock, or if it may be the last copy of a file that is still needed.
func (l *trashLease) leaseExpired(e *trash.Entry) (bool, error) {
	// A deliberate deletion has given the entry a new time, after a mover had leased its purge.
	if e.Deliberate && e.Task != trash.TaskPurge && l.now < e.Expires() {
		cancelPurge(e)
		l.changed = append(l.changed, e)
		return true, nil
	}

	if left := e.Keep - max(l.moverTime-e.MoverTime, 0); e.Task == trash.TaskNone && left > 0 {
		e.Until = l.now + min(left, deletionRetryDelay)
		l.changed = append(l.changed, e)
		return true, nil
	}
	if e.NeedsOtherCopy(l.protection[e.RSE]) && e.Task != trash.TaskPurge {
		_, err := l.leaseAttempt(e)
		return true, err
	}
	e.Tried, e.Pause = 0, 0 // the RSE may have kept last copies earlier
	taken, err := l.leasePurge(e)
	if !taken {
		e.Task, e.Lease, e.Until, e.Error = trash.TaskNone, 0, l.now+deletionRetryDelay, keptReason
		if !l.level12 {
			e.Error = keptReasonLevel11
		}
		l.changed = append(l.changed, e)
	}
	return l.guard == nil || l.guard.Looks > 0, err
}

// leasePurge leases the purge of a trash entry, unless it may be the last copy of a file that is still needed.
func (l *trashLease) leasePurge(e *trash.Entry) (taken bool, err error) {
	if l.guard == nil || e.Task == trash.TaskPurge {
		l.leaseEntry(e, trash.TaskPurge)
		return true, nil
	}
	if kept, err := l.guard.keepsEntry(e); err != nil || kept {
		return false, err
	}
	l.leaseEntry(e, trash.TaskExpire)
	return true, nil
}

// purgeForSpace leases the purge of the oldest files in the trash of an RSE whose storage lacks space.
func (l *trashLease) purgeForSpace(element *rse.RSE) error {
	excess, _, err := rse.TrashExcess(l.tx, element.ID, l.now)
	if err != nil || excess == 0 {
		return err
	}
	if l.protection[element.ID] != rse.Unprotected {
		return l.attemptForSpace(element, excess)
	}
	return l.forEachReachable(element, trash.At(l.tx, element.ID), func(e *trash.Entry) (bool, error) {
		if l.now-e.Deleted < minTimeInTrash {
			return false, nil
		}
		awaitsRetry := l.level12 && e.Error != "" && e.Until > l.now
		if e.Task != trash.TaskNone || e.IsHeld() || awaitsRetry || l.moverTime-e.MoverTime < minTimeInTrash {
			return true, nil
		}
		if e.IsKept() { // from a time when the RSE kept last copies; leaseKept releases it
			return true, nil
		}
		taken, err := l.leasePurge(e)
		if taken {
			excess -= min(excess, e.Bytes)
		}
		return excess > 0, err
	})
}

// trashPFNs returns the PFNs of a file in the trash and at its original path, in pairs by protocol.
func trashPFNs(e *trash.Entry, element *rse.RSE, mover *transfer.Mover) (files, places []string) {
	protocols := element.ProtocolsFor(rse.OperationDelete, rse.DomainAll)
	if e.Task != trash.TaskNone && !e.IsPurging() {
		protocols = append(protocols, element.ProtocolsFor(rse.OperationWrite, rse.DomainAll)...)
	}
	for _, p := range protocols {
		if pfn := p.PFN(e.TrashPath); mover.Reaches(element, pfn) && !slices.Contains(files, pfn) {
			files, places = append(files, pfn), append(places, p.PFN(e.Path))
		}
	}
	return files, places
}

// ReportTrash executes command.ReportTrash, in which a mover reports the results of its jobs on files in the
// trash. A result is ignored unless it belongs to the latest lease of its trash entry.
func ReportTrash(tx changes.Tx, at kv.Stamp, c *command.ReportTrash) ([]byte, error) {
	if err := rse.AuthorizeMover(tx, at.Issuer, "report files of the trash"); err != nil {
		return nil, err
	}
	restores, work := 0, 0
	for _, report := range c.Reports {
		e, err := trash.Load(tx, report.Entry)
		if err != nil {
			return nil, err
		}
		if e == nil || e.Lease == 0 || e.Lease != report.Lease {
			continue
		}
		element, err := rse.SharedByID(tx, e.RSE)
		if err == nil {
			err = rse.AuthorizeMover(tx, at.Issuer, "report files of the trash", element.Name)
		}
		if err != nil {
			return nil, err
		}
		if e.Task == trash.TaskRestore {
			if restores++; restores > restoresAtOnce {
				return nil, command.Errorf(command.CodeTooManyItems, "one request can report at most %d restores", restoresAtOnce)
			}
		}
		unmoved := slices.Contains(c.Unmoved, e.ID)
		if e.Task == trash.TaskConfirm && e.IsReplica() && unmoved {
			e.TrashPath = e.Path
		}
		if err := endTrashLease(tx, at, e, report, unmoved, &work); err != nil {
			return nil, err
		}
	}
	return nil, rse.RecordMarkers(tx, at, c.Markers)
}

func endTrashLease(tx changes.Tx, at kv.Stamp, e *trash.Entry, report *command.TrashReport, unmoved bool, work *int) error {
	level, err := kv.FeatureLevel(tx)
	if err != nil {
		return err
	}
	switch outcome := command.JobOutcome(report.Outcome); {
	case outcome == command.JobReturned:
		makeDue(e, level, at.Time)
	case outcome == command.JobFailed:
		noteFailure(e, level, at.Time, report)
	case outcome != command.JobDone:
		return nil
	case e.Task == trash.TaskRestore && *work >= reportWork:
		// The command has used up its work limit, so leave this restore unfinished and let a mover lease the entry
		// again. Keep the lease number, which shows that the file may already have been moved out of the trash.
		makeDue(e, level, at.Time)
		return trash.Put(tx, e)
	case e.Task == trash.TaskRestore:
		return finishRestore(tx, at, e, unmoved && level >= kv.Level15, work)
	case e.IsPurging():
		return endPurge(tx, e, report.Missing, work)
	case report.Missing:
		return trash.Delete(tx, e)
	case level >= kv.Level12:
		return confirmEntry(tx, e, report.Reason)
	default:
		e.Task, e.Until, e.Error = trash.TaskNone, 0, ""
	}
	e.Lease = 0
	return trash.Put(tx, e)
}

// noteFailure changes an entry whose job a mover has reported as failed.
func noteFailure(e *trash.Entry, level uint64, now int64, report *command.TrashReport) {
	reason := shortenReason(report.Reason)

	switch {
	case e.Task == trash.TaskRestore:
		abandonRestore(e, level, now, reason)
	case e.Task == trash.TaskExpire && e.Tried != 0:
		keepEntry(e, now, reason, reportedWait(report, level))
		if e.Deliberate && now < e.Expires() { // a deletion has given the entry a new time during the attempt
			cancelPurge(e)
		}
	default:
		e.Until, e.Error = now+deletionRetryDelay, reason
		if level >= kv.Level12 && e.Task == trash.TaskExpire { // the file stays, so its bytes must not count as about to be freed
			e.Task = trash.TaskNone
		}
	}
}

// makeDue lets the next mover lease an entry at once. Since feature level 19, a restore records the time, from which
// copies wait for it (see restoreHeadStart).
func makeDue(e *trash.Entry, level uint64, now int64) {
	e.Until = 0
	if level >= kv.Level19 && e.Task == trash.TaskRestore {
		e.Until = now
	}
}

// entriesPerFile is the maximum number of trash entries that a command examines for one file.
const entriesPerFile = 20

// findEntry returns the oldest trash entry of a file at an RSE that meets a condition, or nil.
func findEntry(v kv.View, element uint32, file kv.Ref, meets func(*trash.Entry) bool) (*trash.Entry, error) {
	looks := entriesPerFile
	for e, err := range trash.Named(v, file, 0) {
		if err != nil || e.RSE == element && meets(e) {
			return e, err
		}
		if looks--; looks == 0 {
			break
		}
	}
	return nil, nil
}

// findUnmoved returns the entry that has the file which a copy has displaced under the new entry e, or nil.
func findUnmoved(v kv.View, e *trash.Entry) (*trash.Entry, error) {
	hasFile := func(old *trash.Entry) bool {
		return old.TrashPath == e.Path && old.Bytes == e.Bytes && old.Task == trash.TaskNone
	}
	if replaces, err := kv.Reached(v, kv.Level13); err != nil {
		return nil, err
	} else if replaces {
		outdated, err := trash.OutdatedAt(v, e.RSE, e.Path)
		if err != nil {
			return nil, err
		}
		if i := slices.IndexFunc(outdated, hasFile); i >= 0 {
			return outdated[i], nil
		}
	}
	return findEntry(v, e.RSE, e.File, hasFile)
}

// confirmEntry records that the file of a new entry is in the trash. reason says why the mover has not purged it at
// once, or is "". If a copy has displaced a file that a full storage could not move when it was deleted, the entry of
// that deletion takes the file over, so that it can still be restored as a replica.
func confirmEntry(tx changes.Tx, e *trash.Entry, reason string) error {
	if e.Release.Cause == command.DeletedByRepair {
		unmoved, err := findUnmoved(tx, e)
		if err != nil {
			return err
		}
		if unmoved != nil {
			unmoved.TrashPath, unmoved.Keep = e.TrashPath, max(unmoved.Keep, e.Expires()-unmoved.Deleted)
			if unmoved.IsKept() { // it has waited for this copy
				unmoved.Pause, unmoved.Until, unmoved.Error = 0, 0, ""
			}
			return errors.Join(trash.Delete(tx, e), trash.Put(tx, unmoved))
		}
	}
	e.Task, e.Lease, e.Until, e.Error = trash.TaskNone, 0, 0, shortenReason(reason)
	return trash.Put(tx, e)
}

// TrashJob is a leased trash entry with the details that a mover needs to restore, purge or find its file.
type TrashJob struct {
	*trash.Entry
	RSE *rse.RSE
	// TrashPFNs lists the file's URLs in the trash, the preferred one first. PFNs lists its original URLs, by
	// the same protocols.
	TrashPFNs, PFNs []string
	// Remaining is set for the purge of a wanted file, and for any purge at an RSE that keeps last copies, unless an
	// account has asked for that purge.
	Remaining *Remaining
}

// TrashJobs returns the trash entries that a mover has leased, with the URLs of their files. It omits entries that
// no longer have that lease, and purges that a deletion has postponed since.
func TrashJobs(v kv.View, leased *command.TrashJobs, abilities *command.Mover) (all []TrashJob, err error) {
	mover, err := transfer.NewMover(abilities, "")
	if err != nil {
		return nil, err
	}
	for _, id := range leased.Ids {
		e, err := trash.Load(v, id)
		if err != nil {
			return nil, err
		}
		if e == nil || e.Lease != leased.Lease {
			continue
		}
		job := TrashJob{Entry: e}
		if job.RSE, err = rse.SharedByID(v, e.RSE); err != nil {
			return nil, err
		}

		postponed, err := isPostponed(v, e, job.RSE)
		if err != nil {
			return nil, err
		}
		if postponed {
			continue
		}

		job.TrashPFNs, job.PFNs = trashPFNs(e, job.RSE, mover)
		if job.Remaining, err = findRemaining(v, e, job.RSE); err != nil {
			return nil, err
		}
		all = append(all, job)
	}
	return all, nil
}

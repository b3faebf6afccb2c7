package job

import (
	"bytes"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/rseattr"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/catalogue/storage/transfer"
	"github.com/dapple-catalogue/dapple/command"
)

// A replica may be deleted once its tombstone, the earliest time for its deletion, has passed. Leasing the deletion
// to a mover sets the replica to BEING_DELETED, so that no rule or reader chooses it. It also moves the tombstone
// to the end of the lease, after which the deletion may be leased again. The replica's new version number
// identifies the lease. During the lease, clients cannot change the replica (did.Replica.HasReaper).

// LeaseDeletions executes command.LeaseDeletions: it gives a mover the replicas that have been obsolete for longest. They may
// be leased again when the lease ends, unless the mover has reported them. A file stays if a rule is about to lock it, or if a
// mover may still write it. Since feature level 9, unlocked replicas are evicted too if their RSE has too little free space. If two
// replicas at an RSE share one stored file, the first is removed only from the catalogue. The result is a command.Leased.
func LeaseDeletions(tx changes.Tx, at kv.Stamp, c *command.LeaseDeletions) ([]byte, error) {
	elements, _, err := moverRSEs(tx, at, "lease deletions", c.RseExpression)
	if err != nil {
		return nil, err
	}
	mover, err := transfer.NewMover(c.Mover, "")
	if err != nil {
		return nil, err
	}
	level9, err := kv.Reached(tx, kv.Level9)
	if err != nil {
		return nil, err
	}
	level, err := kv.FeatureLevel(tx)
	if err != nil {
		return nil, err
	}
	pending, err := rule.NewPendingLocks(tx)
	if err != nil {
		return nil, err
	}
	// Movers before 0.4.0 destroy files on their own authority. Only those from 0.6.0 on, which compare SHA-256, can be
	// told from them.
	if !c.KeepsLastCopies && !mover.SHA256 {
		elements = slices.DeleteFunc(elements, func(r *rse.RSE) bool { return r.ProtectionAt(level) != rse.Unprotected })
	}
	l := deletionLease{
		mover: mover, v: tx, now: at.Time, level9: level9, pending: pending, edits: catalogue.NewReplicaEdits(tx, at), names: kv.ScopeNames{},
		shared: newGoneReplicas(), limit: jobLimit(c.Limit), looks: deletionLooks, leased: newLease(at, c.Seconds),
		freed: map[uint32]uint64{}, level10: level >= kv.Level10, level11: level >= kv.Level11, level18: level >= kv.Level18,
		level19: level >= kv.Level19,
		copies:  did.CopySearch{View: tx, Now: at.Time, Trusts: did.Unsuspected, Looks: otherLooks},
	}
	for _, element := range elements {
		if err := l.leaseAtRSE(element, true); err != nil {
			return nil, err
		}
	}
	for _, element := range elements {
		if err := l.leaseCached(element, c.Greedy); err != nil {
			return nil, err
		}
	}
	l.leased.More = l.level9 && l.isBudgetSpent()
	if err := l.edits.Write(tx); err != nil {
		return nil, err
	}
	for _, place := range l.places {
		place.store(tx)
	}
	for i, r := range l.replicas {
		l.leased.Jobs[i].Lease = r.Replica.Revision
	}
	if err := l.shared.deleteAll(tx, at); err != nil {
		return nil, err
	}
	return proto.MarshalOptions{Deterministic: true}.Marshal(l.leased)
}

type deletionLease struct {
	mover *transfer.Mover
	v     kv.View // the catalogue as it was before the command
	now   int64
	edits *catalogue.ReplicaEdits
	names kv.ScopeNames
	limit int // maximum number of jobs
	// looks is the number of replicas that the command may still examine.
	looks int
	// copies checks whether a file has another good replica besides the one that is to be deleted.
	copies   did.CopySearch
	leased   *command.Leased
	replicas []catalogue.EditedReplica // the replicas whose deletion this command has leased to the mover
	// level9 is set since feature level 9. From that level on, a file keeps its last good copy if its other copies are
	// unreachable or damaged.
	level9 bool
	// level10 and level11 are set if the cluster has reached these feature levels. Since feature level 10, a leased
	// deletion reserves another replica of the same file, which cannot be deleted during the lease. eviction is the
	// deletion cause recorded for unlocked replicas that are evicted, as from a cache.
	level10, level11 bool
	eviction         command.DeletionCause
	level18          bool // withdrawn files are not evicted
	level19          bool // nor deleted in catalogued folders
	pending          *rule.PendingLocks
	unmet            unmetRules
	places           []storedCursor
	// shared holds the replicas that are removed only from the catalogue, because their stored file also belongs to
	// another replica.
	shared goneReplicas
	// freed is the number of bytes that the deletions in this lease will free, by RSE id.
	freed map[uint32]uint64
	// unverifiable is the number of bytes that the current RSE may still evict although only a person's verification would
	// release them. Such files hold back only each other, because that verification may never come.
	unverifiable uint64
	// overdue has the RSEs whose copies need such a verification too, because the current RSE has awaited their movers in vain.
	// searched counts the RSEs for which the command has looked for them.
	overdue  map[uint32]bool
	searched int
}

func deletionCursorKey(element *rse.RSE, mustGo bool) []byte {
	return kv.SystemKey(fmt.Sprintf("reaper/%d/%t", element.ID, mustGo))
}

const (
	// deletionLooks is the maximum number of replicas that a command examines to find deletable ones.
	deletionLooks = 2 * maxJobs
	// otherLooks is the maximum number of records that a command reads to check that the files it deletes have
	// other good copies. These records are the files' other replicas, and the reports that declare such a replica
	// bad or suspicious.
	otherLooks = 10 * deletionLooks
	// archiveLooks is the assumed cost, in record reads, of searching for an intact archive file that contains a
	// given file. It counts against the command's limit on reads for finding other copies (otherLooks).
	archiveLooks = 40
)

// isBudgetSpent reports whether the command has used up its budget for examining replicas.
func (l *deletionLease) isBudgetSpent() bool { return l.looks <= 0 || l.copies.Looks <= 0 }

// leaseAtRSE leases the deletion of replicas at an RSE. If mustGo is set, it scans the replicas that must be
// deleted at once. Otherwise it scans the cached replicas, which are unlocked but may stay.
func (l *deletionLease) leaseAtRSE(element *rse.RSE, mustGo bool) error {
	if !element.AvailableDelete || !l.mover.Uses(element, rse.OperationDelete) || l.isBudgetSpent() {
		return nil
	}
	place := storedCursor{key: deletionCursorKey(element, mustGo)}
	last, _, err := l.v.Get(place.key)
	if err != nil {
		return err
	}
	began := bytes.Clone(last)
	place.last = began
	last, err = l.leaseAfter(element, mustGo, began)
	// The scan of the RSE's deletable replicas resumed where an earlier command had stopped, and reached the end.
	// If this command may still do more, scan again from the beginning.
	if err == nil && len(began) > 0 && !l.isBudgetSpent() && len(l.replicas) < l.limit {
		place.last = nil
		last, err = l.leaseAfter(element, mustGo, nil)
	}
	if l.isBudgetSpent() {
		place.last = last
	}
	if !bytes.Equal(began, place.last) {
		l.places = append(l.places, place)
	}
	return err
}

// leaseAfter leases the deletion of the replicas that follow the key after in the index of deletable replicas. It
// returns the last key that it has examined.
func (l *deletionLease) leaseAfter(element *rse.RSE, mustGo bool, after []byte) (last []byte, err error) {
	entries, err := did.FirstObsolete(l.v, element.ID, mustGo, l.now, after, l.looks)
	if err != nil {
		return nil, err
	}
	for _, entry := range entries {
		if len(l.replicas) == l.limit || l.copies.Looks <= 0 {
			break
		}
		l.looks--
		last = entry.Key
		r, found, err := l.edits.FindRef(element, entry.File)
		if err != nil {
			return nil, err
		}
		// Skip an index entry that no longer matches its replica: this command has already leased that deletion.
		if !found || !bytes.Equal(entry.Key, did.ObsoleteKey(entry.File, r.Replica)) {
			continue
		}
		if _, err := l.leaseReplica(element, entry.File, r); err != nil {
			return nil, err
		}
	}
	return last, nil
}

// leaseReplica leases the deletion of a replica unless it must be kept for now. It reports whether the deletion
// will free the replica's bytes.
func (l *deletionLease) leaseReplica(element *rse.RSE, file kv.Ref, r catalogue.EditedReplica) (taken bool, err error) {
	if l.mayBeEdit(element, r) {
		return false, nil
	}
	if stays, err := l.mustStay(file, r); err != nil || stays {
		return false, err
	}
	survivor, stays, err := l.chooseSurvivor(file, r)
	if err != nil || stays {
		return false, err
	}
	if wanted, err := l.pending.Concern(file, r.File()); err != nil || wanted {
		return false, err
	}
	if written, err := l.isBeingWritten(element, file, r.Replica); err != nil || written {
		return false, err
	}
	name, err := did.NameOf(l.v, l.names, file)
	if err != nil {
		return false, err
	}
	job := &command.Job{Scope: name.Scope, Name: name.Name, Rse: element.Name}
	if !l.mover.CanUse(element, rse.OperationDelete, job, r.Replica) {
		return false, nil
	}
	if shared, err := l.isShared(element, file, r, job); err != nil || shared {
		return false, err
	}
	if r.Replica.State == command.StateAvailable || r.Replica.State == command.StateBad {
		l.freed[element.ID] += r.File().Bytes
	}
	if l.level9 && r.Replica.State == command.StateUnavailable {
		r.Replica.Unproven = true
	}
	l.recordCause(r.Replica)
	l.edits.SetState(r, command.StateBeingDeleted)
	r.Replica.Tombstone, r.Replica.Leased, r.Replica.Survivor = l.leased.Until, l.level9, survivor
	l.leased.Jobs = append(l.leased.Jobs, job)
	l.replicas = append(l.replicas, r)
	return true, nil
}

// mayBeEdit reports whether r is a withdrawn file's replica in a catalogued folder, since feature level 19. Its stored
// file may be the edit that the withdrawal is for. New content drops such a replica without a mover.
func (l *deletionLease) mayBeEdit(element *rse.RSE, r catalogue.EditedReplica) bool {
	if !l.level19 || !r.File().Withdrawn {
		return false
	}

	inPlace, _ := element.Attribute(rseattr.InPlace)
	return inPlace == "true" && r.Replica.State != command.StateBeingDeleted
}

// isBeingWritten reports whether a mover may still put a file at the path of a replica: its rule was deleted during the
// copy, or a restore is about to fill it.
func (l *deletionLease) isBeingWritten(element *rse.RSE, file kv.Ref, r *did.Replica) (bool, error) {
	if !l.level9 || r.State == command.StateAvailable {
		return false, nil
	}
	if written, err := transfer.IsBeingWritten(l.v, l.now, file, element.ID); err != nil || written {
		return written, err
	}
	return isBeingRestored(l.v, element.ID, file)
}

// isShared reports whether another replica at the RSE uses the same stored file as r. If so, it schedules r for
// removal from the catalogue only, without deleting the file. If the command already removes the other replica
// in this way, r is left for a later command, which deletes the stored file.
func (l *deletionLease) isShared(element *rse.RSE, file kv.Ref, r catalogue.EditedReplica, job *command.Job) (bool, error) {
	if !l.level9 || !element.SharesPaths() {
		return false, nil
	}
	// Another replica may use the same stored file as r. If r's file is lost, skip that check and let a mover have
	// the deletion. The mover checks before it deletes, and keeps a stored file that another replica uses.
	if l.level10 && r.File().Lost {
		return false, nil
	}
	path := r.Replica.Path
	if element.Deterministic {
		path = "/" + element.Path(job.Scope, job.Name)
	}
	other, shared, err := did.OtherAtPath(l.v, element, file, path)
	if err != nil || !shared {
		return false, err
	}
	name, err := did.NameOf(l.v, l.names, other)
	if err == nil && !l.shared.has(&command.Job{Scope: name.Scope, Name: name.Name, Rse: element.Name}) {
		l.shared.add(job)
		// Mark the replica r, so that later checks in this command do not count it as a remaining copy of its file.
		l.edits.SetState(r, command.StateBeingDeleted)
	}
	return true, err
}

// mustStay reports whether a replica cannot be deleted yet: it is being copied or temporarily unavailable, or it is the last
// good copy of a file whose other replicas are to be kept. Those other replicas may turn out damaged, or stay unreachable.
func (l *deletionLease) mustStay(file kv.Ref, r catalogue.EditedReplica) (bool, error) {
	switch state := r.Replica.State; {
	case state == command.StateCopying || state == command.StateTemporarilyUnavailable:
		return true, nil
	case !l.level9:
		return state == command.StateAvailable && isLastSource(r), nil
	// A withdrawn file is unlocked only for its way to the trash.
	case l.level18 && r.File().Withdrawn && !r.Replica.MustGo():
		return true, nil
	// The file has no good copy. Keep all of its replicas, because any of them may yet turn out to be intact.
	case r.File().BadSince != 0:
		return true, nil
	// The replica r may be deleted only if its file keeps another good copy. Since feature level 10, the caller
	// checks that itself, when it reserves that other copy (chooseSurvivor), so r is not held back here.
	case needsCopy(r) && l.level10:
		return false, nil
	case needsCopy(r):
		good, err := l.copies.HasOther(file, r.File(), r.Replica.RSE)
		return !good, err
	case r.File().Constituent && r.Replica.State == command.StateAvailable:
		// The file is also inside an archive, so it stays in the catalogue after this replica is deleted. Keep the
		// replica unless another good replica or a good archive holds the data.
		good, err := l.copies.HasOther(file, r.File(), r.Replica.RSE)
		if err == nil && !good {
			l.copies.Looks -= archiveLooks
			good, err = did.InGoodArchive(l.v, file, r.File())
		}
		return !good, err
	default:
		return false, nil
	}
}

// needsCopy reports whether the replica r may be deleted only if its file has another good copy. That is the case
// if the file has another replica that is to be kept. That replica may still have to be copied from an available r,
// or it may prove unreadable, so that r holds the only intact data. Replicas that may themselves be deleted are
// ignored, so that one at an unreachable RSE does not block the deletion of an unwanted file elsewhere.
func needsCopy(r catalogue.EditedReplica) bool {
	all := r.File().Replicas
	for i := range all {
		other := &all[i]
		// foreign is set if an untrusted account registered the other replica. Unless a rule locks such a replica, it
		// does not prevent the deletion of r.
		foreign := other.Claimant != 0 || other.Adopted && r.Replica.State == command.StateAvailable
		mayGo := other.MustGo() || (other.Tombstone != 0 || foreign) && len(other.Locks) == 0
		if other == r.Replica || mayGo {
			continue
		}
		if r.Replica.State == command.StateAvailable || command.LockOf(other.State) == command.LockOK {
			return true
		}
	}
	return false
}

// isLastSource reports whether a replica is the only available source for locked replicas of its file.
// Below feature level 9, only such a replica was protected from deletion.
func isLastSource(r catalogue.EditedReplica) bool {
	wanted, all := false, r.File().Replicas
	for i := range all {
		switch other := &all[i]; {
		case other == r.Replica:
		case other.State == command.StateAvailable:
			return false
		case len(other.Locks) > 0:
			wanted = true
		}
	}
	return wanted
}

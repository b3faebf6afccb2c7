package job

import (
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/transfer"
	"github.com/dapple-catalogue/dapple/catalogue/storage/trash"
	"github.com/dapple-catalogue/dapple/catalogue/storedpath"
	"github.com/dapple-catalogue/dapple/command"
)

// Copy is a transfer request that a mover has leased, with the details that a mover needs to make the copy.
type Copy struct {
	Job     *command.Job
	Request *transfer.Request
	File    *did.DID
	// Sources lists the locations from which the file can be read, the nearest first. Without any the copy
	// cannot be made.
	Sources []transfer.Source
	// PFNs lists the URLs to which the copy may be written, the preferred one first.
	PFNs []string
}

// Copies returns the copies that a mover has leased, with the sources and PFNs that it can use. Jobs that
// have ended since the lease are omitted, and so are those that must wait until deletions resume.
func Copies(v kv.View, jobs []*command.Job, abilities *command.Mover) ([]Copy, error) {
	mover, err := transfer.NewMover(abilities, "")
	if err != nil {
		return nil, err
	}
	finder, all := jobFinder{v: v}, make([]Copy, 0, len(jobs))
	for _, job := range jobs {
		r, element, err := finder.findRequest(job)
		if err != nil {
			return nil, err
		}
		if r == nil || r.Lease != job.Lease {
			continue
		}

		withheld, err := AwaitsResumption(v, element, r.File)
		if err != nil {
			return nil, err
		}
		if withheld { // no mover learns of its lease, which expires
			continue
		}

		c := Copy{Job: job, Request: r}
		if c.File, err = did.MustLoad(v, r.File); err != nil {
			return nil, err
		}
		if c.Sources, err = r.Sources(v, c.File, job, mover); err != nil {
			return nil, err
		}
		if i, found := c.File.Replica(r.RSE); found {
			if c.PFNs, err = r.Targets(v, element, job, &c.File.Replicas[i], mover); err != nil {
				return nil, err
			}
		}
		all = append(all, c)
	}
	return all, nil
}

// Deletion is a replica whose deletion a mover has leased, with the details that the mover needs to delete it.
type Deletion struct {
	Job  *command.Job
	File *did.DID
	// PFNs lists the URLs at which the replica can be deleted, the preferred one first.
	PFNs []string
	// Others lists the locations of the file's remaining replicas. The mover compares them with PFNs, because two RSEs
	// may point to the same storage by mistake.
	Others []transfer.Source
	// Unproven is set if the replica was UNAVAILABLE or BAD when its deletion was first leased. The file at its
	// path may then not be this replica's data, and may belong to another replica.
	Unproven bool
}

// maxOthers is the maximum number of a file's other replicas that are sent to the mover with a deletion.
const maxOthers = 32

// GuardedDeletion is a Deletion with the facts that a mover needs to verify that deleting the file is
// safe.
type GuardedDeletion struct {
	Deletion
	Element *rse.RSE
	Replica *did.Replica
	// SharedWith names a replica of another file that has the same stored path, or is "". That replica is also
	// listed in Deletion.Others, so that the mover does not delete the shared file.
	SharedWith string
	// NeverArrived is set if the replica has never been available, as far as the catalogue knows.
	NeverArrived bool
	// Survivor is another copy of the file that the catalogue protects from deletion during this lease, or nil.
	Survivor *Survivor
	// Path is the path of the file below the prefix of the RSE.
	Path string
	// Purge is set if the mover may delete the file permanently at once, instead of moving it to the trash.
	Purge bool
	// Remaining is set if Purge is, and the file is wanted. At an RSE that keeps last copies, it is always set, and
	// has no copies.
	Remaining *Remaining
}

// Survivor is a replica that stays while another one is deleted.
type Survivor struct {
	transfer.Source
	Replica *did.Replica
	// Proven is set if a mover has written or read this replica, and its verification has not been revoked since.
	Proven bool
}

// GuardedDeletions returns the replicas whose deletion a mover has leased, with the PFNs that it can use. Each comes with
// the copy that must remain, and any replica of another file that has the same stored path. Replicas removed since the
// lease are omitted.
func GuardedDeletions(v kv.View, jobs []*command.Job, abilities *command.Mover) ([]GuardedDeletion, error) {
	mover, err := transfer.NewMover(abilities, "")
	if err != nil {
		return nil, err
	}
	_, now, err := kv.Clock(v)
	if err != nil {
		return nil, err
	}
	var scopes did.ScopeIDs
	all, paths := make([]GuardedDeletion, 0, len(jobs)), make([]storedpath.Question, 0, len(jobs))
	for _, job := range jobs {
		ref, d, err := leasedDeletion(v, &scopes, job)
		if err != nil {
			return nil, err
		}
		if d.Replica == nil {
			continue
		}
		d.PFNs = mover.PFNs(d.Element, rse.OperationDelete, job, d.Replica)
		if d.Others, err = remainingReplicas(v, d.File, job, mover); err != nil {
			return nil, err
		}
		if err := d.findSurvivor(v); err != nil {
			return nil, err
		}
		if err := d.decidePurge(v, ref, now); err != nil {
			return nil, err
		}
		if d.Path = d.Replica.Path; d.Element.Deterministic {
			d.Path = d.Element.Path(job.Scope, job.Name)
		}
		if err := d.noteEntryAtPath(v, ref); err != nil {
			return nil, err
		}
		// Queue a search for other replicas that point to the same stored file. Include the PFNs of all protocols,
		// because another RSE on the same storage may have only one protocol in common with this RSE.
		all, paths = append(all, d), append(paths, storedpath.Question{PFNs: storedpath.PFNs(d.Element, d.Path), RSE: d.Element.ID, File: ref})
	}
	if err := storedpath.Find(v, paths); err != nil {
		return nil, err
	}
	for i := range all {
		all[i].addSharingReplicas(&paths[i], mover)
	}
	return all, nil
}

// leasedDeletion looks up the replica of a deletion job. d.Replica is nil if the replica is gone, or has been leased again.
func leasedDeletion(v kv.View, scopes *did.ScopeIDs, job *command.Job) (ref kv.Ref, d GuardedDeletion, err error) {
	d.Job = job
	if d.Element, err = rse.GetShared(v, job.Rse); command.CodeOf(err) == command.CodeRSENotFound {
		return ref, d, nil
	} else if err != nil {
		return ref, d, err
	}
	scope, found, err := scopes.Find(v, job.Scope)
	if err != nil || !found {
		return ref, d, err
	}
	ref = kv.Ref{Scope: scope, Name: job.Name}
	if d.File, found, err = did.Load(v, ref); err != nil || !found {
		return ref, d, err
	}
	if i, there := d.File.Replica(d.Element.ID); there && d.File.Replicas[i].Revision == job.Lease {
		d.Replica, d.Unproven = &d.File.Replicas[i], d.File.Replicas[i].Unproven
	}
	if !d.Unproven || d.Replica.Written != 0 {
		return ref, d, nil
	}
	bad, err := did.IsDeclaredBad(v, d.Element.ID, ref)
	if err == nil && d.File.Lost { // the loss has closed the declarations
		bad, err = kv.HasPrefix(v, did.BadReplicaPrefix(d.Element.ID, ref))
	}
	d.NeverArrived = !bad
	return ref, d, err
}

// noteEntryAtPath sets SharedWith if the replica lacks its data, and the stored file at its path belongs to a trash entry.
func (d *GuardedDeletion) noteEntryAtPath(v kv.View, ref kv.Ref) error {
	if !d.Unproven {
		return nil
	}
	claimed, err := hasEntryAtPath(v, d.Element.ID, ref, d.Path)
	if claimed {
		d.SharedWith, d.Others = "the trash", append(d.Others, transfer.Source{RSE: d.Element.Name, PFNs: d.PFNs})
	}
	return err
}

// MayBeLastCopy reports whether a mover must verify the file before deleting it: either the file was declared lost,
// or the replica was declared bad, possibly by mistake, and no other good copy is reserved to remain.
func (d *GuardedDeletion) MayBeLastCopy() bool {
	return d.File.Lost || d.File.HasChecksum() && d.Unproven && d.Survivor == nil && d.Replica.Claimant == 0 && d.Replica.Written != 0
}

func (d *GuardedDeletion) findSurvivor(v kv.View) error {
	if d.Replica.Survivor == 0 {
		return nil
	}
	element, err := rse.SharedByID(v, d.Replica.Survivor)
	if err != nil {
		return err
	}
	d.Survivor = &Survivor{RSE: element.Name, Replica: &did.Replica{}}
	i, there := d.File.Replica(element.ID)
	// The replica that was reserved to remain after this deletion has become unavailable since the lease, for
	// example because it was declared bad.
	if !there || d.File.Replicas[i].State != command.StateAvailable {
		return nil
	}
	d.Survivor.Replica, d.Survivor.Proven = &d.File.Replicas[i], d.File.Replicas[i].IsProven()
	if at := slices.IndexFunc(d.Others, func(other transfer.Source) bool { return other.RSE == element.Name }); at >= 0 {
		d.Survivor.PFNs = d.Others[at].PFNs
	}
	return nil
}

// decidePurge sets Purge if the file may be deleted permanently without passing through the trash. Below feature
// level 10 there is no trash, so Purge is always set. At feature level 10, a replica that is evicted for space goes
// to the trash if its file is still needed. The file's other replicas may be on disks that are no longer mounted,
// and the catalogue cannot detect that.
func (d *GuardedDeletion) decidePurge(v kv.View, ref kv.Ref, now int64) error {
	level, err := kv.FeatureLevel(v)
	if d.Purge = level < kv.Level10; err != nil || d.Purge {
		return err
	}
	d.Remaining, err = ForbidPurge(v, d.Element)
	if err != nil {
		return err
	}
	if d.Remaining != nil {
		return nil
	}
	if level < kv.Level11 && d.Element.TrashDays() != 0 && isWanted(d.File) || !isDueAtOnce(d.Element, d.Replica.Release.Cause) {
		return nil
	}
	if level >= kv.Level18 && d.File.Withdrawn && d.Element.TrashDays() != 0 { // its eviction has begun before the withdrawal
		return nil
	}
	effort := thoroughSearch
	if cause := d.Replica.Release.Cause; cause == command.DeletedForSpace || cause == command.DeletedFromCache {
		effort = quickSearch // a rename would have made the replica obsolete
	}
	file, err := findPresentFile(v, ref, d.File.Created, effort)
	if err != nil {
		return err
	}
	if file.former == nil && !isWanted(file.DID) {
		d.Purge = true
		return nil
	}
	copies, err := newPurgeGuard(v, now).findCopies(file.ref, file.DID, maxOthers)
	if err != nil || len(copies) == 0 {
		return err
	}
	d.Purge = true
	d.Remaining, err = describeRemaining(v, file, copies)
	return err
}

// addSharingReplicas records the other replicas that point to the same stored file as the replica to delete. It
// lists them in d.Others, whose PFNs a mover never deletes. If one belongs to another DID, it also names that one
// in d.SharedWith.
func (d *GuardedDeletion) addSharingReplicas(q *storedpath.Question, mover *transfer.Mover) {
	// Never delete a replica whose path lies inside a trash folder: treat its file as shared with the trash. Such a
	// path could be registered only below feature level 11.
	if trash.Holds(d.Path) {
		d.SharedWith, d.Others = "the trash", append(d.Others, transfer.Source{RSE: d.Element.Name, PFNs: d.PFNs})
	}
	for _, other := range q.Found {
		switch {
		case other.File != q.File:
			d.SharedWith = other.String() + " at " + other.RSE.Name
		// A replica of the same file that is being deleted too does not protect the stored file that both point to.
		case other.State == command.StateBeingDeleted:
			continue
		case strings.HasPrefix(other.PFN, "file:") && !mover.Reaches(other.RSE, other.PFN):
			// Skip the other replica: it has the same file:// path, but on a disk that this mover cannot reach, so it is
			// a different stored file.
			continue
		}
		d.Others = append(d.Others, transfer.Source{RSE: other.RSE.Name, PFNs: d.PFNs})
	}
}

// remainingReplicas returns the replicas of a file that are not being deleted, and that a mover can read.
func remainingReplicas(v kv.View, file *did.DID, job *command.Job, mover *transfer.Mover) (all []transfer.Source, err error) {
	for i := 0; i < len(file.Replicas) && len(all) < maxOthers; i++ {
		r := &file.Replicas[i]
		if r.State == command.StateBeingDeleted {
			continue
		}
		element, err := rse.SharedByID(v, r.RSE)
		if err != nil {
			return nil, err
		}
		if pfns := mover.PFNs(element, rse.OperationRead, job, r); len(pfns) > 0 {
			all = append(all, transfer.Source{RSE: element.Name, PFNs: pfns})
		}
	}
	return all, nil
}

package job

import (
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/metaindex"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/custody"
	"github.com/dapple-catalogue/dapple/catalogue/storage/transfer"
	"github.com/dapple-catalogue/dapple/catalogue/storage/trash"
	"github.com/dapple-catalogue/dapple/command"
)

// oneDay is the length of a day in microseconds.
const oneDay = 24 * 60 * 60 * 1_000_000

// AddTrash executes command.AddTrash: it records a trash entry for a file that a mover is about to move to the
// trash, and leases the entry to that mover. The mover must hold the lease on the job that deletes or overwrites
// the file, or the file's path must be quarantined. If the mover does not report the move before its lease ends,
// another mover checks where the file is. The result is a command.TrashJobs.
func AddTrash(tx changes.Tx, at kv.Stamp, c *command.AddTrash) ([]byte, error) {
	if err := rse.AuthorizeMover(tx, at.Issuer, "move files to the trash", c.Job.GetRse()); err != nil {
		return nil, err
	}
	element, err := rse.GetShared(tx, c.Job.GetRse())
	if err != nil {
		return nil, err
	}
	mover, err := transfer.NewMover(c.Mover, "")
	if err != nil {
		return nil, err
	}
	issuer, err := account.GetActive(tx, at.Issuer)
	if err != nil {
		return nil, err
	}
	if c.MoverTime <= 0 || c.Bytes > did.MaxFileBytes {
		return nil, command.Errorf(command.CodeInvalidValue, "a file for the trash needs the mover's time, and a size of at most %d bytes", did.MaxFileBytes)
	}
	e := &trash.Entry{
		ID: at.Revision, RSE: element.ID, Bytes: c.Bytes, Release: did.Release{Account: issuer.ID},
		Deleted: at.Time, MoverTime: c.MoverTime, Keep: trash.KeepAt(element),
		Task: trash.TaskConfirm, Lease: at.Revision, Until: newLease(at, c.Seconds).Until,
	}
	var snapshot *trash.Snapshot
	if c.Path != "" {
		err = describeQuarantined(tx, e, element, c.Path)
	} else {
		snapshot, err = describeReplica(tx, e, element, c)
	}
	if err != nil {
		return nil, err
	}
	level, err := kv.FeatureLevel(tx)
	if err != nil {
		return nil, err
	}
	if level >= kv.Level14 {
		if err := noteDeclaredBad(tx, e); err != nil {
			return nil, err
		}
	}
	kept, err := waitsForCopy(tx, level, element, e, snapshot)
	if err != nil {
		return nil, err
	}
	// If the RSE's trash is disabled, a deleted replica normally gets no trash entry. A quarantined file (a stored
	// file that is not a replica, named by c.Path) always gets one, because a client may register it as a replica at
	// any moment.
	if element.TrashDays() == 0 && c.Path == "" && !kept {
		return nil, nil
	}
	e.Keep = keepOf(e, level, snapshot, kept)
	folder := trashParent(e, element, mover)
	e.TrashPath = e.PathIn(folder)
	if level < kv.Level11 {
		e.TrashPath = e.NamelessPathIn(folder)
	}
	if snapshot != nil {
		if level >= kv.Level20 {
			e.NoteGUID(snapshot)
		}
		tx.Put(trash.SnapshotKey(e.ID), trash.AppendSnapshot(nil, snapshot))
	}
	if err := trash.Put(tx, e); err != nil {
		return nil, err
	}
	return proto.MarshalOptions{Deterministic: true}.Marshal(&command.TrashJobs{Ids: []uint64{e.ID}, Lease: e.Lease, Until: e.Until})
}

// keepOf returns for how long the file of a new entry stays in the trash. kept is the result of waitsForCopy.
func keepOf(e *trash.Entry, level uint64, snapshot *trash.Snapshot, kept bool) int64 {
	switch {
	case level >= kv.Level18 && snapshot != nil && snapshot.DID.Withdrawn:
		return trash.UntilReplaced
	case e.Deliberate: // even if its eviction had begun before the deletion
		return e.Keep
	// The file is due for immediate deletion, but is still needed and has no other good copy. Such a file is not
	// purged from the trash whatever its retention time, so the entry needs none.
	case kept:
		return 0
	}
	return e.Keep
}

// waitsForCopy reports whether the file of a new entry would be purged at once, if another copy of it were good.
func waitsForCopy(v kv.View, level uint64, element *rse.RSE, e *trash.Entry, snapshot *trash.Snapshot) (bool, error) {
	if level < kv.Level11 || !isDueAtOnce(element, e.Release.Cause) {
		return false, nil
	}
	keeps, err := element.KeepsLastCopies(v)
	if err != nil {
		return false, err
	}
	if keeps {
		return true, nil
	}
	// Where the trash is off, a mover asks for a deletion's entry only if it doubts the other copies. It may have seen
	// more than the catalogue knows.
	if level >= kv.Level12 && element.TrashDays() == 0 && e.IsReplica() {
		if _, mayBeRenamed := did.FindMetadata(snapshot.Meta, metaindex.GUID); mayBeRenamed && level >= kv.Level14 {
			return true, nil
		}
		file, err := loadNeededFile(v, e)
		return file != nil, err
	}
	return newPurgeGuard(v, e.Deleted).keepsEntry(e)
}

func describeQuarantined(v kv.View, e *trash.Entry, element *rse.RSE, path string) error {
	_, found, err := v.Get(did.QuarantineKey(element.ID, path))
	if err == nil && !found {
		err = command.Errorf(command.CodeReplicaNotFound, "'%.256s' is not in quarantine at %s", path, element.Name)
	}
	e.Path, e.Release.Cause = path, command.DeletedAsDark
	return err
}

// describeReplica fills in the trash entry e for the replica that a mover's job deletes or repairs. It refuses a
// mover that does not hold the job's lease. For a deletion, it returns a snapshot of the file's records, which are
// needed to restore the file from the trash.
func describeReplica(v kv.View, e *trash.Entry, element *rse.RSE, c *command.AddTrash) (*trash.Snapshot, error) {
	ref, d, err := did.Find(v, c.Job.Scope, c.Job.Name)
	if err != nil {
		return nil, err
	}
	i, leased := d.Replica(element.ID)
	if leased && c.Repair {
		request, found, err := transfer.Load(v, ref, element.ID)
		if err != nil {
			return nil, err
		}
		leased = found && request.Lease != 0 && request.Lease == c.Job.Lease
	} else if leased {
		leased = d.Replicas[i].HasReaper(e.Deleted) && d.Replicas[i].Revision == c.Job.Lease
	}
	if !leased {
		return nil, command.Errorf(command.CodeStateForbidden, "the mover does not have the lease of %s:%s at %s", c.Job.Scope, c.Job.Name, element.Name)
	}
	r := &d.Replicas[i]
	e.File, e.Owner, e.Path = ref, d.Account, r.Path
	if element.Deterministic {
		e.Path = element.Path(c.Job.Scope, c.Job.Name)
	}
	if c.Repair {
		e.Release.Cause = command.DeletedByRepair
		return nil, nil
	}
	e.Deliberate = d.Deleted && !d.Withdrawn
	if !r.Unproven {
		e.Adler32, e.MD5, e.SHA256 = d.Adler32, d.MD5, d.SHA256
	}
	switch mover := e.Release.Account; r.Release.Cause {
	case 0:
		// Deletions that began below feature level 10 have no recorded cause, so assume that the replica's tombstone
		// (its scheduled deletion time) had come.
		e.Release = did.Release{Cause: command.DeletedByTombstone}
	case command.DeletedForSpace, command.DeletedFromCache, command.DeletedAsBad:
		e.Release = did.Release{Cause: r.Release.Cause, Account: mover, Rule: r.Release.Rule}
	default:
		e.Release = r.Release
	}

	// A restore undoes the act that has given an original up. Only the snapshot gets the mark, because d is not stored.
	if !d.Withdrawn {
		if err := custody.MarkIfOriginal(v, d, r); err != nil {
			return nil, err
		}
	}
	return trash.TakeSnapshot(v, ref, d, i)
}

// trashParent returns the parent of the trash folder to which a mover moves a deleted file. Normally that is the
// RSE's root folder (its prefix), returned as "". If the mover can access only a subfolder, it is that subfolder.
func trashParent(e *trash.Entry, element *rse.RSE, mover *transfer.Mover) string {
	rest, folder := strings.TrimLeft(e.Path, "/"), ""
	for i := range element.Protocols {
		p := &element.Protocols[i]
		if !mover.Reaches(element, p.PFN(e.Path)) {
			continue
		}
		for depth := 0; depth < maxTrashDepth && !mover.Reaches(element, p.PFN(folder)); depth++ {
			folder = rest[:len(folder)+strings.IndexByte(rest[len(folder):], '/')+1]
		}
	}
	return folder
}

// maxTrashDepth is the maximum number of folder levels below an RSE's prefix at which a trash folder is placed. A
// mover that cannot access the prefix itself uses a trash in the first folder of the file's path that it can
// access.
const maxTrashDepth = 32

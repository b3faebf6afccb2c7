package job

import (
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/trash"
	"github.com/dapple-catalogue/dapple/command"
)

// MaxTrashIDs is the maximum number of trash entries that one command may name.
const MaxTrashIDs = 1000

// namedEntry is a trash entry that a command names. The issuer owns its file, or may delete replicas at its RSE.
type namedEntry struct {
	*trash.Entry
	element *rse.RSE
	managed bool
	// snapshot holds the saved records of the file if the entry is a replica that is to be restored.
	snapshot *trash.Snapshot
	// partial is set if snapshot lacks the metadata and the datasets.
	partial bool
	// paid is set if the restored replica already counts against the quota of a rule.
	paid bool
}

// namedEntries loads the trash entries with the given ids. It refuses entries that the issuer neither owns
// nor manages. what names the action in the error.
func namedEntries(v kv.View, at kv.Stamp, ids []uint64, what string) ([]namedEntry, error) {
	if len(ids) > MaxTrashIDs {
		return nil, command.Errorf(command.CodeTooManyItems, "%d entries of the trash are named, and at most %d can be at once", len(ids), MaxTrashIDs)
	}
	issuer, err := account.GetActive(v, at.Issuer)
	if err != nil {
		return nil, err
	}
	all, seen := make([]namedEntry, len(ids)), map[uint64]bool{}
	for i, id := range ids {
		n := &all[i]
		if seen[id] {
			return nil, command.Errorf(command.CodeInvalidValue, "entry %d of the trash is named twice", id)
		}
		seen[id] = true
		if n.Entry, err = trash.Load(v, id); err != nil {
			return nil, err
		}
		if n.Entry == nil {
			return nil, command.Errorf(command.CodeReplicaNotFound, "the trash has no entry %d: it may have been restored or purged", id)
		}
		if n.element, err = rse.SharedByID(v, n.RSE); err != nil {
			return nil, err
		}
		if n.managed, err = trash.Manages(v, at.Issuer, n.element); err != nil {
			return nil, err
		}
		owned, err := n.IsOwnedBy(v, issuer)
		if err != nil {
			return nil, err
		}
		if !owned && !n.managed {
			return nil, trash.Refuse(v, at.Issuer, n.element, "%s entry %d of the trash", what, id)
		}
	}
	return all, nil
}

// RestoreTrash executes command.RestoreTrash: it marks trash entries for movers to restore, all or none. The issuer
// must own each file, or be allowed to delete replicas at its RSE.
func RestoreTrash(tx changes.Tx, at kv.Stamp, c *command.RestoreTrash) ([]byte, error) {
	entries, err := namedEntries(tx, at, c.Ids, "restore")
	if err != nil {
		return nil, err
	}
	type rsePath struct {
		rse  uint32
		path string
	}
	schema, err := names.SchemaOf(tx)
	if err != nil {
		return nil, err
	}
	taken := map[rsePath]uint64{}
	for i, e := range entries {
		if e.IsPurging() && e.Lease != 0 {
			return nil, command.Errorf(command.CodeStateForbidden, "a mover is purging entry %d of the trash", e.ID)
		}
		p := rsePath{rse: e.RSE}
		if p.path, err = did.CommonPath(tx, schema, e.File, e.Path); err != nil {
			return nil, err
		}
		if other, found := taken[p]; found {
			return nil, command.Errorf(command.CodeReplicaExists, "entries %d and %d of the trash have the same path at %s: restore one of them", other, e.ID, e.element.Name)
		}
		taken[p] = e.ID
		plan, err := planRestore(tx, at.Time, e.Entry)
		if err != nil {
			return nil, err
		}
		e.Permanent = e.managed || !plan.wasGivenUp()
		entries[i].paid = plan.isPaidByRule()
		if err := entries[i].keepSnapshot(tx, plan.snapshot); err != nil {
			return nil, err
		}
	}
	if err := admitRestores(tx, at, entries); err != nil {
		return nil, err
	}

	// Since feature level 19, Until dates the request, so that copies can stop waiting for a restore that no mover takes.
	level19, err := kv.Reached(tx, kv.Level19)
	if err != nil {
		return nil, err
	}
	var due int64
	if level19 {
		due = at.Time
	}
	for _, e := range entries {
		if err := assignTask(tx, e.Entry, trash.TaskRestore, due); err != nil {
			return nil, err
		}
	}

	// The other copies of these files must not expire while the restores wait for a mover.
	for _, e := range entries {
		if err := trash.UnmarkRestored(tx, e.Entry); err != nil {
			return nil, err
		}
	}
	return nil, nil
}

// wasGivenUp reports whether an ordinary account could have caused the file's deletion, by deleting a rule or by
// registering the replica with a tombstone. If the owner restores such a file, the replica gets a limited lifetime.
// Otherwise the owner could exceed its quota by deleting and restoring files.
func (p *restore) wasGivenUp() bool {
	if p.Release.Cause == command.DeletedByTombstone {
		return p.Release.Account == 0 && p.snapshot.DID.Replicas[0].Registrant != 0
	}
	return p.Release.Cause != command.DeletedAsBad
}

// EmptyTrash executes command.EmptyTrash: it lets movers purge entries at once, all or none. Only accounts that may
// delete replicas at the RSE may ask for that. Since feature level 11, it cancels a restore that no mover has begun.
func EmptyTrash(tx changes.Tx, at kv.Stamp, c *command.EmptyTrash) ([]byte, error) {
	entries, err := namedEntries(tx, at, c.Ids, "empty")
	if err != nil {
		return nil, err
	}
	level11, err := kv.Reached(tx, kv.Level11)
	if err != nil {
		return nil, err
	}
	for _, e := range entries {
		if !e.managed {
			return nil, trash.Refuse(tx, at.Issuer, e.element, "empty the trash of %s", e.element.Name)
		}
		// Since feature level 11, a restore can be cancelled, but only until a mover leases it: the mover may
		// already have moved the file out of the trash.
		if e.Task == trash.TaskRestore && (!level11 || e.Lease != 0) {
			return nil, command.Errorf(command.CodeStateForbidden, "entry %d of the trash is being restored", e.ID)
		}
		if level11 && !e.element.AvailableDelete {
			return nil, command.Errorf(command.CodeStateForbidden, "no mover would purge entry %d of the trash, because deletions are "+
				"disabled at %s: allow them (availability_delete), and try again", e.ID, e.element.Name)
		}
	}
	for _, e := range entries {
		if err := assignTask(tx, e.Entry, trash.TaskPurge, 0); err != nil {
			return nil, err
		}
	}
	return nil, nil
}

// assignTask sets the task, such as restore or purge, that a mover must do for a trash entry. If a mover holds
// a lease for a different task, that mover's report will be ignored, and no other mover gets the entry until
// the lease expires. due is the log time from which a mover may lease the task, or 0.
func assignTask(tx kv.Writer, e *trash.Entry, task trash.Task, due int64) error {
	if e.Lease == 0 && (e.Task == trash.TaskNone || e.Error != "") {
		e.Until = 0
	}
	if due != 0 {
		e.Until = max(e.Until, due)
	}
	// Expiring and purging a trash entry both delete its file. So keep the lease when the task changes from the
	// first to the second: a mover that is already deleting the file may continue.
	if e.Task == trash.TaskExpire && task == trash.TaskPurge {
		e.Task = task
	}
	if e.Task != task {
		e.Task, e.Lease, e.Error = task, 0, ""
	}
	e.Pause = 0
	return trash.Put(tx, e)
}

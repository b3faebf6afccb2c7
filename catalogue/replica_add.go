package catalogue

import (
	"cmp"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

// This file follows the registration of a new file from the command to the store. A registration first plans all its
// files, and writes only if nothing has refused it. The other cases branch off into their own files:
//
//   - replica_add_known.go: a file that the catalogue has already
//   - file_replace.go: new content for such a file
//   - replica_add_trust.go: an issuer that the catalogue does not fully trust
//   - outdated_copy.go: a path at which the trash has an outdated copy

// Registrar executes the commands that register replicas. Without Rules, it refuses to replace the content of a file.
type Registrar struct{ Rules Rules }

// Add executes command.AddReplicas: it registers replicas of files at an RSE, all or none. Unknown
// files become DIDs of the issuer. An existing replica stays as it is, and checkAgrees compares it with the item.
func (r Registrar) Add(tx changes.Tx, at kv.Stamp, c *command.AddReplicas) ([]byte, error) {
	plan, err := r.planReplicas(tx, at, c.Rse, c.Files, c.IgnoreAvailability, nil)
	if err != nil {
		return nil, err
	}
	if err := plan.authorizeNewFiles(tx, at); err != nil {
		return nil, err
	}

	response, err := ignoredBy(plan, c.Files).encode(tx)
	if err != nil {
		return nil, err
	}
	return response, r.write(tx, at, plan, c.Files)
}

// planReplicas checks the issuer's permission, the files and the issuer's quota. It writes nothing.
func (r Registrar) planReplicas(v kv.View, at kv.Stamp, rseName string, files []*command.NewFile, ignoreAvailability bool, report *refusals) (*replicaPlan, error) {
	element, needsRoom, err := rseToAddAt(v, at, rseName, files, ignoreAvailability)
	if err != nil {
		return nil, err
	}

	c := planCheck{v: v, at: at, report: report, rules: r.Rules, needsRoom: needsRoom}
	plan, err := c.planFiles(element, files)
	if err != nil {
		return nil, err
	}
	return plan, plan.applyLimits(at, needsRoom)
}

// planFiles plans the files in the order of their keys in the store.
func (c *planCheck) planFiles(element *rse.RSE, files []*command.NewFile) (*replicaPlan, error) {
	if err := c.begin(element, files); err != nil {
		return nil, err
	}
	named, err := c.sortFiles(files)
	if err != nil {
		return nil, err
	}
	if err := c.foreseeReplacements(named); err != nil {
		return nil, err
	}

	for i, n := range named {
		if err := c.report.recordRefusal(n.item, c.planFile(named, i)); err != nil {
			return nil, err
		}
	}
	return c.finish()
}

// planFile adds the file named[i] to the plan, or returns its refusal.
func (c *planCheck) planFile(named []namedFile, i int) error {
	n := named[i]
	if err := checkItem(named, i); err != nil {
		return err
	}
	given, err := c.reserveGivenPath(n)
	if err != nil {
		return err
	}

	p := plannedFile{ref: n.ref, scope: n.file.Scope, item: n.item, d: &c.plan.memory.records[i]}
	isKnown, err := c.loadRecord(&p)
	if err != nil {
		return err
	}
	if err := c.checkSetMeta(&p, n.file); err != nil {
		return err
	}
	if err := c.checkNamedReplica(&p, n.file); err != nil {
		return err
	}
	if isKnown {
		return c.skipBad(n.file, c.planKnownFile(&p, n.file, given))
	}
	return c.planNewFile(&p, n.file, given)
}

// planNewFile makes the record of a file that the catalogue does not have, with its first replica.
func (c *planCheck) planNewFile(p *plannedFile, f *command.NewFile, given givenPath) error {
	meta, err := c.validateNewFile(p, f)
	if err != nil {
		return err
	}

	// The issuer will own the file, so the catalogue believes it about the replica.
	p.isNew, p.vouches, p.meta = true, true, meta
	*p.d = did.DID{
		Type: command.TypeFile, Account: c.plan.account, Created: c.at.Time, Updated: c.at.Time,
		Bytes: f.Bytes, Adler32: f.Adler32, MD5: f.Md5, SHA256: f.Sha256, Replicas: c.plan.memory.roomForReplica(p.item),
	}

	if err := c.checkPathIsFree(p, f, given); err != nil {
		return err
	}
	if err := c.planOverwrittenTrash(p, f, given.path); err != nil {
		return err
	}
	if err := c.planReplica(p, f, given.path); err != nil {
		return err
	}

	c.plan.files = append(c.plan.files, *p)
	return nil
}

// planReplica adds the replica at the plan's RSE to the record of a file.
func (c *planCheck) planReplica(p *plannedFile, f *command.NewFile, path string) error {
	if err := c.checkUntrustedIssuer(p, f, path); err != nil {
		return err
	}
	if err := c.checkLifetime(f); err != nil {
		return err
	}
	created, err := c.createdOf(p, f)
	if err != nil {
		return err
	}

	r := did.Replica{
		RSE: c.plan.rse.ID, State: cmp.Or(command.ReplicaState(f.State), command.StateAvailable), Path: path,
		Revision: c.at.Revision, Created: created, Updated: created, Tombstone: c.tombstoneOf(p, f),
	}
	if err := c.noteArrival(p, &r); err != nil {
		return err
	}
	c.noteUntrustedIssuer(p, &r)

	c.plan.setReplica(p, r)
	return nil
}

// write stores a plan with all that follows from it. The plan must not be used afterwards.
func (r Registrar) write(tx changes.Tx, at kv.Stamp, plan *replicaPlan, files []*command.NewFile) error {
	defer plan.memory.release()

	if err := plan.write(tx, at); err != nil {
		return err
	}
	if err := r.finishReplacements(tx, at, plan); err != nil {
		return err
	}
	return plan.writeSetMeta(tx, at, files)
}

// write stores the planned files, and updates the indexes and the RSE's counters. An error is a failure of the store.
func (p *replicaPlan) write(tx changes.Tx, at kv.Stamp) error {
	if err := p.countOutdatedTrash(tx); err != nil {
		return err
	}

	w := planWriter{tx: tx, at: at, plan: p, key: make([]byte, 0, 96), value: make([]byte, 0, 96)}
	for i := range p.files {
		var err error
		if file := &p.files[i]; file.isNew {
			err = w.writeNewFile(file)
		} else {
			err = w.writeKnownFile(file)
		}
		if err != nil {
			return err
		}
	}

	if err := w.index.Write(tx); err != nil {
		return err
	}
	return rse.AdjustCounters(tx, at, &w.counters)
}

// writeNewFile notes a new file in the change feed, and stores its metadata and its record.
func (w *planWriter) writeNewFile(p *plannedFile) error {
	if err := dropTrashEntries(w.tx, p.overwritten); err != nil {
		return err
	}

	w.tx.Note(w.at, did.Added(p.ref, p.d))
	if err := did.PutMetadataBatched(w.tx, w.at, p.ref, p.d, p.meta, &w.index); err != nil {
		return err
	}
	return w.writeReplica(p, &did.Replica{})
}

// writeReplica notes the planned replica in the change feed, stores the file's record, which contains it, and indexes
// and counts it. was is the replica whose place it takes, or the zero value.
func (w *planWriter) writeReplica(p *plannedFile, was *did.Replica) error {
	r := w.plan.replicaOf(p)
	w.trackUntrusted(p, was, r)

	r.Revision = w.tx.Note(w.at, w.eventOf(p, r))
	p.d.Revision = r.Revision
	w.putRecord(p)

	if r.Path != "" {
		if err := did.PutPath(w.tx, r.RSE, r.Path, p.ref); err != nil {
			return err
		}
	}
	if err := did.IndexObsolete(w.tx, p.ref, was, r); err != nil {
		return err
	}
	if r.IsUpload() || w.plan.needsRoom {
		w.plan.putUpload(w.tx, w.at, p.ref)
	}

	w.counters.AddReplica(r.RSE, p.ref, r.State, p.d.Bytes)
	return nil
}

// AddReplicas is Registrar.Add without Rules, for a command that registers files among other things and replaces none.
func AddReplicas(tx changes.Tx, at kv.Stamp, c *command.AddReplicas) ([]byte, error) {
	return Registrar{}.Add(tx, at, c)
}

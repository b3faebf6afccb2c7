package catalogue

import (
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/catalogue/storage/custody"
	"github.com/dapple-catalogue/dapple/catalogue/storage/trash"
	"github.com/dapple-catalogue/dapple/command"
)

// didChanges collects the changes that a command makes to DIDs. Checks read the store through it and so see
// the earlier changes of the same command. write then checks the permissions and stores everything.
type didChanges struct {
	v      kv.View
	at     kv.Stamp
	issuer uint32 // number of the issuing account
	schema *names.Schema

	dids  map[kv.Ref]*changedDID
	order []*changedDID // in the order in which the DIDs were first read
	edges map[edge]bool // pending attachments to collections: true to attach, false to detach
	// written lists the pending attachments to collections and detachments from them, in the order of the request.
	written []edge
	packed  map[edge]bool
	archive []edge    // the pending additions of files to archive files, in the order of the request
	parents parentMap // the collections that the command attaches each DID to; built on first use
	holders parentMap // the archive files that the command adds each file to; built on first use
	names   kv.ScopeNames
	scopes  map[string]uint32
	rses    map[string]bool // RSEs that are known to exist
	work    did.WorkLimit
	// foreign counts the parent datasets that belong to other accounts, and that the command has read without
	// counting them against its limit on work (see maxForeignParents).
	foreign int
	// decodedKeys counts the metadata keys that the command has read.
	decodedKeys int

	// allowed caches the kinds of change, by scope, for which the issuing account has passed the permission check.
	allowed map[scopeEffect]bool
	// creatorsAttach lets an issuer that may create DIDs in a scope also attach to its collections.
	creatorsAttach bool
}

type changedDID struct {
	ref     kv.Ref
	did     *did.DID
	changed bool
	isNew   bool
	// foreign is set for a parent dataset of another account that the command has read without counting it against
	// its limit on work.
	foreign bool
	allowed didEffect           // the kinds of change to this DID (create, attach and so on) that are already authorized
	empty   bool                // set if the DID is a collection that has no children in the store
	stored  []did.MetadataEntry // the DID's metadata before the command; read from the store when first needed
	packed  []byte              // the same metadata as a record, beyond maxDecodedKeys; stored then has only the key events
	read    bool                // set once the DID's existing metadata has been loaded from the store
	meta    did.MetadataEdits   // the command's changes to the DID's metadata
	planned []did.MetadataEntry // the initial metadata, if the command registers the DID as a new file
	events  did.WideInt         // change to the total number of physics events in a dataset's files

	corrected   did.Checksums // replacements for the file's checksums
	dropsSHA256 bool          // set if the file loses its SHA-256, even if no other checksum is corrected
	// rejoins is set if the command begins or ends a replacement of the file's content (DID.Withdrawn). The sizes
	// of the file's datasets must then be updated.
	rejoins bool
	// isDeliberate is set if the issuer states that the new lifetime is a deliberate deletion.
	isDeliberate bool
}

// edge leads from a collection to a child, or from an archive to a constituent.
type edge struct{ parent, child kv.Ref }

// parentMap maps a DID to the collections or archives that the command adds it to. It is built on first use
// and then kept up to date: rebuilding it for each attachment would take quadratic time.
type parentMap map[kv.Ref][]kv.Ref

func newParentMap(edges []edge, there map[edge]bool) parentMap {
	up := make(parentMap, len(edges))
	for _, e := range edges {
		if there[e] {
			up.add(e)
		}
	}
	return up
}

func (u parentMap) add(e edge) {
	if u != nil {
		u[e.child] = append(u[e.child], e.parent)
	}
}

func newDIDChanges(v kv.View, at kv.Stamp) (*didChanges, error) {
	issuer, err := account.GetActive(v, at.Issuer)
	if err != nil {
		return nil, err
	}
	schema, err := names.SchemaOf(v)
	if err != nil {
		return nil, err
	}
	work, err := did.NewWorkLimit(v)
	if err != nil {
		return nil, err
	}
	return &didChanges{
		v: v, at: at, issuer: issuer.ID, schema: schema, work: work, rses: map[string]bool{},
		dids: map[kv.Ref]*changedDID{}, edges: map[edge]bool{}, packed: map[edge]bool{},
		names: kv.ScopeNames{}, scopes: map[string]uint32{},
	}, nil
}

// findScopeID returns the number of a scope, or 0 if it does not exist.
func (c *didChanges) findScopeID(name string) (uint32, error) {
	if id, known := c.scopes[name]; known {
		return id, nil
	}
	id, _, err := account.FindScopeID(c.v, name)
	if err == nil {
		c.scopes[name] = id
	}
	return id, err
}

// findDID returns a DID, including new ones of this command, or nil if there is none.
func (c *didChanges) findDID(scope, name string) (*changedDID, error) {
	id, err := c.findScopeID(scope)
	if err != nil || id == 0 {
		return nil, err
	}
	d, err := c.loadDID(kv.Ref{Scope: id, Name: name})
	if err != nil || d == nil || d.did.Hidden {
		return nil, err
	}
	return d, nil
}

// loadDID returns the DID with a reference, including the command's changes so far, or nil if there is none.
// Unlike findDID, it also returns hidden DIDs: collections that are being removed or restored.
func (c *didChanges) loadDID(ref kv.Ref) (*changedDID, error) {
	if d, known := c.dids[ref]; known {
		return d, nil
	}
	d, found, err := did.Load(c.v, ref)
	if err != nil || !found {
		return nil, err
	}
	return c.cacheDID(&changedDID{ref: ref, did: d, empty: d.Length == 0}), nil
}

// mustLoadDID returns a DID that must exist because another record refers to it. A missing DID is an error.
func (c *didChanges) mustLoadDID(ref kv.Ref) (*changedDID, error) {
	d, err := c.loadDID(ref)
	if err == nil && d == nil {
		_, err = did.MustLoad(c.v, ref)
	}
	return d, err
}

func (c *didChanges) cacheDID(d *changedDID) *changedDID {
	c.dids[d.ref] = d
	c.order = append(c.order, d)
	return d
}

// requireDID is like findDID, but refuses a missing DID.
func (c *didChanges) requireDID(scope, name string) (*changedDID, error) {
	d, err := c.findDID(scope, name)
	if err == nil && d == nil {
		err = did.Missing(c.v, scope, name)
	}
	return d, err
}

func (c *didChanges) addDID(ref kv.Ref, d *did.DID) *changedDID {
	d.Created, d.Updated, d.Revision = c.at.Time, c.at.Time, c.at.Revision
	return c.cacheDID(&changedDID{ref: ref, did: d, changed: true, isNew: true, empty: true})
}

func (c *didChanges) markChanged(d *changedDID) {
	d.changed = true
	d.did.Updated, d.did.Revision = c.at.Time, c.at.Revision
}

func (c *didChanges) isAttached(parent *changedDID, child kv.Ref) (bool, error) {
	e := edge{parent.ref, child}
	if attached, known := c.edges[e]; known || parent.empty {
		return attached, nil
	}
	_, found, err := c.v.Get(did.AttachmentKey(e.parent, e.child))
	return found, err
}

func (c *didChanges) attachChild(parent, child *changedDID) error {
	events, err := c.eventsOf(child)
	if err != nil {
		return err
	}
	parent.events.Add(events)
	e := edge{parent.ref, child.ref}
	if _, known := c.edges[e]; !known {
		c.written = append(c.written, e)
	}
	c.edges[e] = true
	c.parents.add(e)
	parent.did.CountChild(child.did)
	parent.did.Archive = parent.did.Archive || child.did.Archive
	c.markChanged(parent)
	return nil
}

// removeChild detaches a child from a collection. As in Rucio, it also subtracts the child from the length and
// size that were stored when the collection was last closed.
func (c *didChanges) removeChild(parent, child *changedDID) error {
	events, err := c.eventsOf(child)
	if err != nil {
		return err
	}
	parent.events.Subtract(events)
	e := edge{parent.ref, child.ref}
	c.written = append(c.written, e)
	c.edges[e] = false
	c.parents = nil
	p := parent.did
	p.UncountChild(child.did)
	if p.ClosedLength != did.UnknownTotal {
		p.ClosedLength -= min(1, p.ClosedLength)
		p.ClosedSize -= min(child.did.Bytes, p.ClosedSize)
	}
	c.markChanged(parent)
	return nil
}

// eventsOf returns a file's "events" metadata (its number of physics events), including the command's changes so
// far. It returns 0 for a collection.
func (c *didChanges) eventsOf(d *changedDID) (int64, error) {
	if d.did.Type != command.TypeFile {
		return 0, nil
	}
	if text, set := d.meta.Get(did.MetaEvents); set {
		return did.EventsIn([]did.MetadataEntry{{Key: did.MetaEvents, Value: text}})
	}
	if _, set := did.FindMetadata(d.planned, did.MetaEvents); set {
		return did.EventsIn(d.planned)
	}
	return c.storedEvents(d)
}

// maxForeignParents is the number of other accounts' datasets that a command may read without counting them against
// its limit on records read. The allowance exists from feature level 10 on. It equals the default limit on one
// account's collections above a DID (share.CollectionsAbove), so an account cannot block changes to another
// account's file by attaching the file to many datasets.
const maxForeignParents = 10_000

// parentsOf returns the datasets that a file was attached to before the command. Each counts against the limit on
// the records that one command may read, except for up to maxForeignParents datasets of other accounts.
func (c *didChanges) parentsOf(d *changedDID) (parents []kv.Ref, err error) {
	level10, err := kv.Reached(c.v, kv.Level10)
	if err != nil {
		return nil, err
	}
	spare := 0
	if level10 {
		spare = maxForeignParents - c.foreign
	}
	// A command may read only a limited number of records, but up to spare datasets of other accounts are exempt.
	// The scan below counts every dataset, because their owners are not known yet, so raise the limit by spare
	// first.
	c.work.Left += spare
	what := "the datasets of '" + d.ref.Name + "'"
	err = did.ScanParentRefs(c.v, d.ref, d.did, func(parent kv.Ref) (bool, error) {
		parents = append(parents, parent)
		return true, c.work.SpendOn(1, what)
	})
	kv.CountObjects(c.v, len(parents))
	if err != nil || spare == 0 {
		return parents, err
	}
	for _, ref := range parents {
		parent, err := c.mustLoadDID(ref)
		if err != nil {
			return nil, err
		}
		if spare > 0 && parent.did.Account != c.issuer {
			spare--
			c.foreign++
			parent.foreign = true
		}
	}
	return parents, c.work.SpendOn(spare, what)
}

func (c *didChanges) inArchive(e edge) (bool, error) {
	if c.packed[e] {
		return true, nil
	}
	_, found, err := c.v.Get(did.ConstituentKey(e.parent, e.child))
	return found, err
}

func (c *didChanges) findAncestors(ref kv.Ref) (map[kv.Ref]bool, error) {
	return did.Above(ref, c.newParents(), c.storedParents)
}

func (c *didChanges) newParents() parentMap {
	if c.parents == nil {
		c.parents = newParentMap(c.written, c.edges)
	}
	return c.parents
}

func (c *didChanges) addToArchive(e edge) {
	c.packed[e] = true
	c.archive = append(c.archive, e)
	c.holders.add(e)
}

// archivesAbove returns every archive that contains a file, directly or through nested archives. It includes
// the command's changes so far.
func (c *didChanges) archivesAbove(ref kv.Ref) (map[kv.Ref]bool, error) {
	if c.holders == nil {
		c.holders = newParentMap(c.archive, c.packed)
	}
	return did.Above(ref, c.holders, func(file kv.Ref, visit func(kv.Ref) (bool, error)) error {
		return did.ScanArchiveRefs(c.v, file, visit)
	})
}

// write stores the changes, unless the issuer lacks the permission for one of them. Then it writes nothing.
func (c *didChanges) write(tx changes.Tx) error {
	if err := c.authorizeChanges(); err != nil {
		return err
	}
	return c.writeAuthorized(tx)
}

// writeAuthorized stores the changes without checking permissions. It writes the DIDs' events and metadata
// first, then the attachments, and last the DID records, whose counts and revisions depend on the attachments.
func (c *didChanges) writeAuthorized(tx changes.Tx) error {
	for _, d := range c.order {
		if d.isNew {
			d.did.Revision = tx.Note(c.at, did.Added(d.ref, d.did))
			if err := did.IndexNew(tx, d.ref, d.did.Type); err != nil {
				return err
			}
		}
		if !d.events.IsZero() {
			if err := did.AddEvents(tx, c.at, d.ref, d.did, d.events.Low()); err != nil {
				return err
			}
			d.changed = true
		}
		if d.corrected != (did.Checksums{}) || d.dropsSHA256 {
			if err := custody.CorrectChecksums(tx, c.at, d.ref, d.did, d.corrected); err != nil {
				return err
			}
			d.changed = true
		}
		if err := c.writeMetadata(tx, d); err != nil {
			return err
		}
		if d.isDeliberate {
			d.did.DeletedBy, d.did.DeletedAt = c.issuer, c.at.Time
		}
	}
	if err := c.writeEdges(tx); err != nil {
		return err
	}
	for _, d := range c.order {
		if d.changed {
			d.putRecord(tx)
		}
	}
	// If the command begins or ends replacing a file's content, update the sizes of the file's datasets. This comes
	// last, because it modifies the datasets' records, which must already be stored.
	for _, d := range c.order {
		if d.rejoins {
			if err := followAvailability(tx, c.at, d.ref, d.did); err != nil {
				return err
			}
		}
	}
	return nil
}

// putRecord stores the DID's record. If the DID is a dataset of an account other than the command's issuer, the
// record does not count against the limit on the bytes that one command may write.
func (d *changedDID) putRecord(tx changes.Tx) {
	if d.foreign {
		if counting, ok := tx.(interface{ ExemptBytes() (end func()) }); ok {
			defer counting.ExemptBytes()()
		}
	}
	did.Put(tx, d.ref, d.did)
}

// writeMetadata stores the metadata changes of a DID. Call it after updating DID.MetaEvents, a dataset's sum of its
// files' "events" metadata (numbers of physics events).
func (c *didChanges) writeMetadata(tx changes.Tx, d *changedDID) error {
	meta := d.meta.Entries()
	if len(meta) == 0 {
		return nil
	}
	d.changed = true
	if d.read && d.events.IsZero() {
		stored, err := c.storedMetadata(d)
		if err != nil {
			return err
		}
		d.stored, d.packed = nil, nil // tx now gets a copy
		return did.PutMetadataOver(tx, c.at, d.ref, d.did, stored, meta)
	}
	return did.PutMetadata(tx, c.at, d.ref, d.did, meta)
}

func (c *didChanges) writeEdges(tx changes.Tx) error {
	for _, e := range c.written {
		child, put, changed := c.dids[e.child], did.DeleteAttachment, false
		if c.edges[e] {
			put = did.PutAttachment
			changed = did.PutParent(tx, e.child, child.did, e.parent)
			if err := trash.Unmark(tx, e.child, child.did); err != nil {
				return err
			}
		} else {
			changed = did.DeleteParent(tx, e.child, child.did, e.parent)
		}
		child.changed = child.changed || changed
		c.dids[e.parent].did.Revision = put(tx, c.at, e.parent, e.child, child.did.Type)
	}
	for _, e := range c.archive {
		for _, ref := range [...]kv.Ref{e.parent, e.child} {
			if err := trash.Unmark(tx, ref, c.dids[ref].did); err != nil {
				return err
			}
		}
		tx.Put(did.ConstituentKey(e.parent, e.child), did.AppendConstituent(nil, did.Constituent{Created: c.at.Time}))
		tx.Put(did.ArchiveKey(e.child, e.parent), nil)
		revision := tx.Note(c.at, changes.EdgeChange(changes.ConstituentAdded, e.parent, e.child, command.TypeFile))
		c.dids[e.parent].did.Revision, c.dids[e.child].did.Revision = revision, revision
	}
	return nil
}

func (c *didChanges) requireScopeID(name string) (uint32, error) {
	id, err := c.findScopeID(name)
	if err == nil && id == 0 {
		err = command.Errorf(command.CodeScopeNotFound, "Scope '%s' not found!", name)
	}
	return id, err
}

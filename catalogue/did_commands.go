package catalogue

import (
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// AddDIDs executes command.AddDIDs: it creates datasets and containers in order, with metadata and
// contents, all or none.
func AddDIDs(tx changes.Tx, at kv.Stamp, c *command.AddDIDs) ([]byte, error) {
	action := account.ActionAddDID
	if c.Bulk {
		action = account.ActionAddDIDs
	}
	for _, n := range c.Dids {
		if err := account.Authorize(tx, at.Issuer, action, n.Scope); err != nil {
			return nil, err
		}
	}
	changes, err := newDIDChanges(tx, at)
	if err != nil {
		return nil, err
	}
	plan := attacher{didChanges: changes}
	for _, n := range c.Dids {
		if _, err := changes.checkCollection(n); err != nil {
			return nil, err // a refusal of the collection takes precedence over one of its contents
		}
		if command.DIDType(n.Type) == command.TypeDataset {
			plan.queueReplicas(n.Rse, n.Children)
		}
	}
	if err := plan.planReplicas(); err != nil {
		return nil, err
	}
	for _, n := range c.Dids {
		made, err := changes.checkCollection(n)
		if err != nil {
			return nil, err
		}
		added := changes.addDID(made.ref, made.did)
		added.meta, added.allowed = made.meta, effectCreate
		if len(n.Children) == 0 {
			if err := changes.checkRSEName(n.Rse); err != nil {
				return nil, err
			}
			continue
		}
		err = plan.attachTo(&command.Attachment{Scope: n.Scope, Name: n.Name, Rse: n.Rse, Children: n.Children})
		if err != nil {
			return nil, err
		}
	}
	if err := plan.checkResult(); err != nil {
		return nil, err
	}
	return nil, plan.write(tx)
}

func (c *didChanges) checkCollection(n *command.NewCollection) (*changedDID, error) {
	t := command.DIDType(n.Type)
	if t != command.TypeDataset && t != command.TypeContainer {
		return nil, command.Errorf(command.CodeUnsupportedOperation, "Only collection (dataset/container) can be registered.")
	}
	scope, err := c.requireScopeID(n.Scope)
	if err != nil {
		return nil, err
	}
	schema, err := account.SchemaIn(c.v, c.schema, n.Scope)
	if err != nil {
		return nil, err
	}
	if err := schema.CheckDID(t, n.Name); err != nil {
		return nil, err
	}
	if err := c.schema.CheckSegments("name", n.Name); err != nil {
		return nil, err
	}
	if err := c.schema.CheckMetadata(n.Meta); err != nil {
		return nil, err
	}
	ref := kv.Ref{Scope: scope, Name: n.Name}
	existing, err := c.loadDID(ref)
	if err != nil {
		return nil, err
	}
	if existing != nil {
		return nil, did.AlreadyExists(n.Scope, n.Name, existing.did)
	}
	owner := c.issuer
	if n.Account != "" {
		account, err := account.GetActive(c.v, n.Account)
		if err != nil {
			return nil, err
		}
		if err := c.authorizeOwner(n); err != nil {
			return nil, err
		}
		owner = account.ID
	}
	meta, err := did.ValidateMetadata(c.v, c.at, t, n.Meta)
	if err != nil {
		return nil, err
	}
	d := &did.DID{Type: t, Account: owner, Open: true, Monotonic: n.Monotonic}
	if err := did.CheckClosedAt(n.Name, d, meta); err != nil {
		return nil, err
	}
	return &changedDID{ref: ref, did: d, meta: did.MetadataEdits{Sorted: meta}}, nil
}

// AttachDIDs executes command.AttachDIDs: it attaches DIDs to collections and puts files into archives, all or none.
func AttachDIDs(tx changes.Tx, at kv.Stamp, c *command.AttachDIDs) ([]byte, error) {
	for _, a := range c.Attachments {
		action := account.ActionAttach
		if c.Bulk {
			action = account.ActionAttachMany
		}
		if err := account.Authorize(tx, at.Issuer, action, a.Scope, a.Name); err != nil {
			return nil, err
		}
	}
	return nil, attachDIDs(tx, at, c, effectAttach)
}

// Attach is like AttachDIDs, for a command that creates DIDs. Since kv.Level10, the issuer must be allowed
// to attach to each collection, or to create DIDs in its scope.
func Attach(tx changes.Tx, at kv.Stamp, c *command.AttachDIDs) error { return attachDIDs(tx, at, c, 0) }

func attachDIDs(tx changes.Tx, at kv.Stamp, c *command.AttachDIDs, named didEffect) error {
	changes, err := newDIDChanges(tx, at)
	if err != nil {
		return err
	}
	changes.work.Allow(len(c.Attachments))
	changes.creatorsAttach = named == 0
	plan := attacher{didChanges: changes, ignoreDuplicate: c.IgnoreDuplicate, named: named}
	if c.IntoClosed {
		if plan.intoClosed, err = kv.Reached(tx, kv.Level9); err != nil {
			return err
		}
	}
	for _, a := range c.Attachments {
		if a.Rse == "" {
			continue
		}
		parent, err := changes.findDID(a.Scope, a.Name)
		if err != nil {
			return err
		}
		if parent != nil && parent.did.Type == command.TypeDataset && (parent.did.Open || plan.intoClosed) {
			plan.queueReplicas(a.Rse, a.Children)
		}
	}
	if err := plan.planReplicas(); err != nil {
		return err
	}
	for _, a := range c.Attachments {
		if err := plan.attachTo(a); err != nil {
			return err
		}
	}
	if err := plan.checkResult(); err != nil {
		return err
	}
	return plan.write(tx)
}

// DetachDIDs executes command.DetachDIDs: it removes DIDs from a collection, all or none. It refuses a monotonic collection.
func DetachDIDs(tx changes.Tx, at kv.Stamp, c *command.DetachDIDs) ([]byte, error) {
	if err := account.Authorize(tx, at.Issuer, account.ActionDetach, c.Scope, c.Name); err != nil {
		return nil, err
	}
	changes, err := newDIDChanges(tx, at)
	if err != nil {
		return nil, err
	}
	parent, err := changes.requireDID(c.Scope, c.Name)
	if err != nil {
		return nil, err
	}
	switch {
	case parent.did.Type == command.TypeFile:
		return nil, did.NotFound(c.Scope, c.Name)
	case parent.did.Length == 0:
		return nil, command.Errorf(command.CodeDIDNotFound, "Data identifier '%s:%s' has no child data identifiers.", c.Scope, c.Name)
	case parent.did.Monotonic && len(c.Children) > 0:
		return nil, command.Errorf(command.CodeUnsupportedOperation, "Data identifier '%s:%s' is monotonic: nothing can be detached", c.Scope, c.Name)
	}
	parent.allowed = effectDetach
	for _, child := range c.Children {
		if child.Scope == c.Scope && child.Name == c.Name {
			return nil, command.Errorf(command.CodeUnsupportedOperation, "Self-detach is not valid.")
		}
		if err := changes.detachNamedChild(parent, did.FullName{Scope: c.Scope, Name: c.Name}, did.FullName{Scope: child.Scope, Name: child.Name}); err != nil {
			return nil, err
		}
	}
	return nil, changes.write(tx)
}

func (c *didChanges) detachNamedChild(parent *changedDID, parentName, childName did.FullName) error {
	child, err := c.findDID(childName.Scope, childName.Name)
	if err != nil {
		return err
	}
	attached := false
	if child == nil {
		if err := did.CheckMissing(c.v, c.schema, 0, childName.Scope, childName.Name); err != nil {
			return err
		}
	} else {
		if attached, err = c.isAttached(parent, child.ref); err != nil {
			return err
		}
	}
	if !attached {
		return command.Errorf(command.CodeDIDNotFound, "Data identifier '%s' not found under '%s'", childName, parentName)
	}
	return c.removeChild(parent, child)
}

// SetDIDStatus executes command.SetDIDStatus: it opens or closes a collection. Closing stores the current totals.
func SetDIDStatus(tx changes.Tx, at kv.Stamp, c *command.SetDIDStatus) ([]byte, error) {
	action := account.ActionCloseDID
	if c.Open {
		action = account.ActionReopenDID
	}
	if err := account.Authorize(tx, at.Issuer, action, c.Scope, c.Name); err != nil {
		return nil, err
	}
	ref, d, err := did.Find(tx, c.Scope, c.Name)
	if command.CodeOf(err) == command.CodeDIDNotFound {
		err = did.Missing(tx, c.Scope, c.Name)
	}
	if err != nil {
		return nil, err
	}
	if d.Type == command.TypeFile || d.Open == c.Open {
		return nil, command.Errorf(command.CodeUnsupportedOperation, "The status of the data identifier '%s:%s' cannot be changed", c.Scope, c.Name)
	}
	if !c.Open {
		if err := closeDID(tx, at, ref, d); err != nil {
			return nil, err
		}
	}
	d.Open, d.Updated = c.Open, at.Time
	d.Revision = tx.Note(at, changes.Change{Kind: changes.DIDChanged, Ref: ref, Old: statusText(!c.Open), New: statusText(c.Open)})
	did.Put(tx, ref, d)
	return nil, nil
}

// closeDID stores the totals of a collection. Since kv.Level8 the totals of a container stay unknown if
// summing them would exceed the work limit.
func closeDID(tx changes.Tx, at kv.Stamp, ref kv.Ref, d *did.DID) error {
	work, err := did.NewWorkLimit(tx)
	if err != nil {
		return err
	}
	d.ClosedAt, d.ClosedLength, d.ClosedSize = at.Time, did.UnknownTotal, did.UnknownTotal
	few, err := did.HoldsFew(tx, ref, d, &work)
	if err != nil {
		return err
	}
	if !few {
		return did.PutEvents(tx, at, ref, d, 0)
	}
	if d.ClosedLength, d.ClosedSize, err = did.TotalsOf(tx, ref, d); err != nil || d.Type != command.TypeContainer {
		return err
	}
	return did.SumEvents(tx, at, ref, d)
}

func statusText(open bool) string {
	if open {
		return "OPEN"
	}
	return "CLOSED"
}

// SetMetadata executes command.SetMetadata: it sets and removes metadata of DIDs, all or none. With
// Recursive it also changes their direct children.
func SetMetadata(tx changes.Tx, at kv.Stamp, c *command.SetMetadata) ([]byte, error) {
	for _, m := range c.Dids {
		if err := account.Authorize(tx, at.Issuer, account.ActionSetMetadata, m.Scope, m.Name); err != nil {
			return nil, err
		}
	}
	changes, err := newDIDChanges(tx, at)
	if err != nil {
		return nil, err
	}
	changes.work.Allow(len(c.Dids))
	for _, m := range c.Dids {
		d, err := changes.requireDID(m.Scope, m.Name)
		if err != nil {
			return nil, err
		}
		d.allowed = effectMetadata
		if err := changes.setMetadata(d, m, c.Recursive); err != nil {
			return nil, err
		}
	}
	if err := changes.checkMetadataSizes(); err != nil {
		return nil, err
	}
	if err := changes.checkEvents(); err != nil {
		return nil, err
	}
	return nil, changes.write(tx)
}

func (c *didChanges) setMetadata(d *changedDID, m *command.DIDMetadata, recursive bool) error {
	if err := c.schema.CheckMetadata(m.Set); err != nil {
		return err
	}
	values, err := c.planChecksumCorrection(d, m.Set)
	if err == nil {
		values, err = c.takeAvailability(d, values)
	}
	if err != nil {
		return err
	}
	set, err := did.ValidateMetadata(c.v, c.at, d.did.Type, values)
	if err != nil {
		return err
	}
	if err := did.CheckClosedAt(m.Name, d.did, set); err != nil {
		return err
	}
	if _, changes := did.FindMetadata(set, did.MetaEvents); changes {
		err = c.setEvents(d, set)
	} else {
		d.meta.Lay(set)
	}
	if err != nil {
		return err
	}
	for _, key := range m.Delete {
		if err := c.deleteMetadata(d, key); err != nil {
			return err
		}
	}
	if !recursive || d.did.Type == command.TypeFile {
		return nil
	}
	if d.did.Length > maxRecursive {
		return command.Errorf(command.CodeTooManyItems, "Data identifier '%s:%s' has more than %d direct children: set their metadata one by one",
			m.Scope, m.Name, maxRecursive)
	}
	if err := c.work.SpendOn(int(d.did.Length), "the contents of '"+m.Name+"'"); err != nil {
		return err
	}
	passedOn := did.Inherited(set)
	for at, err := range did.ChildRefs(c.v, d.ref) {
		if err != nil {
			return err
		}
		child, err := c.loadDID(at.Ref)
		if err == nil && child == nil {
			_, err = did.MustLoad(c.v, at.Ref)
		}
		if err != nil {
			return err
		}
		child.meta.Lay(passedOn)
	}
	return nil
}

// maxRecursive is the maximum number of children whose metadata one recursive command may set. It is part of the
// behaviour of SetMetadata.
const maxRecursive = 10_000

// deleteMetadata removes a user-defined metadata key from a DID.
func (c *didChanges) deleteMetadata(d *changedDID, key string) error {
	if did.IsReserved(key) || did.IsFixedMetadata(key) {
		return command.Errorf(command.CodeUnsupportedOperation, "the metadata key '%s' cannot be deleted", key)
	}
	value, changed := d.meta.Get(key)
	if !changed {
		stored, err := c.storedMetadata(d)
		if err != nil {
			return err
		}
		value, _ = did.FindMetadata(stored, key)
	}
	if value == "" {
		return command.Errorf(command.CodeKeyNotFound, "%s", key)
	}
	d.meta.Lay([]did.MetadataEntry{{Key: key}})
	return nil
}

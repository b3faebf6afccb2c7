package catalogue

import (
	"bytes"
	"math"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// checkEvents refuses the command if a dataset's sum of the metadata value "events" would not fit into 64 bits.
func (c *didChanges) checkEvents() error {
	for _, d := range c.order {
		if d.events.IsZero() {
			continue
		}
		n, err := c.storedEvents(d)
		if err != nil {
			return err
		}
		sum := d.events
		sum.Add(n)
		if sum.Fits() {
			continue
		}
		refuses, err := kv.Reached(c.v, kv.Level8)
		if err != nil {
			return err
		}
		if refuses {
			return command.Errorf(command.CodeInvalidValue, "dataset '%s' cannot hold more than %d events", d.ref.Name, math.MaxInt64)
		}
	}
	return nil
}

// setEvents applies metadata changes to a file. Each dataset keeps the sum of its files' "events" metadata (numbers
// of physics events), so setEvents also updates that sum in the file's datasets.
func (c *didChanges) setEvents(d *changedDID, set []did.MetadataEntry) error {
	before, err := c.eventsOf(d)
	if err != nil {
		return err
	}
	d.meta.Lay(set)
	after, err := c.eventsOf(d)
	if err != nil {
		return err
	}
	parents, err := c.parentsOf(d)
	if err != nil {
		return err
	}
	for _, ref := range parents {
		parent, err := c.mustLoadDID(ref)
		if err != nil {
			return err
		}
		parent.events.Add(after)
		parent.events.Subtract(before)
	}
	return nil
}

// storedEvents returns the value that a DID's "events" metadata (its number of physics events) had before the
// command.
func (c *didChanges) storedEvents(d *changedDID) (int64, error) {
	if d.did.HoldsEvents() {
		return did.StoredEvents(c.v, d.ref, d.did)
	}
	if d.packed != nil {
		return did.EventsIn(d.stored)
	}
	stored, err := c.storedMetadata(d)
	if err != nil {
		return 0, err
	}
	return did.EventsIn(stored)
}

// storedMetadata returns the metadata that a DID had before the command, and caches it. A command may read only a
// limited number of records, and large metadata counts as several.
func (c *didChanges) storedMetadata(d *changedDID) ([]did.MetadataEntry, error) {
	if d.packed != nil {
		return did.ParseMetadata(d.packed)
	}
	if d.read || d.isNew {
		return d.stored, nil
	}
	stored, err := did.LoadMetadata(c.v, d.ref, d.did)
	if err != nil {
		return nil, err
	}
	c.keepMetadata(d, stored)
	return stored, c.work.SpendOn(max(did.MetadataBytes(stored)-did.FreeMetadata, 0)/did.MetadataPerRecord, "the metadata of '"+d.ref.Name+"'")
}

// maxDecodedKeys is the number of metadata keys that a command keeps decoded. A short key then takes eight times its
// stored size, which no limit counts.
const maxDecodedKeys = 200_000

// keepMetadata caches the stored metadata of a DID.
func (c *didChanges) keepMetadata(d *changedDID, stored []did.MetadataEntry) {
	d.read = true
	if c.decodedKeys += len(stored); c.decodedKeys <= maxDecodedKeys {
		d.stored = stored
		return
	}
	d.packed = bytes.Clone(did.AppendMetadata(nil, stored)) // without the spare capacity
	if events, found := did.FindMetadata(stored, did.MetaEvents); found {
		d.stored = []did.MetadataEntry{{Key: did.MetaEvents, Value: strings.Clone(events)}}
	}
}

// checkMetadataSizes refuses metadata that becomes too large. Metadata that is already too large may shrink.
func (c *didChanges) checkMetadataSizes() error {
	if !c.work.Limited {
		return nil
	}
	for _, d := range c.order {
		changes := d.meta.Entries()
		if len(changes) == 0 {
			continue
		}
		stored, err := c.storedMetadata(d)
		if err != nil {
			return err
		}
		before := did.MetadataBytes(stored)
		if before+did.MetadataBytes(changes) <= did.MaxMetadataBytes {
			continue
		}
		if after := did.MetadataBytes(did.MergeMetadata(stored, changes)); after > before {
			if err := did.CheckMetadataBytes(d.ref.Name, after); err != nil {
				return err
			}
		}
	}
	return nil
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
		if !c.Deliberate {
			continue
		}
		if err := changes.stateDeletion(d, m); err != nil {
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
	if err := c.schema.CheckMetadata(m.SetRecord); err != nil {
		return err
	}
	values, err := c.planChecksumCorrection(d, m.SetRecord)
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
		kv.CountObjects(c.v, 1)
		child.meta.Lay(passedOn)
	}
	return nil
}

// maxRecursive is the maximum number of children whose metadata one recursive command may set. Changing it
// would change the results of replicated SetMetadata commands.
const maxRecursive = 10_000

// deleteMetadata removes a user-defined metadata key from a DID, or the SHA-256 from a file.
func (c *didChanges) deleteMetadata(d *changedDID, key string) error {
	switch planned, err := c.planSHA256Drop(d, key); {
	case err != nil:
		return err
	case planned:
		return nil
	}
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

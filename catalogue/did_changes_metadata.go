package catalogue

import (
	"math"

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

// setEvents applies metadata changes to a file, and adds the change in its "events" value to the sums of its datasets.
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

// storedEvents returns the number of events in a DID before the command.
func (c *didChanges) storedEvents(d *changedDID) (int64, error) {
	if d.did.HoldsEvents() {
		return did.StoredEvents(c.v, d.ref, d.did)
	}
	stored, err := c.storedMetadata(d)
	if err != nil {
		return 0, err
	}
	return did.EventsIn(stored)
}

// storedMetadata returns the metadata that a DID had before the command, and caches it. Large metadata is charged to
// the work limit as several records.
func (c *didChanges) storedMetadata(d *changedDID) ([]did.MetadataEntry, error) {
	if d.read || d.isNew {
		return d.stored, nil
	}
	stored, err := did.LoadMetadata(c.v, d.ref, d.did)
	if err != nil {
		return nil, err
	}
	d.stored, d.read = stored, true
	return stored, c.work.SpendOn(max(did.MetadataBytes(stored)-did.FreeMetadata, 0)/did.MetadataPerRecord, "the metadata of '"+d.ref.Name+"'")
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

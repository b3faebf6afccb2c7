package did

import (
	"fmt"
	"strconv"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// MetaEvents is the metadata key for the number of physics events in a file. A dataset stores the sum over its
// files, and a container the sum over its datasets as of its last close.
const MetaEvents = "events"

// maxEvents is the maximum number of physics events in a file below feature level 8. From that level on, only the
// sums over files are limited.
const maxEvents = 1 << 40

// EventsIn returns the value of the metadata key MetaEvents (the number of physics events), or 0 if meta lacks
// it.
func EventsIn(meta []MetadataEntry) (int64, error) {
	text, found := FindMetadata(meta, MetaEvents)
	if !found || text == "" {
		return 0, nil
	}
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		return 0, fmt.Errorf("%w: events %q", kv.ErrRecord, text)
	}
	return n, nil
}

// HoldsEvents reports whether the dataset's number of physics events is stored in the DID's record, apart from its
// other metadata. Reading or updating the number then does not need the metadata record.
func (d *DID) HoldsEvents() bool { return d.holdsEvents && d.HasMetadata }

// takeEvents moves a dataset's MetaEvents value from meta into its DID record d if the dataset has other
// metadata, since feature level 10. Updating the sum for a changed file then does not rewrite the dataset's metadata
// record, which any account can make large. takeEvents returns the remaining entries, and may modify meta.
func (d *DID) takeEvents(v kv.View, meta []MetadataEntry) ([]MetadataEntry, error) {
	d.holdsEvents, d.events = false, 0
	if d.Type != command.TypeDataset || len(meta) == 0 || len(meta) == 1 && meta[0].Key == MetaEvents {
		return meta, nil
	}
	if moves, err := kv.Reached(v, kv.Level10); err != nil || !moves {
		return meta, err
	}
	n, err := EventsIn(meta)
	if err != nil {
		return nil, err
	}
	d.holdsEvents, d.events = true, n
	return EditMetadata(meta, []MetadataEntry{{Key: MetaEvents}}), nil
}

// withEvents adds the MetaEvents value that d holds, if any, to the entries of its metadata record. It may modify meta.
func (d *DID) withEvents(meta []MetadataEntry) []MetadataEntry {
	if d.events == 0 {
		return meta
	}
	return EditMetadata(meta, []MetadataEntry{{Key: MetaEvents, Value: strconv.FormatInt(d.events, 10)}})
}

// StoredEvents returns a DID's stored number of physics events (the metadata key MetaEvents).
func StoredEvents(v kv.View, ref kv.Ref, d *DID) (int64, error) {
	if d.HoldsEvents() {
		return d.events, nil
	}
	meta, err := LoadMetadata(v, ref, d)
	if err != nil {
		return 0, err
	}
	return EventsIn(meta)
}

// AddEvents adds more to a dataset's number of physics events (MetaEvents). The caller stores the dataset's
// record.
func AddEvents(tx changes.Tx, at kv.Stamp, ref kv.Ref, d *DID, more int64) error {
	if more == 0 {
		return nil
	}
	n, err := StoredEvents(tx, ref, d)
	if err != nil {
		return err
	}
	// Do not count this write against the command's limit on bytes written. Any account can attach a file to
	// its own datasets, and could otherwise make the commands of the file's owner exceed that limit.
	if counting, ok := tx.(interface{ ExemptBytes() (end func()) }); ok {
		defer counting.ExemptBytes()()
	}
	return PutEvents(tx, at, ref, d, n+more)
}

// PutEvents sets a collection's number of physics events (MetaEvents). The caller stores the collection's
// record.
func PutEvents(tx changes.Tx, at kv.Stamp, ref kv.Ref, d *DID, n int64) error {
	e := MetadataEntry{Key: MetaEvents}
	if n != 0 {
		e.Value = strconv.FormatInt(n, 10)
	}
	if d.HoldsEvents() {
		d.Revision = tx.NoteKey(at, ref, e.Key, e.Value)
		d.Updated, d.events = at.Time, n
		return nil
	}
	return PutMetadata(tx, at, ref, d, []MetadataEntry{e})
}

// SumEvents sums the physics events (MetaEvents) of the datasets under a container, and stores the sum as the
// container's own value. The sum is clamped to the range of an int64.
func SumEvents(tx changes.Tx, at kv.Stamp, ref kv.Ref, d *DID) error {
	var sum WideInt
	for below, err := range Datasets(tx, ref, d.Type) {
		if err != nil {
			return err
		}
		dataset, err := MustLoad(tx, below)
		if err != nil {
			return err
		}
		n, err := StoredEvents(tx, below, dataset)
		if err != nil {
			return err
		}
		sum.Add(n)
	}
	capped, err := kv.Reached(tx, kv.Level8)
	if err != nil {
		return err
	}
	if capped {
		return PutEvents(tx, at, ref, d, sum.clampToInt64())
	}
	return PutEvents(tx, at, ref, d, sum.Low())
}

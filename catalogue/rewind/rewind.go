// Package rewind corrects the records of a catalogue whose log time (the cluster's clock, which timestamps Raft log
// entries) is set back after it has run ahead.
//
// It moves two kinds of times back: those that say when something happened, and those before which the cluster
// does not retry its own work. It leaves every time at which something is deleted, such as the end of a lifetime
// or a tombstone, because no record says whether a wrong log time went into it.
package rewind

import (
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
)

// longestLease is the maximum duration of a mover's lease, in microseconds. A rewind shortens leases only to this
// duration, because their movers may still be working.
const longestLease = int64(24 * time.Hour / time.Microsecond)

// sweepKey is the key that stores the progress of the periodic scan that retries stuck rules. Setting the log time
// back deletes this key, so that the scan starts over.
var sweepKey = kv.SystemKey("stuck-sweep")

// Records reads all records in from. It corrects those that have times after now, and writes them to tx. now is in
// microseconds. Records calls next after each record, and stops if next returns an error.
func Records(from kv.View, tx kv.Writer, now int64, next func() error) error {
	r := rewinder{tx, now}
	tx.Delete(sweepKey)
	// The "damaged/" keys count an RSE's damaged replicas per hour. Set their times back too, because that hour
	// may now lie in the future.
	hours := kv.SystemKey("damaged/")
	err := from.Scan(hours, kv.PrefixEnd(hours), func(key, value []byte) (bool, error) { return true, r.rewindLeadingTime(key, value) })
	if err != nil {
		return err
	}
	for _, t := range [...]struct {
		table byte
		fix   func(key, value []byte) error
	}{
		// Tokens issued before the time in an identity or revocation record are invalid. So a time in the future
		// would invalidate all new tokens.
		{kv.TableIdentity, r.rewindLeadingTime},
		{kv.TableIdentityAccount, r.rewindLeadingTime},
		{kv.TableSigningKey, r.rewindLeadingTime},
		{kv.TableRevokedAccount, r.rewindLeadingTime},
		{kv.TableAPIKey, r.rewindLeadingTime},
		{kv.TableJoinToken, r.rewindJoinToken},
		{kv.TableRSECounter, r.rewindLeadingTime},
		{kv.TableRSESpace, r.rewindSpaceReport},
		{kv.TableDID, r.rewindDID},
		{kv.TableEnded, r.rewindExpiredCollection},
		{kv.TableChange, r.rewindChange},
		{kv.TableRule, r.rewindRule},
		{kv.TableTransfer, r.rewindRequest},
		{kv.TableMover, r.rewindMover},
		{kv.TableRunning, r.rewindRunningCopies},
		{kv.TableAccountUsage, r.rewindLeadingTime},
		{kv.TableUsageHistory, r.rewindSamples},
		{kv.TableRSEHistory, r.rewindSamples},
		{kv.TableTraffic, r.rewindTraffic},
		{kv.TableEdited, r.rewindEditedCollection},
		{kv.TableTrash, r.rewindTrashEntry},
		{kv.TableTrashSnapshot, r.rewindTrashSnapshot},
	} {
		low := []byte{t.table}
		err := from.Scan(low, kv.PrefixEnd(low), func(key, value []byte) (bool, error) {
			if err := t.fix(key, value); err != nil {
				return false, fmt.Errorf("record %x: %w", key, err)
			}
			return true, next()
		})
		if err != nil {
			return err
		}
	}
	return nil
}

type rewinder struct {
	tx  kv.Writer
	now int64
}

// capTimes sets each of the times that is later than the limit most to that limit, and reports whether it changed
// any.
func capTimes(most int64, times ...*int64) (changed bool) {
	for _, t := range times {
		if *t > most {
			*t, changed = most, true
		}
	}
	return changed
}

// capTimeAt lowers the varint time at an offset of a record to most, if it is later.
func (r rewinder) capTimeAt(key, value []byte, offset int, most int64) error {
	t, n := binary.Varint(value[min(offset, len(value)):])
	if n <= 0 {
		return kv.ErrRecord
	}
	if t > most {
		r.tx.Put(key, slices.Concat(value[:offset], binary.AppendVarint(nil, most), value[offset+n:]))
	}
	return nil
}

// rewindLeadingTime sets a record's timestamp back to now if it lies in the future. It is for records whose only
// timestamp comes right after the leading format byte.
func (r rewinder) rewindLeadingTime(key, value []byte) error {
	return r.capTimeAt(key, value, 1, r.now)
}

func (r rewinder) rewindJoinToken(key, value []byte) error {
	return r.capTimeAt(key, value, 1, r.now+account.MaxJoinTokenLifetime.Microseconds())
}

// rewindChange sets the timestamp of a change feed record back to now if it lies in the future. In the record, the
// timestamp comes after the format byte and the log index.
func (r rewinder) rewindChange(key, value []byte) error {
	_, n := binary.Uvarint(value[min(1, len(value)):])
	if n <= 0 {
		return kv.ErrRecord
	}
	return r.capTimeAt(key, value, 1+n, r.now)
}

func (r rewinder) rewindSpaceReport(key, value []byte) error {
	s, err := rse.ParseSpaceReport(value)
	// Delete a report of an RSE's free space that is dated in the future, because its real age is unknown. Movers
	// report again within minutes.
	if err == nil && s.Reported > r.now {
		r.tx.Delete(key)
	}
	return err
}

func (r rewinder) rewindDID(key, value []byte) error {
	d, err := did.ParseRecord(value)
	if err != nil {
		return err
	}
	changed := capTimes(r.now, &d.Created, &d.Updated, &d.ClosedAt, &d.Accessed, &d.DeletedAt)
	for i := range d.Replicas {
		is := &d.Replicas[i]
		was := *is
		changed = capTimes(r.now, &is.Created, &is.Updated, &is.Written, &is.Verified, &is.Accessed) || changed
		// While a mover holds a lease to delete a replica, Tombstone is the end of that lease and not a deletion
		// time. Only then may it be set back, and only to the end of the longest possible lease that starts now.
		if !is.Leased || !capTimes(r.now+longestLease, &is.Tombstone) {
			continue
		}
		changed = true
		ref, err := kv.ParseRef(key[1:])
		if err == nil {
			err = did.IndexObsolete(r.tx, ref, &was, is)
		}
		if err != nil {
			return err
		}
	}
	if changed {
		r.tx.Put(key, did.AppendRecord(nil, d))
	}
	return nil
}

// rewindExpiredCollection sets the future timestamps in the saved record of an expired collection back to now,
// because a restore would bring them back into the catalogue.
func (r rewinder) rewindExpiredCollection(key, value []byte) error {
	e, err := did.ParseEnded(value)
	if err == nil && e.DID != nil && capTimes(r.now, &e.DID.Created, &e.DID.Updated, &e.DID.ClosedAt, &e.DID.Accessed) {
		r.tx.Put(key, did.AppendEnded(nil, e))
	}
	return err
}

// rewindSamples sets the future timestamps in an RSE's usage history back to now, so that the history stays in
// time order when new samples are appended.
func (r rewinder) rewindSamples(key, value []byte) error {
	all, err := rse.ParseSamples(value)
	changed := false
	for i := range all {
		changed = capTimes(r.now, &all[i].Time) || changed
	}
	if err == nil && changed {
		r.tx.Put(key, rse.AppendSamples(nil, all))
	}
	return err
}

// rewindEditedCollection reschedules a collection that is queued to be matched against the subscriptions after a
// metadata edit, from a future time to now. Each queue entry holds the metadata from before the edit. If the
// collection has two entries, the first one is kept, because it has the older metadata.
func (r rewinder) rewindEditedCollection(key, value []byte) error {
	at, rest, err := kv.ParseNumber(key[1:])
	if err != nil || int64(at) <= r.now {
		return err
	}
	moved := append(kv.TimeKey(kv.TableEdited, r.now), rest...)
	r.tx.Delete(key)
	_, found, err := r.tx.Get(moved)
	if err == nil && !found {
		r.tx.Put(moved, value)
	}
	return err
}

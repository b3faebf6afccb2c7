package did

import (
	"fmt"
	"strconv"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// ExpiryOf returns when a DID with the given metadata expires, in microseconds, or false if it has no lifetime.
func ExpiryOf(meta []MetadataEntry) (at int64, found bool, err error) {
	text, found := FindMetadata(meta, MetaExpiredAt)
	if !found || text == "" {
		return 0, false, nil
	}
	if at, err = strconv.ParseInt(text, 10, 64); err != nil {
		return 0, false, fmt.Errorf("%w: %s %q", kv.ErrRecord, MetaExpiredAt, text)
	}
	return at, true, nil
}

// HasExpired reports whether a DID has expired at a log time. d is its record.
func HasExpired(v kv.View, ref kv.Ref, d *DID, now int64) (bool, error) {
	meta, err := LoadMetadata(v, ref, d)
	if err != nil {
		return false, err
	}
	at, found, err := ExpiryOf(meta)
	return found && at <= now, err
}

// IndexesEnds reports whether the catalogue has an index of expiry times.
func IndexesEnds(v kv.View) (bool, error) { return kv.Reached(v, kv.Level8) }

// SetKept records whether a locked rule keeps a DID from expiring, and removes the DID from the expiry
// index or adds it again. The caller stores d.
func SetKept(tx changes.Tx, ref kv.Ref, d *DID, kept bool) error {
	if kept == d.Kept {
		return nil
	}
	d.Kept = kept
	meta, err := LoadMetadata(tx, ref, d)
	if err != nil {
		return err
	}
	at, found, err := ExpiryOf(meta)
	if err != nil || !found || d.Hidden {
		return err
	}
	if kept {
		tx.Delete(EndKey(at, ref))
	} else {
		tx.Put(EndKey(at, ref), nil)
	}
	return nil
}

// updateExpiryIndex updates the index of expiry times when changes are applied to the old metadata of a DID.
func updateExpiryIndex(tx changes.Tx, ref kv.Ref, d *DID, old, changes []MetadataEntry) error {
	if _, changed := FindMetadata(changes, MetaExpiredAt); !changed {
		return nil
	}
	indexed, err := IndexesEnds(tx)
	if err != nil || !indexed {
		return err
	}
	if at, found, err := ExpiryOf(old); err != nil {
		return err
	} else if found {
		tx.Delete(EndKey(at, ref))
	}
	at, found, err := ExpiryOf(changes)
	if err == nil && found && !d.Kept {
		tx.Put(EndKey(at, ref), nil)
	}
	return err
}

// ForgetEnd removes a DID from the index of expiry times. d is its record.
func ForgetEnd(tx changes.Tx, ref kv.Ref, d *DID) error {
	indexed, err := IndexesEnds(tx)
	if err != nil || !indexed {
		return err
	}
	meta, err := LoadMetadata(tx, ref, d)
	if err != nil {
		return err
	}
	at, found, err := ExpiryOf(meta)
	if err == nil && found {
		tx.Delete(EndKey(at, ref))
	}
	return err
}

// FirstTimes returns the earliest DIDs in a table that is ordered by time. It returns at most limit DIDs, and none
// whose time is after until, in microseconds.
func FirstTimes(v kv.View, table byte, until int64, limit int) (refs []kv.Ref, err error) {
	if limit <= 0 || until < 0 {
		return nil, nil
	}
	err = v.Scan([]byte{table}, kv.TimeKey(table, until+1), func(key, _ []byte) (bool, error) {
		ref, err := kv.ParseRef(key[min(len(key), 1+8):]) // skip the table byte and the time
		if err != nil {
			return false, fmt.Errorf("time %x: %w", key, err)
		}
		refs = append(refs, ref)
		return len(refs) < limit, nil
	})
	return refs, err
}

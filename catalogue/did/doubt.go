package did

import (
	"bytes"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// doubtLooks is the number of reports that Doubts reads per replica. A replica with more is doubted.
const doubtLooks = 10

// Doubts finds the present replicas that are no good copies for a reason of their own, and not of their RSE. It is
// fastest for the files of one RSE in the order of their keys. The zero value is ready to use.
type Doubts struct {
	// No report of a suspicious replica has a key from sought up to next. next is nil if none follows at the RSE.
	sought, next []byte
	rse          uint32
	key          []byte
}

// IsDoubted reports whether a replica is unvouched, changed or suspect. Its reads are not charged to the command.
func (d *Doubts) IsDoubted(v kv.View, now int64, ref kv.Ref, r *Replica) (isDoubted bool, err error) {
	if !r.IsPresent() {
		return false, nil
	}
	if r.Claimant != 0 || r.Adopted || r.Changed {
		return true, nil
	}
	if r.Verified != 0 || d.isUnreported(ref, r.RSE) {
		return false, nil
	}

	return d.searchReports(v, now, ref, *r)
}

// isUnreported reports whether the last search has shown that a replica has no report.
func (d *Doubts) isUnreported(ref kv.Ref, rse uint32) bool {
	if d.key == nil || rse != d.rse {
		d.rse, d.key, d.sought = rse, BadStatePrefix(byte(command.BadStateSuspicious), rse), nil
	}

	key := kv.AppendRef0(d.key, ref)
	d.key = key[:len(d.key)] // keeps the capacity
	if d.sought == nil || bytes.Compare(key, d.sought) < 0 {
		return false
	}
	return d.next == nil || (bytes.Compare(key, d.next) < 0 && !bytes.HasPrefix(d.next, key))
}

func (d *Doubts) searchReports(v kv.View, now int64, ref kv.Ref, r Replica) (isDoubted bool, err error) {
	d.sought, d.next = kv.AppendRef0(slices.Clone(d.key), ref), nil

	err = kv.Uncharged(v, func() error {
		err := v.Scan(d.sought, kv.PrefixEnd(d.key), func(key, _ []byte) (bool, error) {
			d.next = slices.Clone(key)
			return false, nil
		})
		if err != nil {
			return err
		}
		if !bytes.HasPrefix(d.next, d.sought) {
			return nil
		}

		search := CopySearch{View: v, Now: now, Trusts: Unsuspected, Looks: doubtLooks}
		verdict, err := search.verdictOfReports(ref, &r)
		isDoubted = verdict != Good
		return err
	})
	return isDoubted, err
}

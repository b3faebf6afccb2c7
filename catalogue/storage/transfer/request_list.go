package transfer

import (
	"iter"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// Leased returns the requests with an unexpired lease, at the RSEs for which at returns true.
func Leased(v kv.View, at func(rse uint32) bool) iter.Seq2[*Request, error] {
	return kv.Rows(func(yield func(*Request) bool) error {
		_, now, err := kv.Clock(v)
		if err != nil {
			return err
		}
		if more, err := leasedUnsorted(v, at, now, yield); err != nil || !more {
			return err
		}
		return v.Scan(kv.TimeKey(kv.TableCopyLease, now), kv.PrefixEnd([]byte{kv.TableCopyLease}), func(key, _ []byte) (bool, error) {
			element, file, err := ParseLease(key[1:])
			if err != nil || !at(element) {
				return err == nil, err
			}
			r, err := MustLoad(v, file, element)
			if err != nil || r.IsUnwanted() {
				return err == nil, err
			}
			return yield(r), nil
		})
	})
}

// leasedUnsorted yields the transfer requests that movers leased before feature level 9. These share their RSE's
// queue with the requests that still wait for a mover.
func leasedUnsorted(v kv.View, at func(rse uint32) bool, now int64, yield func(*Request) bool) (more bool, err error) {
	low := []byte{kv.TableTransferCount}
	var elements []uint32
	err = v.Scan(low, kv.PrefixEnd(low), func(key, value []byte) (bool, error) {
		element, activity, err := kv.ParseID(key[1:])
		if err != nil || len(activity) > 0 || !at(element) {
			return err == nil, err
		}
		counts, err := ParseCounts(value)
		if counts.Leased > 0 {
			elements = append(elements, element)
		}
		return true, err
	})
	for _, element := range elements {
		// Scan the RSE's queue once per priority, starting at the current time. That skips the requests that are
		// ready to be leased, which sort first and may be many.
		for level := range 256 {
			group := append(kv.IDKey(kv.TableTransferQueue, element), byte(level))
			for r, err := range kv.Records(v, kv.AppendNumber(group, uint64(now)), kv.PrefixEnd(group), queueEntryReader(v, element)) {
				if err != nil || r.Lease != 0 && !yield(r) {
					return false, err
				}
			}
		}
	}
	return err == nil, err
}

// queueEntryReader returns a function that takes a key of an RSE's transfer queue, and loads the transfer request
// that the key refers to. The key must have the format that was used below feature level 9.
func queueEntryReader(v kv.View, rse uint32) func(key, _ []byte) (*Request, error) {
	return func(key, _ []byte) (*Request, error) {
		if len(key) < 6 {
			return nil, kv.ErrKey
		}
		_, rest, err := kv.ParseNumber(key[6:])
		if err != nil {
			return nil, err
		}
		file, err := kv.ParseRef(rest)
		if err != nil {
			return nil, err
		}
		return MustLoad(v, file, rse)
	}
}

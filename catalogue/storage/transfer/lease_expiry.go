package transfer

import (
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// endLeases takes back the transfer requests whose lease to a mover has expired, the oldest first. It queues them
// again, or deletes them if they were canceled meanwhile. The first mover may still report the result of a requeued
// transfer until another mover leases it.
func endLeases(tx changes.Tx, now int64) error {
	var over []*Request
	for r, err := range kv.Records(tx, []byte{kv.TableCopyLease}, kv.TimeKey(kv.TableCopyLease, now+1), leaseEntryReader(tx)) {
		if err != nil {
			return err
		}
		if over = append(over, r); len(over) == maxMovedPerCommand {
			break
		}
	}
	for _, r := range over {
		if r.IsUnwanted() {
			if err := replaceRequest(tx, r, nil); err != nil {
				return err
			}
			continue
		}
		is := *r
		is.Running = false
		if err := replaceRequest(tx, r, &is); err != nil {
			return err
		}
	}
	return nil
}

// leaseEntryReader returns a function that loads the transfer request named by a key in the index of movers' leases.
func leaseEntryReader(v kv.View) func(key, _ []byte) (*Request, error) {
	return func(key, _ []byte) (*Request, error) {
		element, file, err := ParseLease(key[1:])
		if err != nil {
			return nil, err
		}
		return MustLoad(v, file, element)
	}
}

// ParseLease returns the destination RSE's number and the file from a key in the index of running transfers by
// lease expiry (kv.TableCopyLease). key must not include the first byte, which identifies the table.
func ParseLease(key []byte) (element uint32, file kv.Ref, err error) {
	_, key, err = kv.ParseNumber(key)
	if err != nil {
		return 0, kv.Ref{}, err
	}
	if element, key, err = kv.ParseID(key); err != nil {
		return 0, kv.Ref{}, err
	}
	file, err = kv.ParseRef(key)
	return element, file, err
}

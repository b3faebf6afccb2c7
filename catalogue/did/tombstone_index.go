package did

import (
	"bytes"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// Obsolete is the tombstone of a replica that must be deleted at once. It is the earliest possible time,
// because 0 means no tombstone.
const Obsolete = 1

// MustGo reports whether a replica is to be deleted even if its RSE has enough free space.
func (r *Replica) MustGo() bool {
	return r.Tombstone == Obsolete || r.State == command.StateBeingDeleted
}

// ObsoleteKey returns a replica's key in the index of deletable replicas, or nil if it has no tombstone. The index
// first lists the replicas to delete at once, then those to delete only when space is needed. Each group is sorted
// by tombstone time.
func ObsoleteKey(ref kv.Ref, r *Replica) []byte {
	if r.Tombstone == 0 {
		return nil
	}
	return kv.AppendRef(obsoletePrefix(r.RSE, r.MustGo(), r.Tombstone), ref)
}

// ObsoleteKeyAt returns the key, in the index of deletable replicas, of a replica that has a tombstone but
// is deleted only when its RSE needs space.
func ObsoleteKeyAt(rse uint32, tombstone int64, ref kv.Ref) []byte {
	return kv.AppendRef(obsoletePrefix(rse, false, tombstone), ref)
}

func obsoletePrefix(rse uint32, mustGo bool, tombstone int64) []byte {
	return kv.AppendNumber(kv.AppendBool(kv.IDKey(kv.TableObsolete, rse), !mustGo), uint64(max(tombstone, 0)))
}

// IndexObsolete updates the index of deletable replicas for a change of a replica. before is the zero value for a new
// replica, and after is the zero value for a deleted one.
func IndexObsolete(tx kv.Writer, ref kv.Ref, before, after *Replica) error {
	from, to := ObsoleteKey(ref, before), ObsoleteKey(ref, after)
	if string(from) == string(to) {
		return nil
	}
	if indexed, err := kv.Reached(tx, kv.Level8); err != nil || !indexed {
		return err
	}
	if from != nil {
		tx.Delete(from)
	}
	if to != nil {
		tx.Put(to, nil)
	}
	return nil
}

// ObsoleteEntry is an entry of the index of deletable replicas.
type ObsoleteEntry struct {
	File kv.Ref
	Key  []byte
}

// FirstObsolete returns up to limit replicas at an RSE whose tombstones have passed at now, oldest first,
// starting after the key after. mustGo selects the replicas to delete at once; otherwise it returns those
// deleted only when space is needed.
func FirstObsolete(v kv.View, rse uint32, mustGo bool, now int64, after []byte, limit int) (entries []ObsoleteEntry, err error) {
	low := obsoletePrefix(rse, mustGo, 0)
	prefix := len(low)
	if len(after) > 0 {
		low = append(bytes.Clone(after), 0)
	}
	err = v.Scan(low, obsoletePrefix(rse, mustGo, now+1), func(key, _ []byte) (bool, error) {
		if len(entries) >= limit {
			return false, nil
		}
		file, err := kv.ParseRef(key[prefix:])
		entries = append(entries, ObsoleteEntry{file, bytes.Clone(key)})
		return true, err
	})
	return entries, err
}

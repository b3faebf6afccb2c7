package did

import (
	"encoding/binary"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// A lost file leaves its datasets, as in Rucio. Since kv.Level11, each of them remembers the file in kv.TableLostChild,
// so that the dataset does not look complete. Entries are never deleted: ScanLostChildren skips those that are outdated.

func lostChildrenPrefix(dataset kv.Ref) []byte {
	return kv.AppendRef0([]byte{kv.TableLostChild}, dataset)
}

// rememberLost records that a DID leaves a dataset, if that DID is a lost file. d is the record of the DID.
func rememberLost(tx kv.Writer, at kv.Stamp, dataset, file kv.Ref, d *DID) error {
	if !d.Lost {
		return nil
	}
	remembers, err := kv.Reached(tx, kv.Level11)
	if remembers {
		tx.Put(kv.AppendRef(lostChildrenPrefix(dataset), file), binary.BigEndian.AppendUint64(nil, uint64(at.Time)))
	}
	return err
}

// ScanLostChildren visits the files that have left a dataset because they were lost, and that are still lost. It skips
// a file if its name or that of the dataset has been used again since.
func ScanLostChildren(v kv.View, dataset kv.Ref, visit func(file kv.Ref) (more bool, err error)) error {
	prefix := lostChildrenPrefix(dataset)
	return v.Scan(prefix, kv.PrefixEnd(prefix), func(key, value []byte) (bool, error) {
		file, err := kv.ParseRef(key[len(prefix):])
		if err != nil {
			return false, err
		}
		left, _, err := kv.ParseNumber(value)
		if err != nil {
			return false, err
		}
		d, found, err := Load(v, file)
		if err != nil || !found || !d.Lost || d.Created > int64(left) {
			return true, err
		}
		parent, err := MustLoad(v, dataset)
		if err != nil || parent.Created > int64(left) {
			return true, err
		}
		return visit(file)
	})
}

// RemembersAllLost reports whether ScanLostChildren knows every lost file of a collection. That is so if the collection
// was created at kv.Level11 or later.
func RemembersAllLost(v kv.View, collection kv.Ref) (bool, error) {
	reached, err := kv.Reached(v, kv.Level11)
	if !reached {
		return false, err
	}
	since, err := kv.Level11Time(v)
	if since == 0 {
		return err == nil, err
	}
	d, err := MustLoad(v, collection)
	return err == nil && d.Created >= since, err
}

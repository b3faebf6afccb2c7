package did

import (
	"encoding/binary"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// A lost file leaves its datasets, as in Rucio. Since feature level 11, each of these datasets records the file in
// kv.TableLostChild, so that the dataset does not look complete. A file whose content is being replaced (DID.Withdrawn)
// has such entries too. ScanLostChildren skips outdated entries.

func lostChildrenPrefix(dataset kv.Ref) []byte {
	return kv.AppendRef0([]byte{kv.TableLostChild}, dataset)
}

// rememberLost is called when a DID leaves a dataset. If the DID is a file that is lost or whose content is
// being replaced, it records the file as missing from the dataset. d is the DID's record.
func rememberLost(tx kv.Writer, at kv.Stamp, dataset, file kv.Ref, d *DID) error {
	if !d.IsBeyondRules() {
		return nil
	}
	remembers, err := kv.Reached(tx, kv.Level11)
	if remembers {
		tx.Put(kv.AppendRef(lostChildrenPrefix(dataset), file), binary.BigEndian.AppendUint64(nil, uint64(at.Time)))
	}
	return err
}

// Rejoin updates a file's datasets after the replacement of its content has begun (DID.Withdrawn), was
// cancelled or has finished. It corrects their sizes and their lists of missing files. formerBytes is the
// file's previous size. Rejoin emits an attachment event for each dataset, so that the rules above the dataset
// lock or release the file.
func Rejoin(tx changes.Tx, at kv.Stamp, file kv.Ref, d *DID, formerBytes uint64) error {
	datasets, err := ListParents(tx, file, d)
	for _, dataset := range datasets {
		p, err := MustLoad(tx, dataset)
		if err != nil {
			return err
		}
		p.Size += d.Bytes - formerBytes
		p.Revision, p.Updated = tx.Note(at, changes.EdgeChange(changes.AttachmentAdded, dataset, file, d.Type)), at.Time
		Put(tx, dataset, p)
		tx.Delete(kv.AppendRef(lostChildrenPrefix(dataset), file))
		if err := rememberLost(tx, at, dataset, file, d); err != nil {
			return err
		}
	}
	return err
}

// ScanLostChildren visits the files that are missing from a dataset: those whose content is being replaced, and
// those that were detached as lost and are still lost. The parameter of names the dataset, and the zero
// reference selects all datasets. A file is skipped if its name, or that of the dataset, has been reused since.
func ScanLostChildren(v kv.View, of kv.Ref, visit func(file kv.Ref, d *DID) (more bool, err error)) error {
	prefix := lostChildrenPrefix(of)
	if of == (kv.Ref{}) {
		prefix = prefix[:1]
	}
	return v.Scan(prefix, kv.PrefixEnd(prefix), func(key, value []byte) (bool, error) {
		dataset, rest, err := kv.ParseRef0(key[1:])
		if err != nil {
			return false, err
		}
		file, err := kv.ParseRef(rest)
		if err != nil {
			return false, err
		}
		left, _, err := kv.ParseNumber(value)
		if err != nil {
			return false, err
		}
		d, found, err := Load(v, file)
		if err != nil || !found || !d.IsBeyondRules() || d.Created > int64(left) {
			return true, err
		}
		parent, found, err := Load(v, dataset)
		if err != nil || !found || parent.Hidden || parent.Created > int64(left) {
			return true, err
		}
		return visit(file, d)
	})
}

// RemembersAllLost reports whether the catalogue has recorded every file that left a collection because it was
// lost. These records exist since feature level 11, so that is true of collections created at that level or later.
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

// RememberEarlierLoss records a lost file that the backfill of feature level 11 has found. The datasets that the file has
// left are not known, so it is recorded under the empty name in its scope.
func RememberEarlierLoss(tx kv.Writer, file kv.Ref, d *DID) {
	tx.Put(kv.AppendRef(lostChildrenPrefix(kv.Ref{Scope: file.Scope}), file), binary.BigEndian.AppendUint64(nil, uint64(d.Created)))
}

// MayHaveEarlierLoss reports whether a scope may have a lost file that left its datasets before feature level 11. That
// cannot be ruled out until the backfill has read all files.
func MayHaveEarlierLoss(v kv.View, scope uint32) (bool, error) {
	if indexed, err := kv.Indexed(v); err != nil || !indexed {
		return true, err
	}
	prefix, isLost := lostChildrenPrefix(kv.Ref{Scope: scope}), false
	err := v.Scan(prefix, kv.PrefixEnd(prefix), func(key, _ []byte) (bool, error) {
		file, err := kv.ParseRef(key[len(prefix):])
		if err != nil {
			return false, err
		}
		d, found, err := Load(v, file)
		isLost = found && d.Lost
		return !isLost, err
	})
	return isLost, err
}

package kv

import "bytes"

// Feature level 11 adds several secondary indexes. Once the cluster has reached that level, commands update them
// with every write. Records from before are added by a backfill, which reads the indexed tables once in key order.
// See catalogue/indexes.

// SystemIndexes is the name under which IndexProgress stores how far the indexes of feature level 11 have been backfilled.
const SystemIndexes = "level-11-indexes"

// Indexed reports whether the indexes of feature level 11 are complete. Until then, readers scan the source tables.
func Indexed(v View) (bool, error) {
	_, done, err := IndexProgress(v, SystemIndexes)
	return done, err
}

// IndexCovers reports whether the record with this key must already be in the secondary indexes that feature level
// 11 adds. It must once the backfill, which indexes older records in key order, has reached the key.
func IndexCovers(v View, key []byte) (bool, error) {
	last, done, err := IndexProgress(v, SystemIndexes)
	return done || bytes.Compare(key, last) <= 0, err
}

// IndexSource returns a Source that scans a range of one table through an index. Each index entry is prefix, followed
// by a record's key without its table byte. While the index is incomplete, the Source visits all records in the range.
func IndexSource(prefix []byte) Source {
	return func(v View, low, high []byte, visit func(key, value []byte) (bool, error)) error {
		indexed, err := Indexed(v)
		if err != nil {
			return err
		}
		if !indexed {
			return v.Scan(low, high, visit)
		}
		key, end := []byte{low[0]}, PrefixEnd(prefix)
		if high[0] == low[0] {
			end = append(bytes.Clone(prefix), high[1:]...)
		}
		return v.Scan(append(bytes.Clone(prefix), low[1:]...), end, func(entry, _ []byte) (bool, error) {
			key = append(key[:1], entry[len(prefix):]...)
			return VisitRecord(v, key, visit)
		})
	}
}

// VisitRecord visits the record with a key, if it exists. As in a Scan, visit may read the view.
func VisitRecord(v View, key []byte, visit func(key, value []byte) (bool, error)) (more bool, err error) {
	value, found, err := v.Get(key)
	if err != nil || !found {
		return err == nil, err
	}
	return visit(key, bytes.Clone(value))
}

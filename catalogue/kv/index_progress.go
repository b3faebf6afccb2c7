package kv

import "bytes"

// IndexProgress returns the progress of building the named index over the records that existed before it: the key
// of the last record read, and whether all records have been read.
func IndexProgress(v View, name string) (last []byte, done bool, err error) {
	b, found, err := v.Get(SystemKey(name))
	if err != nil || !found {
		return nil, false, err
	}
	r := NewRecordReader(b, SystemFormat)
	done, last = r.Bool(), bytes.Clone(r.Take(r.Uvarint()))
	return last, done, RecordError(r.Done(), "progress", name)
}

// PutIndexProgress stores the progress of building the named index over existing records: the key of the last
// record read, and whether all have been read.
func PutIndexProgress(tx Writer, name string, last []byte, done bool) {
	tx.Put(SystemKey(name), AppendString(AppendBool([]byte{SystemFormat}, done), string(last)))
}

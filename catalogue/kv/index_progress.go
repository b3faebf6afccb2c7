package kv

import "bytes"

// IndexProgress returns the progress of adding older records to the index with the given name: the key of
// the last record read, and whether all records have been read.
func IndexProgress(v View, name string) (last []byte, done bool, err error) {
	b, found, err := v.Get(SystemKey(name))
	if err != nil || !found {
		return nil, false, err
	}
	r := NewRecordReader(b, SystemFormat)
	done, last = r.Bool(), bytes.Clone(r.Take(r.Uvarint()))
	return last, done, RecordError(r.Done(), "progress", name)
}

// PutIndexProgress stores the progress that IndexProgress returns.
func PutIndexProgress(tx Writer, name string, last []byte, done bool) {
	tx.Put(SystemKey(name), AppendString(AppendBool([]byte{SystemFormat}, done), string(last)))
}

package did

import "github.com/dapple-catalogue/dapple/catalogue/kv"

// MetadataValue returns the JSON value of a key in a file's metadata record, or nil if the record lacks the key. The
// value aliases the record. Scans over millions of files use it, because it allocates nothing.
func MetadataValue(record []byte, key string) ([]byte, error) {
	r := kv.NewRecordReader(record, metadataFormat)
	for range r.Count(2) {
		if name, value := r.Bytes(), r.Bytes(); string(name) == key {
			return value, r.Err()
		}
	}
	return nil, r.Done()
}

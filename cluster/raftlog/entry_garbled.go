package raftlog

import (
	"encoding/binary"

	"github.com/hashicorp/go-msgpack/v2/codec"
	"go.etcd.io/bbolt"
)

// garbledEntries returns the indexes of the entries that are not valid MessagePack. raft-boltdb must not be asked for those:
// it allocates as many bytes as a damaged length field says, up to 4 GiB. The same pass counts all entries in sizes.
func garbledEntries(db *bbolt.DB, sizes *logSizes) (garbled []uint64, err error) {
	decoder := codec.NewDecoderBytes(nil, &codec.MsgpackHandle{})
	err = db.View(func(tx *bbolt.Tx) error {
		entries := tx.Bucket([]byte(entryBucket))
		if entries == nil {
			return nil // a crash happened before the bucket of entries was created
		}
		return entries.ForEach(func(key, value []byte) error {
			if len(key) != 8 {
				return nil
			}
			index := binary.BigEndian.Uint64(key)
			sizes.add(index, len(value))
			decoder.ResetBytes(value)
			if len(value) == 0 || decoder.Decode(&struct{}{}) != nil {
				garbled = append(garbled, index)
			}
			return nil
		})
	})
	return garbled, err
}

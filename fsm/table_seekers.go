package fsm

import (
	"bytes"
	"errors"

	"github.com/dapple-catalogue/dapple/catalogue/kv"

	"github.com/cockroachdb/pebble/v2"
)

// tableSeekers has one iterator for the DIDs and one for their metadata. Pebble's Get searches the table files and
// their index blocks again for each key, whereas an iterator stays in the blocks of the previous key.
type tableSeekers [2]*pebble.Iterator

// seekValue reads a key of one of the two tables. If served is false, the caller must read the key itself.
func (s *tableSeekers) seekValue(db pebble.Reader, key []byte) (value []byte, found, served bool, err error) {
	i := bytes.IndexByte([]byte{kv.TableDID, kv.TableMetadata}, key[0])
	if i < 0 {
		return nil, false, false, nil
	}
	if s[i] == nil {
		if s[i], err = db.NewIter(nil); err != nil {
			return nil, false, true, err
		}
	}
	if !s[i].SeekPrefixGE(key) { // the prefix is the whole key, so this uses the Bloom filters as Get does
		return nil, false, true, s[i].Error()
	}
	value, err = s[i].ValueAndErr()
	return value, err == nil, true, err
}

func (s *tableSeekers) closeAll() (err error) {
	for _, iter := range s {
		if iter != nil {
			err = errors.Join(err, iter.Close())
		}
	}
	*s = tableSeekers{}
	return err
}

package did

import (
	"bytes"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// Most DIDs are files, and their keys are interleaved with those of collections. Since feature level 9, a
// separate index lists only the collections, so that a search for them reads no files.

// CollectionKey returns the key of a collection in the index of collections.
func CollectionKey(ref kv.Ref) []byte { return kv.AppendRef([]byte{kv.TableCollection}, ref) }

// ParseCollection decodes an entry of the index of collections.
func ParseCollection(key, value []byte) (ref kv.Ref, t command.DIDType, err error) {
	if len(key) == 0 || len(value) != 1 {
		return ref, 0, kv.ErrKey
	}
	ref, err = kv.ParseRef(key[1:])
	return ref, command.DIDType(value[0]), err
}

// PutCollection adds a collection to the index of datasets and containers.
func PutCollection(tx kv.Writer, ref kv.Ref, t command.DIDType) {
	tx.Put(CollectionKey(ref), []byte{byte(t)})
}

// IndexNew adds a new DID to the index of collections if it is a dataset or container.
func IndexNew(tx kv.Writer, ref kv.Ref, t command.DIDType) error {
	if t == command.TypeFile {
		return nil
	}
	indexed, err := kv.Reached(tx, kv.Level9)
	if indexed {
		PutCollection(tx, ref, t)
	}
	return err
}

// ForgetCollection takes a collection that is deleted out of the index of datasets and containers.
func ForgetCollection(tx kv.Writer, ref kv.Ref) error {
	indexed, err := kv.Reached(tx, kv.Level9)
	if indexed {
		tx.Delete(CollectionKey(ref))
	}
	return err
}

// systemCollections names the record that stores how far the backfill of the index of collections has come.
const systemCollections = "collections"

// CollectionsIndexed returns the progress of the backfill of the index of datasets and containers: the key of the
// last DID that it has read, and whether it has read all DIDs. Below feature level 9, done is always true.
func CollectionsIndexed(v kv.View) (last []byte, done bool, err error) {
	if reached, err := kv.Reached(v, kv.Level9); err != nil || !reached {
		return nil, true, err
	}
	return kv.IndexProgress(v, systemCollections)
}

// HasCollectionIndex reports whether the index of datasets and containers is complete, so that a search can use it.
func HasCollectionIndex(v kv.View) (bool, error) {
	_, done, err := CollectionsIndexed(v)
	if err != nil || !done {
		return false, err
	}
	return kv.Reached(v, kv.Level9)
}

// IndexCollections backfills kv.TableCollection: it reads up to limit more DIDs, and adds the collections among them to
// the index. It returns how many DIDs it has read.
func IndexCollections(tx kv.Writer, limit uint32) (read uint32, err error) {
	last, done, err := CollectionsIndexed(tx)
	if err != nil || done {
		return 0, err
	}
	table := []byte{kv.TableDID}
	low := table
	if len(last) > 0 {
		low = append(bytes.Clone(last), 0)
	}
	type collection struct {
		ref kv.Ref
		t   command.DIDType
	}
	var found []collection
	err = tx.Scan(low, kv.PrefixEnd(table), func(key, value []byte) (bool, error) {
		last = append(last[:0], key...)
		read++
		t := TypeOf(value)
		if t == command.TypeFile {
			return read < limit, nil
		}
		ref, err := kv.ParseRef(key[len(table):])
		found = append(found, collection{ref, t})
		return read < limit, err
	})
	if err != nil {
		return read, err
	}
	for _, c := range found {
		PutCollection(tx, c.ref, c.t)
	}
	kv.PutIndexProgress(tx, systemCollections, last, read < limit)
	return read, nil
}

package catalogue

import (
	"bytes"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
)

// systemPaths names the system record that stores how far the backfill of the index of normalized replica paths
// (indexPaths) has progressed.
const systemPaths = "plain-paths"

// PathsIndexed returns the progress of backfilling the index of normalized paths: the key of the last path read, and
// whether all paths have been read. Below feature level 9, done is always true.
func PathsIndexed(v kv.View) (last []byte, done bool, err error) {
	if reached, err := kv.Reached(v, kv.Level9); err != nil || !reached {
		return nil, true, err
	}
	return kv.IndexProgress(v, systemPaths)
}

// indexPaths continues to build the index of normalized replica paths (kv.TablePlainPath): it reads up to limit
// more of the existing paths, and indexes them. It returns how many paths it has read.
func indexPaths(tx kv.Writer, limit uint32) (read uint32, err error) {
	last, done, err := PathsIndexed(tx)
	if err != nil || done {
		return 0, err
	}
	table := []byte{kv.TableRSEPath}
	low := table
	if len(last) > 0 {
		low = append(bytes.Clone(last), 0)
	}
	type written struct {
		element uint32
		path    string
		file    kv.Ref
	}
	var paths []written
	err = tx.Scan(low, kv.PrefixEnd(table), func(key, value []byte) (bool, error) {
		last = append(last[:0], key...)
		read++
		element, path, err := kv.ParseID(key[len(table):])
		if err != nil {
			return false, err
		}
		file, err := kv.ParseRef(value)
		if names.PlainPath(string(path)) != string(path) {
			paths = append(paths, written{element, string(path), file})
		}
		return read < limit, err
	})
	if err != nil {
		return read, err
	}
	for _, p := range paths {
		if err := did.PutPath(tx, p.element, p.path, p.file); err != nil {
			return read, err
		}
	}
	kv.PutIndexProgress(tx, systemPaths, last, read < limit)
	return read, nil
}

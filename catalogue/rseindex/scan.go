package rseindex

import (
	"iter"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// Source returns a scan of the DID table (kv.TableDID) that visits only the files with a replica at one of the
// RSEs. While the index of files by RSE is incomplete, it
// visits all DIDs, so the caller must check each record.
func Source(rses []uint32) kv.Source {
	return func(v kv.View, low, high []byte, visit func(key, value []byte) (bool, error)) error {
		indexed, err := kv.Indexed(v)
		if err != nil || len(rses) == 0 {
			return err
		}
		if !indexed {
			return v.Scan(low, high, visit)
		}
		var lists []refs
		for _, rse := range rses {
			lists = append(lists, listTable(v, kv.TableRSERun, rse, low[1:]), listTable(v, kv.TableRSEFile, rse, low[1:]))
		}
		var key []byte
		for ref, err := range mergeLists(lists) {
			if err != nil {
				return err
			}
			key = append(append(key[:0], kv.TableDID), ref...)
			if string(key) >= string(high) {
				return nil
			}
			if more, err := kv.VisitRecord(v, key, visit); err != nil || !more {
				return err
			}
		}
		return nil
	}
}

// refs is a sorted sequence of references to files, each a scope id and a name as kv.AppendRef encodes them.
type refs = iter.Seq2[string, error]

// listTable lists the files that have a replica at an RSE, starting at the encoded file reference from. table is
// one of the two indexes of files by RSE: kv.TableRSEFile or kv.TableRSERun.
func listTable(v kv.View, table byte, rse uint32, from []byte) refs {
	return kv.Rows(func(yield func(string) bool) error {
		prefix := kv.IDKey(table, rse)
		return v.Scan(slices.Concat(prefix, from), kv.PrefixEnd(prefix), func(key, value []byte) (bool, error) {
			entries, err := Entries(key, value)
			for _, entry := range entries {
				if err == nil && entry[rseBytes:] >= string(from) && !yield(entry[rseBytes:]) {
					return false, nil
				}
			}
			return true, err
		})
	})
}

// mergeLists returns the references of all lists in order, each once.
func mergeLists(lists []refs) refs {
	if len(lists) == 1 {
		return lists[0]
	}
	return kv.Rows(func(yield func(string) bool) error {
		next, stop := iter.Pull2(mergeLists(lists[len(lists)/2:]))
		defer stop()
		other, failed, more := next()
		for ref, err := range mergeLists(lists[:len(lists)/2]) {
			if err != nil {
				return err
			}
			for ; more && failed == nil && other <= ref; other, failed, more = next() {
				if other != ref && !yield(other) {
					return nil
				}
			}
			if failed != nil || !yield(ref) {
				return failed
			}
		}
		for more && failed == nil && yield(other) {
			other, failed, more = next()
		}
		return failed
	})
}

// Entries decodes a record of the index of files by RSE into entries, each an encoded RSE id, scope id and file
// name. A record of kv.TableRSEFile holds one entry, and a record of kv.TableRSERun may hold several.
func Entries(key, value []byte) ([]string, error) {
	if key[0] == kv.TableRSEFile {
		return []string{string(key[1:])}, nil
	}
	return run{string(key[1:]), value}.decodeEntries()
}

// Has reports whether the index has a file at an RSE.
func Has(v kv.View, rse uint32, file kv.Ref) (bool, error) {
	entry := entryOf(new(kv.TextArena), rse, file)
	if _, found, err := v.Get(kv.TextKey(kv.TableRSEFile, entry)); err != nil || found {
		return found, err
	}
	r, _, err := findRun(v, []string{entry})
	if err != nil {
		return false, err
	}
	held, err := r.decodeEntries()
	return slices.Contains(held, entry), err
}

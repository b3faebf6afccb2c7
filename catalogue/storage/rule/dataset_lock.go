package rule

import (
	"encoding/binary"
	"fmt"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// DatasetLock is the lock of a rule on a dataset. It records the RSEs that were chosen for the dataset's files.
// Rule.LockState returns its state.
type DatasetLock struct {
	// Dataset and Rule identify the lock. They are stored in the key of its record, not in the value.
	Dataset kv.Ref
	Rule    uint64
	// Created is the log time at which the lock was created, in microseconds.
	Created int64
	// RSEs are the internal ids of the RSEs that the rule has chosen for the dataset's files, in the order of
	// choice.
	RSEs []uint32
}

const datasetLockFormat = 1

func datasetLockPrefix(dataset kv.Ref) []byte {
	return kv.AppendRef0([]byte{kv.TableDatasetLock}, dataset)
}

func datasetLockKey(dataset kv.Ref, rule uint64) []byte {
	return kv.AppendNumber(datasetLockPrefix(dataset), rule)
}

// IndexKeys returns the keys of the lock in the two indexes of dataset locks by RSE.
func (l *DatasetLock) IndexKeys() (keys [][]byte) {
	for _, rse := range l.RSEs {
		byDataset := kv.AppendNumber(kv.AppendRef0(kv.IDKey(kv.TableRSELock, rse), l.Dataset), l.Rule)
		byRule := kv.AppendRef(kv.AppendNumber(kv.IDKey(kv.TableRSERule, rse), l.Rule), l.Dataset)
		keys = append(keys, byDataset, byRule)
	}
	return keys
}

// IndexDatasetLock adds a stored lock to the indexes by RSE.
func IndexDatasetLock(tx kv.Writer, key, value []byte) error {
	l, err := ParseDatasetLock(key, value)
	for _, key := range l.IndexKeys() {
		tx.Put(key, nil)
	}
	return err
}

// reindexDatasetLock updates the indexes of dataset locks by RSE after the RSEs of a lock have changed: it deletes
// the entries for the RSEs in from, and adds entries for those in to.
func (s *settler) reindexDatasetLock(l DatasetLock, from, to []uint32) {
	if !s.level11 {
		return
	}
	l.RSEs = from
	for _, key := range l.IndexKeys() {
		s.tx.Delete(key)
	}
	l.RSEs = to
	for _, key := range l.IndexKeys() {
		s.tx.Put(key, nil)
	}
}

// AppendDatasetLock appends the record of a lock, which ParseDatasetLock reads.
func AppendDatasetLock(b []byte, l *DatasetLock) []byte {
	b = binary.AppendVarint(append(b, datasetLockFormat), l.Created)
	b = binary.AppendUvarint(b, uint64(len(l.RSEs)))
	for _, rse := range l.RSEs {
		b = binary.AppendUvarint(b, uint64(rse))
	}
	return b
}

// ParseDatasetLock decodes a lock from its key and its value.
func ParseDatasetLock(key, value []byte) (l DatasetLock, err error) {
	dataset, rest, err := kv.ParseRef0(key[1:])
	if err != nil {
		return l, err
	}
	rule, _, err := kv.ParseNumber(rest)
	if err != nil {
		return l, err
	}
	r := kv.NewRecordReader(value, datasetLockFormat)
	l = DatasetLock{Dataset: dataset, Rule: rule, Created: r.Varint()}
	for range r.Count(1) {
		l.RSEs = append(l.RSEs, r.Uint32())
	}
	if err := r.Done(); err != nil {
		return l, fmt.Errorf("lock of rule %d on %d:%s: %w", rule, dataset.Scope, dataset.Name, err)
	}
	return l, nil
}

// loadDatasetLock returns the lock of a rule on a dataset, or false if there is none.
func loadDatasetLock(v kv.View, dataset kv.Ref, rule uint64) (DatasetLock, bool, error) {
	key := datasetLockKey(dataset, rule)
	b, found, err := v.Get(key)
	if err != nil || !found {
		return DatasetLock{}, false, err
	}
	l, err := ParseDatasetLock(key, b)
	return l, err == nil, err
}

// DatasetLocks returns the locks on a dataset, the oldest rule first.
func DatasetLocks(v kv.View, dataset kv.Ref) ([]DatasetLock, error) {
	return kv.Collect(DatasetLocksOf(v, dataset))
}

// Package indexes backfills the indexes of feature level 11 from the records that were written before that level.
//
// The leader does this in bounded steps. The packages that own the records maintain and read the indexes.
package indexes

import (
	"bytes"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/rseindex"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/catalogue/storage/trash"
	"github.com/dapple-catalogue/dapple/command"
)

// source is a table whose records the backfill must index. The function add writes the index entries of one record.
// These entries may exist already.
type source struct {
	table byte
	add   func(tx kv.Writer, key, value []byte) error
}

// listSources returns the tables to index, in the order of their keys.
func listSources(files *fileEntries) []source {
	return []source{
		{kv.TableDID, files.add},
		{kv.TableRule, rule.IndexRecord},
		{kv.TableDatasetLock, rule.IndexDatasetLock},
		{kv.TableTrash, trash.IndexRecord},
	}
}

// bytesPerRecord makes large records count for more against the limit on one step of the index backfill. BackfillAll
// counts a record as one, plus one per bytesPerRecord bytes of its value, because a file with many replicas has
// many index entries.
const bytesPerRecord = 64

// countIndexed names the stored counter of the replicas that the index backfill (BackfillAll) has processed so far.
const countIndexed = "indexed-replicas"

// Due reports whether the cluster has reached feature level 11, and existing records must still be added to the
// indexes that this level introduces.
func Due(v kv.View) (bool, error) {
	if reached, err := kv.Reached(v, kv.Level11); err != nil || !reached {
		return false, err
	}
	done, err := kv.Indexed(v)
	return !done, err
}

// Percent estimates the progress of the index backfill (BackfillAll), from 0 to 99. It returns nil if no backfill is due.
func Percent(v kv.View) (*int, error) {
	if due, err := Due(v); err != nil || !due {
		return nil, err
	}
	all, err := rse.CountReplicas(v)
	if err != nil {
		return nil, err
	}
	read, err := kv.SystemCount(v, countIndexed)
	return new(int(min(100*read/max(all, 1), 99))), err
}

// BackfillAll executes command.IndexLifetimes, which fills all indexes, despite its name. It first continues the
// indexes of catalogue.BackfillIndexes. It then adds up to c.Limit more records to the indexes of feature level 11.
func BackfillAll(tx changes.Tx, at kv.Stamp, c *command.IndexLifetimes) ([]byte, error) {
	if _, err := catalogue.BackfillIndexes(tx, at, c); err != nil {
		return nil, err
	}
	if due, err := Due(tx); err != nil || !due {
		return nil, err
	}
	last, _, err := kv.IndexProgress(tx, kv.SystemIndexes)
	if err != nil {
		return nil, err
	}
	left, files := int(c.Limit), &fileEntries{}
	for _, source := range listSources(files) {
		low, high := []byte{source.table}, []byte{source.table + 1}
		if left <= 0 || bytes.Compare(last, high) >= 0 {
			continue
		}
		if bytes.Compare(last, low) >= 0 {
			low = append(bytes.Clone(last), 0)
		}
		err := tx.Scan(low, high, func(key, value []byte) (bool, error) {
			last, left = bytes.Clone(key), left-1-len(value)/bytesPerRecord
			return left > 0, source.add(tx, last, bytes.Clone(value))
		})
		if err != nil {
			return nil, err
		}
	}
	if left > 0 {
		last = nil
	}
	kv.PutIndexProgress(tx, kv.SystemIndexes, last, left > 0)
	return nil, files.write(tx)
}

// fileEntries collects the entries for the index of files by RSE during one step of the backfill, so that adjacent
// entries are stored together.
type fileEntries struct {
	batch    rseindex.Batch
	replicas uint64
	file     did.DID
}

func (f *fileEntries) add(tx kv.Writer, key, value []byte) error {
	ref, err := kv.ParseRef(key[1:])
	if err == nil {
		err = did.ParseRecordInto(&f.file, value)
	}
	if err == nil && f.file.Lost {
		did.RememberEarlierLoss(tx, ref, &f.file)
	}
	for i := range f.file.Replicas {
		f.batch.Add(f.file.Replicas[i].RSE, ref)
		f.replicas++
	}
	return err
}

func (f *fileEntries) write(tx kv.Writer) error {
	read, err := kv.SystemCount(tx, countIndexed)
	if err != nil {
		return err
	}
	kv.PutSystemCount(tx, countIndexed, read+f.replicas)
	return f.batch.Write(tx)
}

package rewind

import (
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/storage/trash"
)

// rewindTrashEntry caps the time at which a file went to the trash, after the log time was set back. The file is
// not purged earlier as a result, because a purge also requires that the mover's clock shows the entry as expired.
func (r rewinder) rewindTrashEntry(key, value []byte) error {
	id, _, err := kv.ParseNumber(key[1:])
	if err != nil {
		return err
	}
	e, err := trash.ParseEntry(id, value)
	if err != nil {
		return err
	}
	was, until := *e, r.now
	if e.Lease != 0 {
		until += longestLease
	}
	if deleted := capTimes(r.now, &e.Deleted, &e.SupersededCopyOf, &e.Tried, &e.LastAttached); capTimes(until, &e.Until) || deleted {
		trash.Replace(r.tx, &was, e)
	}
	return nil
}

// rewindTrashSnapshot caps the times in the saved records of a trashed file, after the log time was set back. They
// must change in the same way as those in the DID's own record, so that a restore still recognizes the file.
func (r rewinder) rewindTrashSnapshot(key, value []byte) error {
	s, err := trash.ParseSnapshot(value)
	if err != nil {
		return err
	}
	if replica := &s.DID.Replicas[0]; capTimes(r.now, &s.DID.Created, &s.DID.Updated, &replica.Created, &replica.Updated, &replica.Written) {
		r.tx.Put(key, trash.AppendSnapshot(nil, s))
	}
	return nil
}

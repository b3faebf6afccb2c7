package job

import (
	"cmp"
	"math"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/metaindex"
	"github.com/dapple-catalogue/dapple/catalogue/storage/trash"
	"github.com/dapple-catalogue/dapple/command"
)

// A rename gives the old and the new name one GUID. This file finds the present name of a deleted copy's file by that
// GUID. The search is not bounded tightly enough for apply, so only the node that responds to a request runs it.

const (
	// guidLooks is the maximum number of files with one GUID that a search examines.
	guidLooks = 1000
	// quickChunks is the number of chunks in the queue of the metadata index above which a quick search gives up.
	quickChunks = 16
)

// searchEffort says whether a search by GUID may give up. Each search reads the whole queue of the metadata index,
// which has up to 24 MiB during a bulk registration.
type searchEffort int

const (
	thoroughSearch searchEffort = iota
	// quickSearch is for callers that handle many entries, and destroy no renamed file if they miss its new name.
	quickSearch
)

// presentFile is the file whose copies may replace a deleted copy.
type presentFile struct {
	*did.DID
	ref kv.Ref
	// former is the last record of the file under its old name, or nil if the file was not renamed.
	former *did.DID
}

// findPresentFile returns the file that has a name and was created at a log time, under its present name. If there is
// none, it returns any file with that name, or nil.
func findPresentFile(v kv.View, ref kv.Ref, created int64, effort searchEffort) (*presentFile, error) {
	if ref.Name == "" {
		return nil, nil
	}
	d, found, err := did.Load(v, ref)
	if err != nil {
		return nil, err
	}
	var named *presentFile
	if found {
		if named = (&presentFile{DID: d, ref: ref}); d.Created == created && isWanted(d) {
			return named, nil
		}
	}
	last, err := lastRecords(v, ref, d, created, effort)
	if err != nil {
		return nil, err
	}
	if last == nil {
		return named, nil
	}
	renamed, err := findRenamed(v, ref, last, effort)
	if err != nil {
		return nil, err
	}
	if renamed != nil {
		return renamed, nil
	}
	return named, nil
}

// lastRecords returns the latest known record and metadata of the file that has a name and was created at a log time,
// or nil. d is the file that has the name now, or nil. An entry from before a rename lacks the GUID, which the entries
// of the rename have.
func lastRecords(v kv.View, ref kv.Ref, d *did.DID, created int64, effort searchEffort) (last *trash.Snapshot, _ error) {
	if d != nil && d.Created == created {
		meta, err := did.LoadMetadata(v, ref, d)
		return &trash.Snapshot{DID: d, Meta: meta}, err
	}
	looks := entriesPerFile
	for e, err := range trash.Named(v, ref, 0) {
		if err != nil {
			return nil, err
		}
		if looks--; looks < 0 {
			if effort == quickSearch {
				return last, nil
			}
			later, err := lastRecordsFrom(v, ref, e.ID, created)
			return cmp.Or(later, last), err
		}
		if !e.IsReplica() {
			continue
		}
		s, err := trash.LoadSnapshot(v, e.ID)
		if err != nil {
			return nil, err
		}
		if s.DID.Created == created {
			last = s
		}
	}
	return last, nil
}

// lastRecordsFrom is lastRecords for the trash entries from an id on, of which a name can have any number. The files with
// one name follow each other in the order of their creation, unless a restore has brought an earlier one back. So it
// tries the name's newest entry, and then the last one before those of later files.
func lastRecordsFrom(v kv.View, ref kv.Ref, from uint64, created int64) (*trash.Snapshot, error) {
	for _, createdBy := range [...]int64{math.MaxInt64, created} {
		s, err := bisectSnapshots(v, ref, from, createdBy)
		if err != nil {
			return nil, err
		}
		if s != nil && s.DID.Created == created {
			return s, nil
		}
	}
	return nil, nil
}

// bisectSnapshots returns the last snapshot, from an id on, of the files with a name that were created by a log time.
func bisectSnapshots(v kv.View, ref kv.Ref, from uint64, createdBy int64) (last *trash.Snapshot, _ error) {
	for low, high := from, uint64(math.MaxUint64); low < high; {
		middle := low + (high-low)/2
		id, s, err := nextSnapshot(v, ref, middle)
		if err != nil {
			return nil, err
		}
		if s != nil && s.DID.Created <= createdBy {
			last, low = s, id+1
		} else {
			high = middle
		}
	}
	return last, nil
}

// nextSnapshot returns the id and the snapshot of a name's first trashed replica from an id on, or a nil snapshot.
func nextSnapshot(v kv.View, ref kv.Ref, from uint64) (uint64, *trash.Snapshot, error) {
	for e, err := range trash.Named(v, ref, from) {
		if err != nil {
			return 0, nil, err
		}
		if e.IsReplica() {
			s, err := trash.LoadSnapshot(v, e.ID)
			return e.ID, s, err
		}
	}
	return 0, nil, nil
}

// findRenamed returns a wanted or lost file with another name than ref, and with the owner and the GUID of old, or nil.
func findRenamed(v kv.View, ref kv.Ref, old *trash.Snapshot, effort searchEffort) (renamed *presentFile, _ error) {
	guid, _ := did.FindMetadata(old.Meta, metaindex.GUID)
	if guid == "" {
		return nil, nil
	}
	indexed, err := metaindex.Has(v, metaindex.GUID)
	if err != nil {
		return nil, err
	}
	if !indexed {
		return nil, nil
	}
	queue, err := metaindex.GetQueue(v)
	if err != nil {
		return nil, err
	}
	if effort == quickSearch && queue.End-queue.Head > quickChunks {
		return nil, nil
	}
	text, _ := did.TextOf(guid)
	terms, low, looks := []metaindex.Term{did.SearchTerm(metaindex.GUID, text, command.TypeFile)}, []byte{kv.TableDID}, guidLooks
	err = metaindex.Lookup{Terms: terms}.Scan(v, low, kv.PrefixEnd(low), func(key, record []byte) (bool, error) {
		other, err := kv.ParseRef(key[1:])
		if err != nil {
			return false, err
		}
		d, err := did.ParseRecord(record)
		if err != nil {
			return false, err
		}
		if looks--; other == ref || d.Account != old.DID.Account || !isWanted(d) && !d.Lost {
			return looks > 0, nil
		}
		meta, err := did.LoadMetadata(v, other, d)
		if has, _ := did.FindMetadata(meta, metaindex.GUID); has == guid {
			renamed = &presentFile{d, other, old.DID}
		}
		return renamed == nil && looks > 0, err
	})
	return renamed, err
}

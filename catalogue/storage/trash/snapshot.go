package trash

import (
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// MaxDatasets is the maximum number of datasets to which a restore reattaches a file.
const MaxDatasets = 1000

// Snapshot holds the catalogue's data about a file at the time that one of its replicas went to the trash.
type Snapshot struct {
	// DID is the file's record, with only the trashed replica.
	DID      *did.DID
	Meta     []did.MetadataEntry
	Datasets []kv.Ref
	// Exempt is set, since feature level 18, if the requested restore needs no quota of the replica's registrant.
	Exempt bool
}

// TakeSnapshot returns the catalogue data that is needed to restore a file from the trash: its record, its metadata
// and its datasets. The record keeps only d.Replicas[i], the replica that goes to the trash.
func TakeSnapshot(v kv.View, ref kv.Ref, d *did.DID, i int) (s *Snapshot, err error) {
	kept := *d
	kept.Replicas = d.Replicas[i : i+1]
	s = &Snapshot{DID: &kept}
	if s.Meta, err = did.LoadMetadata(v, ref, d); err != nil {
		return nil, err
	}
	if s.Datasets, err = did.FirstParents(v, ref, d, kv.Ref{}, MaxDatasets); err != nil || len(s.Datasets) < MaxDatasets {
		return s, err
	}
	// The file is in too many datasets to save them all for its restore from the trash. Prefer those in the file's
	// own scope, because any account can attach the file to datasets in other scopes.
	own, err := did.FirstParents(v, ref, d, kv.Ref{Scope: ref.Scope}, MaxDatasets)
	isOwn := func(dataset kv.Ref) bool { return dataset.Scope == ref.Scope }
	own = slices.DeleteFunc(own, func(dataset kv.Ref) bool { return !isOwn(dataset) })
	s.Datasets = append(own, slices.DeleteFunc(s.Datasets, isOwn)...)[:MaxDatasets]
	return s, err
}

const (
	snapshotFormat = 1
	// snapshotFormatExempt has the same fields, and stands for Snapshot.Exempt.
	snapshotFormatExempt = 2
)

// SnapshotKey returns the store key of the Snapshot, the saved catalogue data of a file, for the trash entry id.
func SnapshotKey(id uint64) []byte { return kv.AppendNumber([]byte{kv.TableTrashSnapshot}, id) }

// AppendSnapshot encodes the saved catalogue data of a file in the trash, and appends it to b.
func AppendSnapshot(b []byte, s *Snapshot) []byte {
	format := byte(snapshotFormat)
	if s.Exempt {
		format = snapshotFormatExempt
	}
	b = kv.AppendString(append(b, format), string(did.AppendRecord(nil, s.DID)))
	b = kv.AppendString(b, string(did.AppendMetadata(nil, s.Meta)))
	return appendRefs(b, s.Datasets)
}

func appendRefs(b []byte, refs []kv.Ref) []byte {
	b = binary.AppendUvarint(b, uint64(len(refs)))
	for _, ref := range refs {
		b = kv.AppendString(binary.AppendUvarint(b, uint64(ref.Scope)), ref.Name)
	}
	return b
}

func readRefs(r *kv.RecordReader) (refs []kv.Ref) {
	for range r.Count(2) {
		refs = append(refs, kv.Ref{Scope: r.Uint32(), Name: r.Text()})
	}
	return refs
}

// ParseSnapshot decodes the saved catalogue data of a file in the trash.
func ParseSnapshot(b []byte) (s *Snapshot, err error) {
	r := kv.NewRecordReader(b, snapshotFormatExempt)
	record, meta := r.Take(r.Uvarint()), r.Take(r.Uvarint())
	s = &Snapshot{Exempt: len(b) > 0 && b[0] == snapshotFormatExempt}
	s.Datasets = readRefs(r)
	if err = r.Done(); err == nil {
		s.DID, err = did.ParseRecord(record)
	}
	if err == nil {
		s.Meta, err = did.ParseMetadata(meta)
	}
	if err == nil && len(s.DID.Replicas) != 1 {
		err = kv.ErrRecord
	}
	return s, err
}

// LoadSnapshot returns the catalogue data of a file that was saved with the trash entry id. The entry must be that
// of a deleted replica, because other trash entries have no snapshot.
func LoadSnapshot(v kv.View, id uint64) (*Snapshot, error) {
	b, _, err := v.Get(SnapshotKey(id))
	if err != nil {
		return nil, err
	}
	s, err := ParseSnapshot(b)
	if err != nil {
		return nil, fmt.Errorf("snapshot of entry %d of the trash: %w", id, err)
	}
	return s, nil
}

// maxEntriesPerFile is the maximum number of trash entries of one file that are examined when a dataset that
// contained the file is restored (see AddDataset).
const maxEntriesPerFile = 100

// AddDataset adds a dataset that is being restored to the snapshots of a trashed file, so that restoring the file
// attaches it again. attached is the log time at which the file was attached, which distinguishes it from other
// files that had the same name. AddDataset returns the number of bytes of snapshots that it has read.
func AddDataset(tx kv.Writer, file, dataset kv.Ref, attached int64) (read int, err error) {
	var entries []*Entry
	looks := maxEntriesPerFile
	for e, err := range Named(tx, file, 0) {
		if err != nil {
			return 0, err
		}
		if e.IsReplica() && e.Deleted >= attached {
			entries = append(entries, e)
		}
		if looks--; looks == 0 {
			break
		}
	}
	for _, e := range entries {
		s, err := LoadSnapshot(tx, e.ID)
		if err != nil {
			return 0, err
		}
		if s.DID.Created <= attached {
			if err := rememberRestored(tx, e, dataset); err != nil {
				return 0, err
			}
		}

		// A snapshot lists at most MaxDatasets datasets. If the list is full, only a dataset in the file's own scope
		// may displace another, because any account can attach the file to datasets in other scopes.
		adds := s.DID.Created <= attached && !slices.Contains(s.Datasets, dataset) && (len(s.Datasets) < MaxDatasets || dataset.Scope == file.Scope)
		if adds {
			s.Datasets = append([]kv.Ref{dataset}, s.Datasets[:min(len(s.Datasets), MaxDatasets-1)]...)
		}
		record := AppendSnapshot(nil, s)
		if read += len(record); adds {
			tx.Put(SnapshotKey(e.ID), record)
		}
	}
	return read, nil
}

package trash

import (
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/metaindex"
	"github.com/dapple-catalogue/dapple/catalogue/unicode15"
	"github.com/dapple-catalogue/dapple/command"
)

// A rename gives both names one GUID, and gives up the replicas of the old name. Their entries rely on the copies of the
// new name, so the deletion of that name would leave them as last copies for ever. Since feature level 20, they inherit the
// mark when the last entry of the deleted file is purged. The deletion can then no longer be undone, so nothing has to
// take that mark back.

const (
	// maxGUIDBytes bounds the keys of kv.TableTrashGUID.
	maxGUIDBytes = 64
	// formerNameLooks is the maximum number of entries with one GUID that a purge examines. Further ones stay protected.
	formerNameLooks = 100
)

func guidPrefix(owner uint32, guid string) []byte {
	return kv.AppendString(kv.IDKey(kv.TableTrashGUID, owner), guid)
}

// GUIDKey returns the key that the entry has in kv.TableTrashGUID if GUID is set.
func (e *Entry) GUIDKey() []byte { return kv.AppendNumber(guidPrefix(e.Owner, e.GUID), e.ID) }

// NoteGUID sets GUID in the new entry of a replica that was given up as a rename does it: by a tombstone or by detaching,
// with the file in no dataset. Call it from feature level 20 on.
func (e *Entry) NoteGUID(s *Snapshot) {
	isGivenUp := e.Release.Cause == command.DeletedByTombstone || e.Release.Cause == command.DeletedByDetaching
	if !isGivenUp || e.Deliberate || len(s.Datasets) > 0 {
		return
	}

	if guid, _ := did.FindMetadata(s.Meta, metaindex.GUID); len(guid) <= maxGUIDBytes {
		e.GUID = guid
	}
}

// MarkFormerNames marks the entries that the file of a marked entry has under former names, if no other entry has its
// content. They keep their time. Call it just before the purged entry is deleted. It stops when Work reaches limit.
func (s *EntrySearch) MarkFormerNames(tx kv.Writer, purged *Entry, limit int) error {
	if !purged.Deliberate || !purged.IsReplica() || s.Work >= limit {
		return nil
	}
	renamed, created, err := s.findTwins(purged)
	if err != nil {
		return err
	}
	if len(renamed) == 0 {
		return nil
	}

	remains, err := s.outlasts(purged, created)
	if err != nil {
		return err
	}
	if remains {
		return nil
	}

	for _, e := range renamed {
		if s.Work >= limit {
			break
		}
		if err := s.markFormerName(tx, e, purged, created); err != nil {
			return err
		}
	}
	return nil
}

// findTwins returns the unmarked entries in kv.TableTrashGUID with the owner, the GUID and the content of a replica's
// entry. It also returns the log time at which that entry's file was created.
func (s *EntrySearch) findTwins(of *Entry) (twins []*Entry, created int64, _ error) {
	hasAny, err := kv.HasPrefix(s.View, kv.IDKey(kv.TableTrashGUID, of.Owner))
	if err != nil {
		return nil, 0, err
	}
	if !hasAny {
		return nil, 0, nil
	}

	snapshot, err := s.loadSnapshot(of)
	if err != nil {
		return nil, 0, err
	}
	guid, _ := did.FindMetadata(snapshot.Meta, metaindex.GUID)

	prefix, looks := guidPrefix(of.Owner, guid), formerNameLooks
	for e, err := range entriesInRange(s.View, prefix, kv.PrefixEnd(prefix)) {
		if err != nil {
			return nil, 0, err
		}
		s.Work++
		if !e.Deliberate && e.hasContentOf(of) {
			twins = append(twins, e)
		}
		if looks--; looks == 0 {
			break
		}
	}
	return twins, snapshot.DID.Created, nil
}

// outlasts reports whether the file of a purged entry is still in the catalogue, or has another entry with that content.
func (s *EntrySearch) outlasts(purged *Entry, created int64) (bool, error) {
	exists, err := s.isInCatalogue(purged.File, created)
	if err != nil {
		return false, err
	}

	entries, err := s.marked(purged.File, created)
	hasContent := func(e *Entry) bool { return e.ID != purged.ID && e.hasContentOf(purged) }
	return exists || slices.ContainsFunc(entries, hasContent), err
}

// markFormerName marks those entries of twin's file that have the content of the purged entry. That file must be older than
// the deleted one, which was created at a log time, and must not be in use.
func (s *EntrySearch) markFormerName(tx kv.Writer, twin, purged *Entry, deletedCreated int64) error {
	entries, created, err := s.OfSameFile(twin)
	if err != nil {
		return err
	}
	exists, err := s.isInCatalogue(twin.File, created)
	if err != nil {
		return err
	}

	isWanted := func(e *Entry) bool { return e.Task == TaskRestore || len(e.FormerDatasets) > 0 }
	if created >= deletedCreated || exists || slices.ContainsFunc(entries, isWanted) {
		return nil
	}

	for _, e := range entries {
		if e.Deliberate || !e.hasContentOf(purged) {
			continue
		}

		e.Deliberate = true
		if e.Task == TaskNone {
			e.Until, e.Tried, e.Pause, e.Error = 0, 0, 0, ""
		}
		if err := Put(tx, e); err != nil {
			return err
		}
	}
	return nil
}

// isInCatalogue reports whether the catalogue has the file that has a name and was created at a log time.
func (s *EntrySearch) isInCatalogue(file kv.Ref, created int64) (bool, error) {
	s.Work++
	d, found, err := did.Load(s.View, file)
	return found && d.Created == created, err
}

// hasContentOf reports whether two entries have the same size, share a checksum, and differ in none.
func (e *Entry) hasContentOf(other *Entry) bool {
	sharesChecksum := false
	for _, pair := range [...][2]string{{e.Adler32, other.Adler32}, {e.MD5, other.MD5}, {e.SHA256, other.SHA256}} {
		if pair[0] == "" || pair[1] == "" {
			continue
		}
		if !unicode15.EqualFold(pair[0], pair[1]) {
			return false
		}
		sharesChecksum = true
	}
	return sharesChecksum && e.Bytes == other.Bytes
}

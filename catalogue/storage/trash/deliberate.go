package trash

import (
	"iter"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
)

// Since feature level 20, a deliberate deletion marks a file (did.DID.Deleted), so that its last copy can expire. The
// file's record goes with its last replica, so each of its entries has the mark too (Entry.Deliberate). Only Mark and
// Unmark change both. MarkFormerNames marks the entries of records that have left.

const (
	// markLooks is the maximum number of a name's entries that a deletion examines. Further ones stay protected.
	markLooks = 1000
	// unmarkLooks is the maximum number of marked entries that a command examines for one name. It leaves room for the
	// entries that a file gets after its deletion.
	unmarkLooks = 5 * markLooks
	// namesakeLooks is the number of entries of earlier files with a name that a search skips before it bisects.
	namesakeLooks = 20
	// bisectionWork is the cost of that bisection, in records.
	bisectionWork = 64
	// snapshotBytesPerRecord converts the size of a snapshot into records.
	snapshotBytesPerRecord = 2 << 10
)

func deliberatePrefix(file kv.Ref) []byte {
	return kv.AppendRef0([]byte{kv.TableTrashDeliberate}, file)
}

// DeliberateKey returns the key that the entry has in kv.TableTrashDeliberate while Deliberate is set.
func (e *Entry) DeliberateKey() []byte { return kv.AppendNumber(deliberatePrefix(e.File), e.ID) }

// indexDeliberate updates kv.TableTrashDeliberate. was is nil for a new entry, and e for a deleted one.
func indexDeliberate(tx kv.Writer, was, e *Entry) {
	wasMarked, isMarked := was != nil && was.Deliberate, e != nil && e.Deliberate
	switch {
	case isMarked && !wasMarked:
		tx.Put(e.DeliberateKey(), nil)
	case wasMarked && !isMarked:
		tx.Delete(was.DeliberateKey())
	}
}

// EntrySearch finds the entries of one file, and not those of other files with its name.
type EntrySearch struct {
	View kv.View
	// Work is the cost of the searches so far, in records.
	Work int
}

// ToMark returns the entries that the deletion of a file lets expire. created is the log time of the file's creation.
// A held entry does not expire at any RSE, and an emptied one needs no mark.
func (s *EntrySearch) ToMark(file kv.Ref, created int64) (found []*Entry, _ error) {
	looks := markLooks
	for e, err := range s.since(file, created, Named) {
		if err != nil {
			return nil, err
		}
		if looks--; looks < 0 {
			break
		}
		if e.IsHeld() || e.Task == TaskPurge {
			continue
		}

		own, err := s.fileCreated(e)
		if err != nil {
			return nil, err
		}
		if own == created {
			found = append(found, e)
		}
	}
	return found, nil
}

// marked returns the marked entries of the file that has a name and was created at a log time.
func (s *EntrySearch) marked(file kv.Ref, created int64) (found []*Entry, _ error) {
	looks := unmarkLooks
	for e, err := range s.since(file, created, deliberatelyDeleted) {
		if err != nil {
			return nil, err
		}
		if looks--; looks < 0 {
			break
		}

		own, err := s.fileCreated(e)
		if err != nil {
			return nil, err
		}
		if own == created {
			found = append(found, e)
		}
	}
	return found, nil
}

// deliberatelyDeleted is Named for the marked entries.
func deliberatelyDeleted(v kv.View, file kv.Ref, from uint64) iter.Seq2[*Entry, error] {
	return entriesInRange(v, kv.AppendNumber(deliberatePrefix(file), from), kv.PrefixEnd(deliberatePrefix(file)))
}

// since returns the entries that an index by name has from a log time on. A name can have any number of older ones.
func (s *EntrySearch) since(file kv.Ref, at int64, index func(kv.View, kv.Ref, uint64) iter.Seq2[*Entry, error]) iter.Seq2[*Entry, error] {
	return kv.Rows(func(yield func(*Entry) bool) error {
		older := 0
		for e, err := range index(s.View, file, 0) {
			if err != nil {
				return err
			}
			s.Work++
			if e.Deleted < at {
				older++
			} else if !yield(e) {
				return nil
			}
			if older == namesakeLooks {
				break
			}
		}
		if older < namesakeLooks {
			return nil
		}

		s.Work += bisectionWork
		first, err := DeletedSince(at)(s.View, 0)
		if err != nil {
			return err
		}
		for e, err := range index(s.View, file, first) {
			s.Work++
			if err != nil {
				return err
			}
			if !yield(e) {
				break
			}
		}
		return nil
	})
}

// fileCreated returns the log time at which an entry's file was created, which tells it from other files with its name.
// It is 0 if the stored file is not known to be a copy of any file.
func (s *EntrySearch) fileCreated(e *Entry) (int64, error) {
	if !e.IsReplica() {
		return e.SupersededCopyOf, nil
	}

	snapshot, err := s.loadSnapshot(e)
	if err != nil {
		return 0, err
	}
	return snapshot.DID.Created, nil
}

func (s *EntrySearch) loadSnapshot(e *Entry) (*Snapshot, error) {
	record, _, err := s.View.Get(SnapshotKey(e.ID))
	if err != nil {
		return nil, err
	}

	s.Work += len(record) / snapshotBytesPerRecord
	return ParseSnapshot(record)
}

// Mark marks the entries that ToMark has found. They stay for the trash_days of their RSEs from now, however long they
// have been due, so that the deletion can be undone.
func Mark(tx kv.Writer, now int64, entries []*Entry) error {
	for _, e := range entries {
		element, err := rse.SharedByID(tx, e.RSE)
		if err != nil {
			return err
		}

		e.Deliberate = true
		e.Keep = max(e.Keep, max(now-e.Deleted, 0)+KeepAt(element))
		if e.Task == TaskNone {
			e.Until, e.Tried, e.Pause, e.Error = 0, 0, 0, ""
		}
		if err := Put(tx, e); err != nil {
			return err
		}
	}
	return nil
}

// KeepAt returns for how long a deleted file stays in the trash of an RSE, in microseconds.
func KeepAt(element *rse.RSE) int64 {
	return int64(element.TrashDays() * float64((24 * time.Hour).Microseconds()))
}

// Unmark takes back the deliberate deletion of a file, if it is marked, and protects its entries again. It then stores
// the file's record d.
func Unmark(tx changes.Tx, file kv.Ref, d *did.DID) error {
	if !d.Deleted {
		return nil
	}

	d.Deleted = false
	did.Put(tx, file, d)
	return unmarkEntries(tx, file, d.Created)
}

func unmarkEntries(tx kv.Writer, file kv.Ref, created int64) error {
	search := EntrySearch{View: tx}
	entries, err := search.marked(file, created)
	if err != nil {
		return err
	}
	kv.CountObjects(tx, search.Work)

	for _, e := range entries {
		e.Deliberate = false
		if err := Put(tx, e); err != nil {
			return err
		}
	}
	return nil
}

// UnmarkNamed is Unmark for the DID that has a name, if there is one. It does nothing below feature level 20.
func UnmarkNamed(tx changes.Tx, ref kv.Ref) error {
	level20, err := kv.Reached(tx, kv.Level20)
	if err != nil {
		return err
	}
	if !level20 {
		return nil
	}

	d, found, err := did.Load(tx, ref)
	if err != nil {
		return err
	}
	if !found {
		return nil
	}
	return Unmark(tx, ref, d)
}

// UnmarkRestored is Unmark for the file of an entry that is being restored, also if that file has left the catalogue.
func UnmarkRestored(tx changes.Tx, e *Entry) error {
	if e.File.Name == "" {
		return nil
	}
	if err := UnmarkNamed(tx, e.File); err != nil {
		return err
	}
	if err := forgetDatasets(tx, e); err != nil {
		return err
	}

	hasMarks, err := hasMarkedEntries(tx, e.File)
	if err != nil {
		return err
	}
	if !hasMarks {
		return nil
	}

	created, err := (&EntrySearch{View: tx}).fileCreated(e)
	if err != nil {
		return err
	}
	e.Deliberate = false
	return unmarkEntries(tx, e.File, created)
}

// UnmarkAttached protects the entries of the file that was attached to a dataset at a log time, when that dataset is
// restored. The file may have left the catalogue. It returns its cost in records.
func UnmarkAttached(tx kv.Writer, file kv.Ref, attached int64) (work int, _ error) {
	hasMarks, err := hasMarkedEntries(tx, file)
	if err != nil {
		return 0, err
	}
	if !hasMarks {
		return 0, nil
	}

	// The file is the youngest with its name that existed at that time.
	search := EntrySearch{View: tx}
	var youngest int64
	for e, err := range deliberatelyDeleted(tx, file, 0) {
		if err != nil {
			return 0, err
		}
		created, err := search.fileCreated(e)
		if err != nil {
			return 0, err
		}
		if created <= attached {
			youngest = max(youngest, created)
		}
		if work++; work == unmarkLooks {
			break
		}
	}
	return work + search.Work, unmarkEntries(tx, file, youngest)
}

func hasMarkedEntries(v kv.View, file kv.Ref) (bool, error) {
	level20, err := kv.Reached(v, kv.Level20)
	if err != nil {
		return false, err
	}
	if !level20 {
		return false, nil
	}
	return kv.HasPrefix(v, deliberatePrefix(file))
}

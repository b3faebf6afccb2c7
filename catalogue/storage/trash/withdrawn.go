package trash

import (
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
)

// Since feature level 18, the trash holds the copies of a withdrawn file, because the command that is to give the file
// other content may never finish. The hold outlasts the file's record, which goes with its last replica.

// UntilReplaced is the Keep of a withdrawn file's copy.
const UntilReplaced = UntilEmptied + 1

// withdrawnLooks is the maximum number of held entries that a command examines for one name. A withdrawal adds only
// one entry per RSE.
const withdrawnLooks = 1000

// IsWithdrawn reports whether the entry is held until its file has content again.
func (e *Entry) IsWithdrawn() bool { return e.Keep == UntilReplaced }

func withdrawnPrefix(file kv.Ref) []byte { return kv.AppendRef0([]byte{kv.TableTrashWithdrawn}, file) }

// WithdrawnKey returns the key that the entry has in kv.TableTrashWithdrawn while IsWithdrawn is true.
func (e *Entry) WithdrawnKey() []byte { return kv.AppendNumber(withdrawnPrefix(e.File), e.ID) }

// indexWithdrawn updates kv.TableTrashWithdrawn. was is nil for a new entry, and e for a deleted one.
func indexWithdrawn(tx kv.Writer, was, e *Entry) {
	wasHeld, isHeld := was != nil && was.IsWithdrawn(), e != nil && e.IsWithdrawn()
	switch {
	case isHeld && !wasHeld:
		tx.Put(e.WithdrawnKey(), nil)
	case wasHeld && !isHeld:
		tx.Delete(was.WithdrawnKey())
	}
}

// WithdrawnIDs returns the ids of all entries that are held for withdrawn files.
func WithdrawnIDs(v kv.View) ([]uint64, error) {
	table := []byte{kv.TableTrashWithdrawn}
	ids, err := kv.Collect(kv.Records(v, table, kv.PrefixEnd(table), func(key, _ []byte) (uint64, error) {
		id, _, err := kv.ParseNumber(key[max(len(key)-idBytes, 0):])
		return id, err
	}))
	return ids, err
}

// Withdrawn returns the entries that are held for withdrawn files with a name, the oldest first.
func Withdrawn(v kv.View, file kv.Ref) (held []*Entry, _ error) {
	level18, err := kv.Reached(v, kv.Level18)
	if err != nil {
		return nil, err
	}
	if !level18 {
		return nil, nil
	}

	prefix := withdrawnPrefix(file)
	for e, err := range entriesInRange(v, prefix, kv.PrefixEnd(prefix)) {
		if err != nil {
			return nil, err
		}
		held = append(held, e)
		if len(held) == withdrawnLooks {
			break
		}
	}
	return held, nil
}

// ReleaseWithdrawn ends the hold on the copies of the file that has a name and was created at a log time. They then stay
// for the trash_days of their RSEs, counted from now. It returns the number of entries that it has examined.
func ReleaseWithdrawn(tx kv.Writer, now int64, file kv.Ref, created int64) (looks int, _ error) {
	held, err := Withdrawn(tx, file)
	if err != nil {
		return 0, err
	}
	for _, e := range held {
		s, err := LoadSnapshot(tx, e.ID)
		if err != nil {
			return 0, err
		}
		if s.DID.Created != created {
			continue
		}

		element, err := rse.SharedByID(tx, e.RSE)
		if err != nil {
			return 0, err
		}
		e.Keep = max(now-e.Deleted, 0) + KeepAt(element)
		if err := Put(tx, e); err != nil {
			return 0, err
		}
	}
	return len(held), nil
}

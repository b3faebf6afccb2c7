package trash

import (
	"encoding/hex"
	"fmt"
	"iter"
	"math"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/storage/idset"
	"github.com/dapple-catalogue/dapple/command"
)

const idBytes = 8

// entriesInRange returns the trash entries whose keys in one of the trash's indexes are between low and high.
func entriesInRange(v kv.View, low, high []byte) iter.Seq2[*Entry, error] {
	return kv.Records(v, low, high, entryLoader(v))
}

// entryLoader returns a function that loads the trash entry that an index key refers to. Each such key ends with
// the entry's ID.
func entryLoader(v kv.View) func(key, _ []byte) (*Entry, error) {
	return func(key, _ []byte) (*Entry, error) {
		id, _, err := kv.ParseNumber(key[max(len(key)-idBytes, 0):])
		if err != nil {
			return nil, err
		}
		e, err := Load(v, id)
		if err == nil && e == nil {
			err = fmt.Errorf("%w: an index of the trash has entry %d, which does not exist", kv.ErrRecord, id)
		}
		return e, err
	}
}

// All returns the trash entries (records of deleted files) whose ids are in each of the given sets, the oldest
// first.
func All(v kv.View, sets ...idset.Set) iter.Seq2[*Entry, error] {
	return idset.Records(v, []byte{kv.TableTrash}, sets, entryLoader(v))
}

// At returns the trash entries (records of deleted files) at an RSE whose ids are in each of the given sets, the
// oldest first.
func At(v kv.View, element uint32, sets ...idset.Set) iter.Seq2[*Entry, error] {
	return idset.Records(v, kv.IDKey(kv.TableTrashAge, element), sets, entryLoader(v))
}

// DeletedSince returns the ids of the entries that were added at or after a log time. Entry.Deleted never decreases
// from one id to the next, so the set finds its first id by bisection when it is first used.
func DeletedSince(since int64) idset.Set {
	all, low, high := idset.Ordered([]byte{kv.TableTrash}), uint64(0), uint64(math.MaxUint64)
	return func(v kv.View, from uint64) (uint64, error) {
		for low < high {
			middle, isOlder := low+(high-low)/2, false
			for e, err := range entriesInRange(v, Key(middle), Key(high)) {
				if err != nil {
					return 0, err
				}
				isOlder = e.Deleted < since
				break
			}
			if isOlder {
				low = middle + 1
			} else {
				high = middle
			}
		}
		return all(v, max(from, low))
	}
}

// WithPrefix returns the trash entries of the files in the scope start.Scope whose names begin with start.Name,
// ordered by file name.
func WithPrefix(v kv.View, start kv.Ref) iter.Seq2[*Entry, error] {
	prefix := kv.AppendRef([]byte{kv.TableTrashName}, start)
	return entriesInRange(v, prefix, kv.PrefixEnd(prefix))
}

// Named returns the trash entries of a file, the oldest first. It skips entries with an ID below from.
func Named(v kv.View, file kv.Ref, from uint64) iter.Seq2[*Entry, error] {
	return entriesInRange(v, kv.AppendNumber(namePrefix(file), from), kv.PrefixEnd(namePrefix(file)))
}

// From returns the trash entries of the files that were deleted from a path at an RSE, the oldest first. It
// normalizes the path before the lookup.
func From(v kv.View, element uint32, path string) iter.Seq2[*Entry, error] {
	prefix := pathPrefix(element, path)
	return entriesInRange(v, prefix, kv.PrefixEnd(prefix))
}

// MayLieAtPath reports whether the entry's file may lie at its original path: it has not moved, or is being restored.
func (e *Entry) MayLieAtPath() bool { return e.TrashPath == e.Path || e.Task == TaskRestore }

// LiesAt reports whether the file of some entry may lie at a path of an RSE.
func LiesAt(v kv.View, element uint32, path string) (bool, error) {
	for e, err := range From(v, element, path) {
		if err != nil {
			return false, err
		}
		if e.MayLieAtPath() {
			return true, nil
		}
	}
	return false, nil
}

// OutdatedAt returns the entries of outdated copies that no mover has moved away from a path of an RSE, the oldest first.
// There are several only if it is unknown which of them lies there.
func OutdatedAt(v kv.View, element uint32, path string) ([]*Entry, error) {
	prefix := outdatedPrefix(element, path)
	return kv.Collect(entriesInRange(v, prefix, kv.PrefixEnd(prefix)))
}

// Due returns the trash entries (records of deleted replicas) at an RSE that are ready for a mover to work on at
// the log time now. purge selects the kind of work. If it is set, the files are to be deleted permanently.
// Otherwise they are to be restored, or their move to the trash is to be confirmed.
func Due(v kv.View, element uint32, purge bool, now int64) iter.Seq2[*Entry, error] {
	return entriesInRange(v, duePrefix(element, purge), kv.AppendNumber(duePrefix(element, purge), uint64(now+1)))
}

// NotYetDue returns the entries at an RSE whose purge is not due at a log time, the next one first. It omits kept entries.
func NotYetDue(v kv.View, element uint32, now int64) iter.Seq2[*Entry, error] {
	return entriesInRange(v, kv.AppendNumber(duePrefix(element, true), uint64(now+1)), keptPrefix(element))
}

// Unkept returns the entries at an RSE that wait for their expiry or their purge, and that no mover has kept.
func Unkept(v kv.View, element uint32) iter.Seq2[*Entry, error] {
	return entriesInRange(v, duePrefix(element, true), keptPrefix(element))
}

// RestoringBytes returns the total size of the replicas that movers are restoring at an RSE at a log time, keyed
// by the account that registered each replica.
func RestoringBytes(v kv.View, element uint32, now int64) (map[uint32]uint64, error) {
	bytes, prefix := map[uint32]uint64{}, duePrefix(element, false)
	for e, err := range entriesInRange(v, kv.AppendNumber(duePrefix(element, false), uint64(now+1)), kv.PrefixEnd(prefix)) {
		if err != nil {
			return nil, err
		}
		if e.Task != TaskRestore || !e.IsReplica() {
			continue
		}
		s, err := LoadSnapshot(v, e.ID)
		if err != nil {
			return nil, err
		}
		bytes[s.DID.Replicas[0].Registrant] += s.DID.Bytes
	}
	return bytes, nil
}

// State returns the API's name of the entry's state.
func (e *Entry) State() string {
	switch e.Task {
	case TaskConfirm:
		return "MOVING"
	case TaskRestore:
		return "RESTORING"
	case TaskPurge, TaskExpire:
		return "PURGING"
	}
	return "KEPT"
}

// RuleID returns the id of the last rule that locked the replica before it was moved to the trash, or "".
func (e *Entry) RuleID() string {
	if e.Release.Rule == [len(e.Release.Rule)]byte{} {
		return ""
	}
	return hex.EncodeToString(e.Release.Rule[:])
}

// Reason says in a sentence why the file was deleted. by is the name of the account whose rule or tombstone led to
// the deletion (e.Release.Account), or "".
func (e *Entry) Reason(by string) string {
	switch e.Release.Cause {
	case command.DeletedByRule:
		return fmt.Sprintf("rule %s of %s ended", e.RuleID(), by)
	case command.DeletedByDetaching:
		return fmt.Sprintf("the file left the DID of rule %s of %s", e.RuleID(), by)
	case command.DeletedForSpace:
		return "no rule locked the replica, and the RSE lacked space"
	case command.DeletedFromCache:
		return "no rule locked the replica, and the mover or the RSE is greedy"
	case command.DeletedAsBad:
		return "the replica was bad, or its copy had not arrived"
	case command.DeletedByRepair:
		return "a repair or a new copy replaced the file"
	case command.DeletedAsOutdated:
		return by + " gave the file new content"
	case command.DeletedAsDark:
		return "the file was in quarantine"
	}
	if by == "" {
		return "the replica had a tombstone"
	}
	return by + " set a tombstone"
}

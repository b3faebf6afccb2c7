package did

import (
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/shell"
)

// appendLocks encodes ascending rule numbers as the first number and the differences between neighbours: two to four
// bytes per lock.
func appendLocks(b []byte, locks []uint64) []byte {
	b = binary.AppendUvarint(b, uint64(len(locks)))
	last := uint64(0)
	for _, rule := range locks {
		b = binary.AppendUvarint(b, rule-last)
		last = rule
	}
	return b
}

func readLocks(r *kv.RecordReader) []uint64 {
	locks, last := make([]uint64, r.Count(1)), uint64(0)
	for i := range locks {
		last += r.Uvarint()
		locks[i] = last
	}
	return locks
}

// LockedBy reports whether a rule locks the replica.
func (r *Replica) LockedBy(rule uint64) bool {
	_, found := slices.BinarySearch(r.Locks, rule)
	return found
}

// Lock adds the lock of a rule. It reports whether the replica did not have it yet.
func (r *Replica) Lock(rule uint64) bool {
	at, found := slices.BinarySearch(r.Locks, rule)
	if !found {
		r.Locks = slices.Concat(r.Locks[:at], []uint64{rule}, r.Locks[at:])
	}
	return !found
}

// Unlock removes the lock of a rule. It reports whether the replica had it.
func (r *Replica) Unlock(rule uint64) bool {
	at, found := slices.BinarySearch(r.Locks, rule)
	switch {
	case found && len(r.Locks) == 1:
		r.Locks, r.Offered, r.Borrowed, r.Original, r.Exposed, r.Returns = nil, false, false, false, false, 0
	case found:
		r.Locks = slices.Concat(r.Locks[:at], r.Locks[at+1:])
	}
	return found
}

// IsLocked reports whether any replica of a file is locked.
func (d *DID) IsLocked() bool {
	for i := range d.Replicas {
		if len(d.Replicas[i].Locks) > 0 {
			return true
		}
	}
	return false
}

// CheckUnlocked returns CodeReplicaLocked if rules protect a replica of a file.
func (r *Replica) CheckUnlocked(v kv.View, scope, name, rse string) error {
	if len(r.Locks) == 0 {
		return nil
	}
	record, found, err := v.Get(kv.AppendNumber([]byte{kv.TableRule}, r.Locks[0]))
	if err != nil {
		return err
	}
	if !found || len(record) < 1+ruleIDBytes {
		return fmt.Errorf("%w: %s is locked by rule %d, which does not exist", kv.ErrRecord, name, r.Locks[0])
	}
	id := hex.EncodeToString(record[1 : 1+ruleIDBytes]) // a stored rule begins with a format byte, then its id
	others := ""
	if len(r.Locks) > 1 {
		others = fmt.Sprintf(" and %d others", len(r.Locks)-1)
	}
	refusal := command.Errorf(command.CodeReplicaLocked, "Replica %s:%s on RSE %s is locked by rule %s%s.", scope, name, rse, id, others)
	return kv.WithAdvice(v, refusal, " A deleted rule lasts up to an hour; a lifetime of 0 ends it now. See `"+shell.Command("dapple rule show %s", id)+"`.")
}

const ruleIDBytes = 16

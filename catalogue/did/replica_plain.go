package did

import (
	"encoding/binary"
	"math"
	"math/bits"

	"github.com/dapple-catalogue/dapple/command"
)

// This file is a second reader of a replica's layout, for scans that only count copies. It knows only plain replicas,
// and leaves every other one to readReplica. A plain replica is available, and has no flag outside plainFlags. So only
// its RSE, and reports about it, can keep it from being a good copy.

// The flags that no verdict on an available replica depends on, by the position of their fields in the record.
const (
	plainNumbersBeforeLocks = replicaUpdated | replicaTombstone
	plainNumbersAfterPath   = replicaAccessed | replicaVerified | replicaBorrowed | replicaRegistrant | replicaWritten

	plainFlags = plainNumbersBeforeLocks | replicaLocks | replicaPath | plainNumbersAfterPath | replicaOriginal | replicaMadeByRule | replicaExposed
)

// skipPlainReplica skips the replica with which b begins. It returns how much the number of its RSE exceeds that of the
// previous replica, and the bytes that follow. It returns false if the replica is not plain, or is cut short.
func skipPlainReplica(b []byte, format byte) (rseStep uint32, rest []byte, plain bool) {
	step, n := binary.Uvarint(b)
	if n <= 0 || step > math.MaxUint32 || len(b) < n+2 || command.ReplicaState(b[n]) != command.StateAvailable {
		return 0, nil, false
	}
	flags, at := uint64(b[n+1]), n+2
	if format >= didFormatCustody {
		flags, at = numberAt(b, n+1)
	}
	if flags&^plainFlags != 0 {
		return 0, nil, false
	}
	at = skipNumbers(b, at, 2+bits.OnesCount64(flags&plainNumbersBeforeLocks)) // the revision and the creation time come first
	if flags&replicaLocks != 0 {
		locks, first := lengthAt(b, at)
		at = skipNumbers(b, first, locks)
	}
	if flags&replicaPath != 0 {
		length, first := lengthAt(b, at)
		at = first + length
	}
	if at = skipNumbers(b, at, bits.OnesCount64(flags&plainNumbersAfterPath)); at > len(b) {
		return 0, nil, false
	}
	return uint32(step), b[at:], true
}

// numberAt returns the varint at a position of b, and the position after it. Like the other functions here, it returns a
// position beyond the end of b if b is too short.
func numberAt(b []byte, at int) (number uint64, next int) {
	number, n := binary.Uvarint(b[min(at, len(b)):])
	if n <= 0 {
		return 0, len(b) + 1
	}
	return number, at + n
}

// lengthAt is numberAt for the length of a list or a text. A length of len(b) is already too long to fit.
func lengthAt(b []byte, at int) (length, next int) {
	number, next := numberAt(b, at)
	return int(min(number, uint64(len(b)))), next
}

// skipNumbers returns the position after count varints.
func skipNumbers(b []byte, at, count int) int {
	for ; count > 0 && at < len(b); at++ {
		if b[at] < 0x80 {
			count--
		}
	}
	return at + count
}

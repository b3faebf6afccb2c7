package did

import (
	"encoding/binary"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// Replica is one copy of a file. The first eight fields describe the copy itself. The four groups after them serve
// storage management, and are usually zero for a replica that no rule or mover has touched.
//
// Each group begins with its legal combinations. Package invariants checks those that say "requires" or "excludes".
// The encoding drops a field that is "stored only" in another case. All times are log times in microseconds.
type Replica struct {
	// RSE is the number of the storage element.
	RSE   uint32
	State command.ReplicaState
	// Path is the file's path without the protocol's prefix. It is "" exactly if the RSE is deterministic.
	Path string
	// Revision is the catalogue's revision (its counter of changes) at the replica's last change. Clients see it as
	// the replica's version, and can make a write conditional on it.
	Revision         uint64
	Created, Updated int64
	// Accessed is the time at which the replica was last read, or 0 if clients have reported no read.
	Accessed int64
	// Tombstone is the time from which the replica may be deleted, or 0 for none.
	Tombstone int64

	// Arrival and verification: what is known about the stored file.
	//
	//   - Verified requires the state AVAILABLE, and excludes Claimant.
	//   - ArrivedIntact is stored only with Verified.
	//   - Uploader is stored only in the states COPYING and UNAVAILABLE.

	// Written is the time at which the file arrived at the RSE, or 0 if Updated stands for it. Read it with WrittenAt.
	Written int64
	// Verified is the time at which a mover last wrote or read the whole file and found it intact. It is 0 if no mover
	// has, or if the verification was revoked, for example because the replica was declared bad.
	Verified int64
	// ArrivedIntact is set for a replica on a tape whose own checksum a mover compared when it arrived. Read it with
	// WasCheckedOnArrival.
	ArrivedIntact bool
	// Changed is set if a mover has found that the file was modified after it arrived.
	Changed bool
	// Uploader is the number of the account that registered the replica as COPYING, until the file has arrived.
	Uploader uint32

	// Trust: who registered the replica, and whether the catalogue believes that account.
	//
	//   - Adopted excludes Claimant.
	//   - Offered requires Claimant and a lock, and excludes the states in which the replica is present (IsPresent).

	// Registrant is the number of the account that registered the replica, if that account is not trusted at the whole
	// RSE. While no rule locks the replica, it counts against that account's quota. A rule whose removal may delete the
	// replica clears the field when it locks the replica, or when it unlocks it if the rule belongs to the Claimant.
	// An application's original keeps its Registrant under such locks.
	Registrant uint32
	// Claimant is the number of the untrusted account that registered the replica. Such a replica is called claimed or
	// unvouched, and is no source for copies. Claimant is 0 once a mover, another trusted account or the owner of the
	// file or its scope has vouched for the replica.
	Claimant uint32
	// Adopted is set if the replica is an untrusted account's file, or a copy of one, that a mover has verified only by
	// its adler32, which can be forged. Such a replica is the last choice as a source, and does not count as the
	// remaining copy when a fully trusted replica is deleted.
	Adopted bool
	// Offered is set if the Claimant has registered the replica as available while rules of other accounts need a copy
	// at this RSE. The replica is treated as absent until a mover has verified or replaced it.
	Offered bool

	// Rules: which rules lock the replica, and what becomes of it after the last lock.
	//
	//   - A lock excludes Tombstone.
	//   - Borrowed and Exposed require a lock, and Original requires Borrowed.
	//   - Returns is stored only with Borrowed.
	//   - Substitute with a lock requires Borrowed, and excludes Returns.
	//
	// A replica is permanent if it is vouched for, and has no tombstone now or after its locks. A file is lasting
	// (DID.Lasting) if it remembers that it had such a replica. An application is an account that an RSE lets manage
	// its own files there.

	// Locks are the numbers of the rules that protect the replica from deletion, in ascending order. The slice is
	// never modified in place: a change replaces it.
	Locks []uint64
	// Returns is the tombstone that a Borrowed replica gets when its last lock is removed, or 0 for none.
	Returns int64
	// Borrowed is set while the replica is locked by a rule whose removal must not cause the replica's deletion,
	// such as a rule on another account's file.
	Borrowed bool
	// Original is set if the Registrant is an application that keeps its rights over the Borrowed replica. Only the
	// application's own rules lock such a replica, or rules that have the right to give it up.
	Original bool
	// Substitute is set if the replica has taken the place of a bad permanent one, or was restored as a permanent one
	// under the locks of rules. It is also set when an account gives up a lasting file through an unlocked replica
	// without a Registrant. Every rule only borrows a substitute, unless the substitute has a tombstone.
	Substitute bool
	// MadeByRule is set if a rule has created the replica. It is cleared if a rule finds that the replica has been kept
	// since, for example by the removal of its tombstone, or if the replica becomes an application's original.
	MadeByRule bool
	// Exposed is set once a container's rule has locked the replica through a scope whose owner may not delete it.
	Exposed bool

	// Deletion: why the replica may go, and how far a mover has got.
	//
	//   - Release is stored only with Tombstone.
	//   - Leased and Unproven are stored only in the state BEING_DELETED.
	//   - Survivor is stored only with Leased and Tombstone.

	// Release records the account or rule that made the replica deletable.
	Release Release
	// Leased is set from the time that a mover leases the replica's deletion until it reports. Tombstone then holds
	// the end of the lease.
	Leased bool
	// Unproven is set if the replica was UNAVAILABLE or BAD when its deletion was first leased. The file at its path may
	// then belong to another replica, because no copy is known to have arrived there.
	Unproven bool
	// Survivor is the number of the RSE whose copy of the file must remain while this replica is deleted, or 0.
	Survivor uint32
}

// Flags of a replica in a DID record.
const (
	replicaTombstone = 1 << iota
	replicaUnproven  // stored only in version 2 (didFormatUploads) or later of the DID record's encoding
	replicaPath
	replicaUpdated
	replicaLocks
	replicaAccessed
	replicaUploader // stored only in version 2 (didFormatUploads) or later of the DID record's encoding
	replicaLeased   // stored only in version 2 (didFormatUploads) or later of the DID record's encoding
	// replicaClaimant and the later flags do not fit into a one-byte field of flags, so they are stored only in
	// version 3 (didFormatCustody) of the DID record's encoding.
	replicaClaimant
	replicaVerified
	replicaAdopted
	replicaOffered
	replicaBorrowed
	replicaRegistrant
	replicaSurvivor
	replicaRelease
	replicaWritten
	replicaChanged
	replicaOriginal
	replicaSubstitute
	replicaMadeByRule
	replicaExposed
	replicaArrivedIntact
)

// IsUpload reports whether the replica belongs to an upload that is in progress or has timed out.
func (r *Replica) IsUpload() bool {
	return r.Uploader != 0 && (r.State == command.StateCopying || r.State == command.StateUnavailable)
}

func appendReplica(b []byte, d *DID, r *Replica, last uint32, format byte) []byte {
	flags := uint64(r.deletionFlags())
	if r.Tombstone != 0 {
		flags |= replicaTombstone
	}
	if len(r.Locks) > 0 {
		flags |= replicaLocks
	}
	if r.Path != "" {
		flags |= replicaPath
	}
	if r.Updated != r.Created {
		flags |= replicaUpdated
	}
	if r.Accessed != 0 {
		flags |= replicaAccessed
	}
	if r.IsUpload() {
		flags |= replicaUploader
	}
	b = binary.AppendUvarint(b, uint64(r.RSE-last))
	if format < didFormatCustody {
		b = append(b, byte(r.State), byte(flags))
	} else {
		flags |= r.custodyFlags()
		b = binary.AppendUvarint(append(b, byte(r.State)), flags)
	}
	b = binary.AppendVarint(b, int64(d.Revision-r.Revision))
	b = binary.AppendVarint(b, r.Created-d.Created)
	if flags&replicaUpdated != 0 {
		b = binary.AppendVarint(b, r.Updated-r.Created)
	}
	if flags&replicaTombstone != 0 {
		b = binary.AppendVarint(b, r.Tombstone)
	}
	if flags&replicaLocks != 0 {
		b = appendLocks(b, r.Locks)
	}
	if flags&replicaPath != 0 {
		b = kv.AppendString(b, r.Path)
	}
	if flags&replicaAccessed != 0 {
		b = binary.AppendVarint(b, r.Accessed)
	}
	if flags&replicaUploader != 0 {
		b = binary.AppendUvarint(b, uint64(r.Uploader))
	}
	if format < didFormatCustody {
		return b
	}
	return appendCustody(b, r, flags)
}

func readReplica(r *kv.RecordReader, v *Replica, d *DID, last uint32, format byte) {
	v.RSE = last + r.Uint32()
	v.State = command.ReplicaState(r.Byte())
	var flags uint64
	if format < didFormatCustody {
		flags = uint64(r.Byte())
	} else {
		flags = r.Uvarint()
	}
	v.Leased, v.Unproven = flags&replicaLeased != 0, flags&replicaUnproven != 0
	v.Revision = d.Revision - uint64(r.Varint())
	v.Created = d.Created + r.Varint()
	v.Updated = v.Created
	if flags&replicaUpdated != 0 {
		v.Updated += r.Varint()
	}
	if flags&replicaTombstone != 0 {
		v.Tombstone = r.Varint()
	}
	if flags&replicaLocks != 0 {
		v.Locks = readLocks(r)
	}
	if flags&replicaPath != 0 {
		v.Path = r.Text()
	}
	if flags&replicaAccessed != 0 {
		v.Accessed = r.Varint()
	}
	if flags&replicaUploader != 0 {
		v.Uploader = r.Uint32()
	}
	if flags >= replicaClaimant {
		readCustody(r, v, flags)
	}
}

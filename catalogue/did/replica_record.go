package did

import (
	"encoding/binary"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// Replica is one copy of a file.
type Replica struct {
	// RSE is the number of the storage element.
	RSE   uint32
	State command.ReplicaState
	// Revision is the catalogue's revision (its counter of changes) at the replica's last change. Clients see it as
	// the replica's version, and can make a write conditional on it.
	Revision uint64
	// Created and Updated are log times in microseconds.
	Created, Updated int64
	// Tombstone is the log time from which the replica may be deleted, or 0 for none.
	Tombstone int64
	// Accessed is the log time at which the replica was last read, or 0 if clients have reported
	// none. Only replicas that were read have it in their record.
	Accessed int64
	// Locks are the numbers of the rules that protect the replica from deletion, in ascending order. The slice is
	// never modified in place: a change replaces it.
	Locks []uint64
	// Path is stored only at non-deterministic RSEs, without the protocol's prefix.
	Path string
	// Uploader is the number of the account that registered the replica as COPYING, since feature level 9. It is
	// stored until the file has arrived.
	Uploader uint32
	// Leased is set from the time that a mover leases the replica's deletion until it reports, since feature level 9.
	// Tombstone then holds the end of the lease. Leased is stored only in the state BEING_DELETED.
	Leased bool
	// Unproven is set if the replica was UNAVAILABLE or BAD when its deletion was first leased, since feature level 9. The file at
	// its path may then belong to another replica, because no copy is known to have arrived there. Unproven is stored
	// only in the state BEING_DELETED.
	Unproven bool
	// Survivor is the number of the RSE whose copy of the file must remain while this replica is deleted, or 0, since
	// feature level 10. It is stored only while Leased is set.
	Survivor uint32
	// Release records the account or rule that made the replica deletable, since feature level 10. It is stored
	// only if the replica has a tombstone, the time from which it may be deleted.
	Release Release
	// Claimant is the number of the untrusted account that registered the replica, since feature level 10. Such a replica is
	// called claimed or unvouched, and is no source for copies. Claimant is 0 once a mover, another trusted account or
	// the owner of the file or its scope has vouched for the replica.
	Claimant uint32
	// Verified is the log time at which a mover last wrote or read the whole file and found it intact, since
	// feature level 10. It is 0 if no mover has, or if the verification has been revoked since, for example because
	// the replica was declared bad.
	Verified int64
	// ArrivedIntact is set, since feature level 20, for a replica on a tape whose own checksum a mover compared when
	// it arrived. It is stored only while Verified is set. Read it with WasCheckedOnArrival.
	ArrivedIntact bool
	// Written is the log time at which the file arrived at the RSE. It is 0 if that time equals Updated. WrittenAt
	// returns the time in both cases.
	Written int64
	// Changed is set if a mover has found that the file was modified after it arrived, since feature level 10.
	Changed bool
	// Adopted is set if the replica is an untrusted account's file, or a copy of one, that a mover has verified only by
	// its adler32, which can be forged. Such a replica is the last choice as a source, and does not count as the
	// remaining copy when a fully trusted replica is deleted.
	Adopted bool
	// Offered is set if an untrusted account (Claimant) has registered the replica as available while rules of
	// other accounts need a copy at this RSE. The replica is treated as absent until a mover has verified or
	// replaced it.
	Offered bool
	// Borrowed is set while the replica is locked by a rule whose removal must not cause the replica's deletion,
	// such as a rule on another account's file. When its last lock is removed, such a replica gets the tombstone
	// saved in Returns, or none if that is 0.
	Borrowed bool
	Returns  int64
	// Original is set, since feature level 13, for a Borrowed replica that only rules of its Registrant lock.
	// That account is an application, which keeps its rights over the replica. Since feature level 14, rules that have
	// the right to give the replica up may lock it too.
	Original bool
	// Substitute is set, since feature level 15, if the replica has taken the place of a bad permanent one, or was
	// restored as a permanent one under the locks of rules. Since feature level 19, it is also set when an account gives
	// up a lasting file through an unlocked replica without a Registrant. Every rule only borrows a substitute, unless it
	// has a tombstone.
	Substitute bool
	// MadeByRule is set, since feature level 16, if a rule has created the replica. It is cleared if a rule finds that
	// the replica has been kept since, for example by the removal of its tombstone.
	MadeByRule bool
	// Exposed is set, since feature level 16, once a container's rule has locked the replica through a scope whose owner
	// may not delete it. It is cleared with the last lock.
	Exposed bool
	// Registrant is the number of the unprivileged account that registered the replica. While no rule locks the
	// replica, it counts against that account's quota. The field is cleared when the replica is locked by a rule
	// whose removal may cause its deletion. If that rule belongs to the untrusted account in Claimant, the field is
	// cleared only when the rule's lock is removed. Since feature level 13, an application's own rule leaves it set.
	// Since feature level 14, every rule leaves it set for an application.
	Registrant uint32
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

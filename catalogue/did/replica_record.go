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
	// Revision is the revision of the last change to the replica. Conditional writes use it as the
	// version.
	Revision uint64
	// Created and Updated are log times in microseconds.
	Created, Updated int64
	// Tombstone is the log time from which the replica may be deleted, or 0 for none.
	Tombstone int64
	// Accessed is the log time at which the replica was last read, or 0 if clients have reported
	// none. Only replicas that were read have it in their record.
	Accessed int64
	// Locks are the numbers of the rules that protect the replica, in ascending order. A change makes a new slice.
	Locks []uint64
	// Path is stored only at non-deterministic RSEs, without the protocol's prefix.
	Path string
	// Uploader is the number of the account that registered the replica as COPYING, since kv.Level9. It is
	// stored until the file has arrived.
	Uploader uint32
	// Leased is set from the lease of the replica's deletion until a mover reports, since kv.Level9. The
	// tombstone is the end of the lease. It is stored only in the state BEING_DELETED.
	Leased bool
	// Unproven is set if the replica was UNAVAILABLE when its deletion was first leased, since kv.Level9: no copy has shown
	// that it is a file of its own. It is stored only in the state BEING_DELETED.
	Unproven bool
	// Survivor is the number of the RSE whose replica this deletion relies on, or 0, since kv.Level10. It is stored
	// only while Leased is.
	Survivor uint32
	// Release records the account or rule that made the replica deletable, since kv.Level10. It is stored
	// only with a tombstone.
	Release Release
	// Claimant is the number of the account that registered the replica if no account that may vouch for it has done so,
	// since kv.Level10. It is 0 for a replica that is vouched for.
	Claimant uint32
	// Verified is the log time at which a mover last wrote or read the whole file and found it intact,
	// since kv.Level10. It is 0 if no mover has, or if the verification has been revoked since, for
	// example by a declaration.
	Verified int64
	// Written is the log time at which the file arrived, or 0 if Updated still holds that time. See
	// WrittenAt.
	Written int64
	// Changed is set if a mover has found that the file was modified after it arrived, since kv.Level10.
	Changed bool
	// Adopted is set if a mover has vouched for an untrusted account's file, or for a copy of one, by its
	// adler32 alone, which can be forged. Such a replica is the last choice as a source, and no deletion
	// of a sound replica relies on it.
	Adopted bool
	// Offered is set if the claimant registered the replica as available, but it is treated as absent
	// while rules of other accounts wait for a mover to verify or replace it.
	Offered bool
	// Borrowed is set while the replica is locked by a rule that may not make it deletable. When the last
	// lock is removed, the replica's tombstone is set to Returns, which may be 0.
	Borrowed bool
	Returns  int64
	// Registrant is the number of the ordinary account that registered the replica. While no rule locks the replica, it
	// counts against that account's quota. It becomes 0 when a rule that may give the replica up locks it,
	// or, if that rule belongs to the claimant, releases it.
	Registrant uint32
}

// Flags of a replica in a DID record.
const (
	replicaTombstone = 1 << iota
	replicaUnproven  // since didFormatUploads
	replicaPath
	replicaUpdated
	replicaLocks
	replicaAccessed
	replicaUploader // since didFormatUploads
	replicaLeased   // since didFormatUploads
	replicaClaimant // since didFormatCustody, as all later flags
	replicaVerified
	replicaAdopted
	replicaOffered
	replicaBorrowed
	replicaRegistrant
	replicaSurvivor
	replicaRelease
	replicaWritten
	replicaChanged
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

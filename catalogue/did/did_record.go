package did

import (
	"encoding/binary"
	"math"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// DID is the record of a data identifier, keyed by scope and name. The record of a file contains all its
// replicas.
type DID struct {
	Type command.DIDType
	// Revision is the revision of the last change to the DID.
	Revision uint64
	// Account is the number of the account that owns the DID.
	Account uint32
	// Created and Updated are log times in microseconds.
	Created, Updated int64

	// Bytes, Adler32 and MD5 are a file's size and checksums. The checksums are stored as the client sent
	// them.
	Bytes        uint64
	Adler32, MD5 string
	// Archive is set for a file that has constituents, and for a collection once an archive has been
	// attached. Constituent is set for a file that is in an archive.
	Archive, Constituent bool
	// Replicas lists a file's replicas in ascending order of RSE.
	Replicas []Replica

	// Open and Monotonic belong to collections. A monotonic collection never shrinks.
	Open, Monotonic bool
	// Length and Size are the number of direct children of a collection, and the bytes of the files among them.
	Length, Size uint64
	// ClosedAt is the time at which a collection was last closed, or 0. ClosedLength and ClosedSize are its
	// totals at that time, or UnknownTotal.
	ClosedAt                 int64
	ClosedLength, ClosedSize uint64

	// events is the value of MetaEvents if holdsEvents is set.
	events int64

	// Home is the reference of one of the collections that the DID is attached to, as kv.AppendRef
	// writes it. The others are in the table of parents. Most files are in only one dataset, so that
	// table is nearly empty, and compactions write that much less.
	Home []byte
	// HasMetadata is set if there is a metadata record.
	HasMetadata bool
	// holdsEvents is set if this record holds MetaEvents instead of the metadata record. See takeEvents.
	holdsEvents bool
	// Hidden is set for a collection that is being removed or restored. It is in no collection.
	Hidden bool
	// Ruled is set while the DID has a rule of its own. Kept is set while one of these rules is locked,
	// which keeps the DID from expiring.
	Ruled, Kept bool
	// BadSince is the time at which the file's last good copy was declared bad, or 0. The file stays in
	// its datasets until a copy turns out good or the file is declared lost. The time is advanced while
	// the file can be read from an archive.
	BadSince int64
	// Lost is set for a file whose last copy was bad. It is in no dataset, and no rule applies to it.
	Lost bool
	// Withdrawn is set for a file whose content is being replaced. It stays in its datasets, but no rule applies to it.
	Withdrawn bool
	// Accessed is the time at which a collection, or one of its files, was last read, or 0.
	Accessed int64
}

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
	// since kv.Level10. It is 0 if no mover has, or if the replica has been put in doubt since.
	Verified int64
	// Written is the log time at which the file arrived, if Updated has moved on since, and else 0: see WrittenAt.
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

// UnknownTotal stands for the totals of a container that was too large to be summed when it was closed.
const UnknownTotal = math.MaxUint64

const (
	didFormat = 1
	// didFormatUploads is the format of the record of a file that an account is uploading, or a mover is deleting.
	didFormatUploads = 2
	// didFormatCustody is the format of a record in which a replica has flags beyond the first eight. The flags of
	// each replica are a uvarint. It is also the format of a dataset that holds its events.
	didFormatCustody = 3
)

// MaxFileBytes is the maximum size of a file.
const MaxFileBytes = 1<<63 - 1

// Flags of a DID record.
const (
	didAdler32 = 1 << iota // four bytes, lower-case hexadecimal
	didAdler32Text
	didMD5 // sixteen bytes, lower-case hexadecimal
	didMD5Text
	didArchive
	didConstituent
	didOpen
	didMonotonic
	didMetadata
	didHome // the last field of the record
	didHidden
	didRuled
	didAccessed // of a collection
	didKept
	didLost
	didBadSince  // of a file
	didEvents    // of a dataset, since didFormatCustody
	didWithdrawn // of a file, since kv.Level11
)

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

// AppendRecord appends the record of d, which ParseRecord reads. Replicas must be in order of RSE.
func AppendRecord(b []byte, d *DID) []byte {
	var flags uint64
	var adler, md5 [16]byte
	hasAdler, hasMD5 := kv.ParseHex(adler[:4], d.Adler32), kv.ParseHex(md5[:], d.MD5)
	set := func(on bool, flag uint64) {
		if on {
			flags |= flag
		}
	}
	set(hasAdler, didAdler32)
	set(!hasAdler && d.Adler32 != "", didAdler32Text)
	set(hasMD5, didMD5)
	set(!hasMD5 && d.MD5 != "", didMD5Text)
	set(d.Archive, didArchive)
	set(d.Constituent, didConstituent)
	set(d.Open, didOpen)
	set(d.Monotonic, didMonotonic)
	set(d.HasMetadata, didMetadata)
	set(len(d.Home) > 0, didHome)
	set(d.Hidden, didHidden)
	set(d.Ruled, didRuled)
	set(d.Accessed != 0, didAccessed)
	set(d.Kept, didKept)
	set(d.Lost, didLost)
	set(d.Withdrawn, didWithdrawn)
	set(d.BadSince != 0, didBadSince)
	set(d.HoldsEvents(), didEvents)

	format := d.format()
	b = append(b, format, byte(d.Type))
	b = binary.AppendUvarint(b, flags)
	b = binary.AppendUvarint(b, d.Revision)
	b = binary.AppendUvarint(b, uint64(d.Account))
	b = binary.AppendVarint(b, d.Created)
	b = binary.AppendVarint(b, d.Updated-d.Created)
	if d.Type != command.TypeFile {
		b = binary.AppendUvarint(b, d.Length)
		b = binary.AppendUvarint(b, d.Size)
		b = binary.AppendVarint(b, d.ClosedAt)
		if d.ClosedAt != 0 {
			b = binary.AppendUvarint(b, d.ClosedLength)
			b = binary.AppendUvarint(b, d.ClosedSize)
		}
		if d.Accessed != 0 {
			b = binary.AppendVarint(b, d.Accessed)
		}
		if d.HoldsEvents() {
			b = binary.AppendVarint(b, d.events)
		}
		return appendHome(b, d)
	}
	b = binary.AppendUvarint(b, d.Bytes)
	b = kv.AppendChecksum(b, adler[:4], hasAdler, d.Adler32)
	b = kv.AppendChecksum(b, md5[:], hasMD5, d.MD5)
	b = binary.AppendUvarint(b, uint64(len(d.Replicas)))
	var last uint32
	for i := range d.Replicas {
		b = appendReplica(b, d, &d.Replicas[i], last, format)
		last = d.Replicas[i].RSE
	}
	if d.BadSince != 0 {
		b = binary.AppendVarint(b, d.BadSince)
	}
	return appendHome(b, d)
}

// format returns the oldest format that has everything in the record.
func (d *DID) format() byte {
	if d.HoldsEvents() {
		return didFormatCustody
	}
	format := byte(didFormat)
	for i := range d.Replicas {
		r := &d.Replicas[i]
		if r.custodyFlags() != 0 {
			return didFormatCustody
		}
		if r.IsUpload() || r.deletionFlags() != 0 {
			format = didFormatUploads
		}
	}
	return format
}

// IsUpload reports whether an account is to upload the replica, or did not do so in time.
func (r *Replica) IsUpload() bool {
	return r.Uploader != 0 && (r.State == command.StateCopying || r.State == command.StateUnavailable)
}

func appendHome(b []byte, d *DID) []byte {
	if len(d.Home) == 0 {
		return b
	}
	return append(binary.AppendUvarint(b, uint64(len(d.Home))), d.Home...)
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

// TypeOf returns the type of the DID with a record, without decoding the rest.
func TypeOf(record []byte) command.DIDType {
	if len(record) < 2 {
		return 0
	}
	return command.DIDType(record[1])
}

// ParseRecord decodes a record. The result does not alias b.
func ParseRecord(b []byte) (*DID, error) {
	d := &DID{}
	return d, ParseRecordInto(d, b)
}

// ParseRecordInto decodes a record into d and reuses its slices.
func ParseRecordInto(d *DID, b []byte) error {
	r := kv.NewRecordReader(b, didFormatCustody)
	replicas, home := d.Replicas[:0], d.Home[:0]
	*d = DID{Type: command.DIDType(r.Byte())}
	flags := r.Uvarint()
	d.Revision = r.Uvarint()
	d.Account = r.Uint32()
	d.Created = r.Varint()
	d.Updated = d.Created + r.Varint()
	d.Archive, d.Constituent = flags&didArchive != 0, flags&didConstituent != 0
	d.Open, d.Monotonic = flags&didOpen != 0, flags&didMonotonic != 0
	d.HasMetadata, d.Hidden, d.Ruled = flags&didMetadata != 0, flags&didHidden != 0, flags&didRuled != 0
	d.Kept, d.Lost, d.Withdrawn = flags&didKept != 0, flags&didLost != 0, flags&didWithdrawn != 0
	switch d.Type {
	case command.TypeFile:
		d.Bytes = r.Uvarint()
		d.Adler32 = r.Checksum(flags&didAdler32 != 0, flags&didAdler32Text != 0, 4)
		d.MD5 = r.Checksum(flags&didMD5 != 0, flags&didMD5Text != 0, 16)
		var last uint32
		for range r.Count(5) {
			replicas = append(replicas, Replica{})
			replica := &replicas[len(replicas)-1] // filled in place, because copying it costs as much as decoding it
			readReplica(r, replica, d, last, b[0])
			last = replica.RSE
		}
		d.Replicas = replicas
		if flags&didBadSince != 0 {
			d.BadSince = r.Varint()
		}
	case command.TypeDataset, command.TypeContainer:
		d.Length, d.Size, d.ClosedAt = r.Uvarint(), r.Uvarint(), r.Varint()
		if d.ClosedAt != 0 {
			d.ClosedLength, d.ClosedSize = r.Uvarint(), r.Uvarint()
		}
		if flags&didAccessed != 0 {
			d.Accessed = r.Varint()
		}
		if flags&didEvents != 0 {
			if d.Type != command.TypeDataset || !d.HasMetadata || b[0] < didFormatCustody {
				r.Fail()
			}
			d.holdsEvents, d.events = true, r.Varint()
		}
	default:
		r.Fail()
	}
	if flags&didHome != 0 {
		d.Home = append(home, r.Take(r.Uvarint())...)
	}
	return r.Done()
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

// Replica returns the index of the replica at an RSE, or the index at which it would be inserted and false.
// A file has few replicas, so a scan is faster than a binary search.
func (d *DID) Replica(rse uint32) (int, bool) {
	for i := range d.Replicas {
		if d.Replicas[i].RSE >= rse {
			return i, d.Replicas[i].RSE == rse
		}
	}
	return len(d.Replicas), false
}

// LastAccess returns when a file, or any file of a dataset, was last read, or 0 if clients have reported none.
func (d *DID) LastAccess() int64 {
	last := d.Accessed
	for i := range d.Replicas {
		last = max(last, d.Replicas[i].Accessed)
	}
	return last
}

// KnownSize returns the bytes of a file, or of a collection as of its last close, or false if unknown.
func (d *DID) KnownSize() (uint64, bool) {
	if d.Type == command.TypeFile {
		return d.Bytes, true
	}
	return d.ClosedSize, d.ClosedAt != 0 && d.ClosedSize != UnknownTotal
}

// KnownLength returns the number of files in a collection as of its last close, or false if unknown.
func (d *DID) KnownLength() (uint64, bool) {
	return d.ClosedLength, d.Type != command.TypeFile && d.ClosedAt != 0 && d.ClosedLength != UnknownTotal
}

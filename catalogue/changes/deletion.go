package changes

import (
	"encoding/binary"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// Cause says why a record was deleted. The numbers are stored.
type Cause byte

// The causes of a replica's deletion. Only ByRequest leaves the stored file where it was.
const (
	ByRequest     Cause = 1 // an account has deleted only the record
	AsGone        Cause = 2 // the account has stated that the stored file no longer exists
	ByMover       Cause = 3 // a mover has deleted the stored file, or may have begun to
	ByReplacement Cause = 4
	ByWithdrawal  Cause = 5
)

// The causes of the deletion of a DID, and of a file's attachments.
const (
	WithLastReplica Cause = 6
	ByExpiry        Cause = 7
)

var causeNames = map[Cause]string{
	ByRequest: "request", AsGone: "gone", ByMover: "mover", ByReplacement: "replacement", ByWithdrawal: "withdrawal",
	WithLastReplica: "last_replica", ByExpiry: "expiry",
}

// String returns the API's name of the cause, or "" for an unknown number.
func (c Cause) String() string { return causeNames[c] }

// Content is the size and the checksums of a file.
type Content struct {
	Bytes                uint64
	Adler32, MD5, SHA256 string
}

// Deletion has the cause of a deletion, and the values that a registration needs to undo it. The feed stores it since
// feature level 20. It never counts against the limits of a command, so it makes no deletion fail.
type Deletion struct {
	Cause Cause
	// Incomplete is set if Path and Meta were left out, because the command's deletions have reached MaxDeletionBytes.
	Incomplete bool
	// Doubted is set for a replica that was present, but no good copy. A registration would clear that doubt.
	Doubted bool
	// Emptied is set for the last attachment of a closed dataset, which expires with it.
	Emptied bool

	// Content is set for a replica and a file.
	Content
	// Path and Tombstone are those of a replica.
	Path      string
	Tombstone int64
	// OwnerID, Created and Meta are those of a file.
	OwnerID uint32
	Created int64
	Meta    command.Metadata
}

const (
	// MaxDeletionBytes is the size of one command's Deletions up to which they get paths and metadata. It must never change.
	MaxDeletionBytes = 16 << 20
	// maxDeletedMeta keeps the feed's records small. Only metadata from before feature level 8 can exceed it.
	maxDeletedMeta = 192 << 10
)

// withDeletion is added to the stored Kind of an event that is followed by a Deletion. No stored Kind has this bit.
const withDeletion = 0x80

// The flags of an encoded Deletion. Its fields follow in this order.
const (
	deletionContent = 1 << iota // without this flag, the content equals that of the previous Deletion
	deletionPath
	deletionTombstone
	deletionOwner
	deletionMeta
	deletionCreated // the difference from the previous Deletion that had a creation time
	deletionEmpty   // the Deletion has no content
	deletionIncomplete
	deletionDoubted
	deletionEmptied
	deletionFlagsEnd
)

// The forms of an encoded checksum.
const (
	sumAbsent = iota
	sumAsBytes
	sumAsText
)

// within returns d, or a copy without path and metadata if these exceed the bytes that are left.
func (d *Deletion) within(left int) *Deletion {
	size := len(d.Path) + len(d.Meta)
	if size == 0 || (size <= left && len(d.Meta) <= maxDeletedMeta) {
		return d
	}

	short := *d
	short.Path, short.Meta, short.Incomplete = "", nil, true
	return &short
}

// appendDeletion appends a Deletion to b, whose last event begins at the offset start.
func (n *changeNames) appendDeletion(b []byte, start int, d *Deletion) []byte {
	isEmpty := d.Content == Content{}
	flags := flagIf(!isEmpty && d.Content != n.deleted, deletionContent) |
		flagIf(d.Path != "", deletionPath) |
		flagIf(d.Tombstone != 0, deletionTombstone) |
		flagIf(d.OwnerID != 0, deletionOwner) |
		flagIf(len(d.Meta) > 0, deletionMeta) |
		flagIf(d.Created != 0, deletionCreated) |
		flagIf(isEmpty, deletionEmpty) |
		flagIf(d.Incomplete, deletionIncomplete) |
		flagIf(d.Doubted, deletionDoubted) |
		flagIf(d.Emptied, deletionEmptied)

	b[start] |= withDeletion
	b = binary.AppendUvarint(append(b, byte(d.Cause)), flags)

	if flags&deletionContent != 0 {
		b = binary.AppendUvarint(b, d.Bytes)
		b = appendSum(appendSum(appendSum(b, d.Adler32, 4), d.MD5, 16), d.SHA256, 32)
		n.deleted = d.Content
	}
	if flags&deletionPath != 0 {
		b = appendShared(b, n.deletedPath, d.Path)
		n.deletedPath = d.Path
	}
	if flags&deletionTombstone != 0 {
		b = binary.AppendVarint(b, d.Tombstone)
	}
	if flags&deletionOwner != 0 {
		b = binary.AppendUvarint(b, uint64(d.OwnerID))
	}
	if flags&deletionMeta != 0 {
		b = append(binary.AppendUvarint(b, uint64(len(d.Meta))), d.Meta...)
	}
	if flags&deletionCreated != 0 {
		b = binary.AppendVarint(b, d.Created-n.deletedCreated)
		n.deletedCreated = d.Created
	}
	return b
}

// appendSum appends a checksum that has size bytes, after its form.
func appendSum(b []byte, text string, size int) []byte {
	var sum [32]byte
	isCanonical := kv.ParseHex(sum[:size], text)

	b = append(b, byte(checksumFlag(text, isCanonical, sumAsBytes, sumAsText)))
	return kv.AppendChecksum(b, sum[:size], isCanonical, text)
}

func (c *Record) readDeletion() *Deletion {
	r, n := c.r, &c.names
	d := &Deletion{Cause: Cause(r.Byte())}
	flags := r.Uvarint()
	has := func(flag uint64) bool { return flags&flag != 0 }
	if d.Cause.String() == "" || flags >= deletionFlagsEnd {
		r.Fail()
	}

	d.Incomplete, d.Doubted, d.Emptied = has(deletionIncomplete), has(deletionDoubted), has(deletionEmptied)
	if has(deletionContent) {
		n.deleted = Content{Bytes: r.Uvarint(), Adler32: readSum(r, 4), MD5: readSum(r, 16), SHA256: readSum(r, 32)}
	}
	if !has(deletionEmpty) {
		d.Content = n.deleted
	}
	if has(deletionPath) {
		n.deletedPath = readShared(r, n.deletedPath)
		d.Path = n.deletedPath
	}
	if has(deletionTombstone) {
		d.Tombstone = r.Varint()
	}
	if has(deletionOwner) {
		d.OwnerID = r.Uint32()
	}
	if has(deletionMeta) {
		d.Meta = slices.Clone(r.Bytes())
	}
	if has(deletionCreated) {
		n.deletedCreated += r.Varint()
		d.Created = n.deletedCreated
	}
	return d
}

func readSum(r *kv.RecordReader, size uint64) string {
	form := r.Byte()
	if form > sumAsText {
		r.Fail()
	}
	return r.Checksum(form == sumAsBytes, form == sumAsText, size)
}

package did

import (
	"encoding/binary"
	"fmt"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// Attachment is the record of a DID's membership in a collection. Its key names the collection and the DID.
type Attachment struct {
	// Child is the type of the attached DID, so that a traversal of nested collections can tell files from
	// collections without reading each child's record.
	Child command.DIDType
	// created is the time of the Raft log entry that attached the DID, in microseconds.
	created int64
}

// FileAttachedAt returns the attachment of a file at a log time.
func FileAttachedAt(created int64) Attachment { return Attachment{command.TypeFile, created} }

// Created returns the log time at which the DID was attached, in microseconds.
func (a Attachment) Created() int64 { return a.created }

const attachmentFormat = 1

// AppendAttachment appends the record of an attachment, which ParseAttachment reads.
func AppendAttachment(b []byte, a Attachment) []byte {
	return binary.AppendVarint(append(b, attachmentFormat, byte(a.Child)), a.created)
}

// ParseAttachment decodes the record of an attachment.
func ParseAttachment(b []byte) (Attachment, error) {
	r := kv.NewRecordReader(b, attachmentFormat)
	a := Attachment{Child: command.DIDType(r.Byte()), created: r.Varint()}
	if a.Child < command.TypeFile || a.Child > command.TypeContainer {
		r.Fail()
	}
	return a, r.Done()
}

// AttachedAt returns the log time at which a DID was attached to one of its parents.
func AttachedAt(v kv.View, parent, child kv.Ref) (int64, error) {
	record, _, err := v.Get(AttachmentKey(parent, child))
	if err != nil {
		return 0, err
	}

	attachment, err := ParseAttachment(record)
	return attachment.created, err
}

// detachFile removes a file from all its datasets. It does not change the totals that they recorded when they were last closed.
func detachFile(tx changes.Tx, at kv.Stamp, ref kv.Ref, d *DID) error {
	parents, err := ListParents(tx, ref, d)
	if err != nil {
		return err
	}
	events, err := StoredEvents(tx, ref, d)
	if err != nil {
		return err
	}
	for _, parent := range parents {
		if err := Detach(tx, at, parent, ref, d, events); err != nil {
			return err
		}
	}
	return nil
}

// Detach removes the DID child from the collection parent. It does not change the totals that the collection
// recorded when it was last closed. If the child is a file, events is its number of physics events
// (MetaEvents). The caller stores d, the child's record.
func Detach(tx changes.Tx, at kv.Stamp, parent, child kv.Ref, d *DID, events int64) error {
	return DetachDescribed(tx, at, parent, child, d, events, func(*DID) *changes.Deletion { return nil })
}

// DetachDescribed is Detach with a Deletion in its event. describe gets the collection's record without the child.
func DetachDescribed(tx changes.Tx, at kv.Stamp, parent, child kv.Ref, d *DID, events int64, describe func(*DID) *changes.Deletion) error {
	p, err := MustLoad(tx, parent)
	if err != nil {
		return fmt.Errorf("parent of %d:%s: %w", child.Scope, child.Name, err)
	}
	if err := rememberLost(tx, at, parent, child, d); err != nil {
		return err
	}
	DeleteParent(tx, child, d, parent)
	p.UncountChild(d)
	revision := deleteAttachment(tx, at, parent, child, d.Type, describe(p))
	if err := AddEvents(tx, at, parent, p, -events); err != nil {
		return err
	}
	p.Revision, p.Updated = max(p.Revision, revision), at.Time
	Put(tx, parent, p)
	return nil
}

// PutAttachment stores the link from a collection to its child, and returns the revision of the event that it adds
// to the change feed. PutParent stores the reverse link.
func PutAttachment(tx changes.Tx, at kv.Stamp, parent, child kv.Ref, t command.DIDType) uint64 {
	tx.Put(AttachmentKey(parent, child), AppendAttachment(nil, Attachment{Child: t, created: at.Time}))
	return tx.Note(at, changes.EdgeChange(changes.AttachmentAdded, parent, child, t))
}

// DeleteAttachment deletes the link from a collection to its child, and returns the revision of the event that it
// adds to the change feed.
func DeleteAttachment(tx changes.Tx, at kv.Stamp, parent, child kv.Ref, t command.DIDType) uint64 {
	return deleteAttachment(tx, at, parent, child, t, nil)
}

func deleteAttachment(tx changes.Tx, at kv.Stamp, parent, child kv.Ref, t command.DIDType, deletion *changes.Deletion) uint64 {
	tx.Delete(AttachmentKey(parent, child))

	removed := changes.EdgeChange(changes.AttachmentRemoved, parent, child, t)
	removed.Deletion = deletion
	return tx.Note(at, removed)
}

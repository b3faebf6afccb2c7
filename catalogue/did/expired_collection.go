package did

import (
	"encoding/binary"
	"fmt"
	"iter"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// Phase says how far the removal or the restore of an expired collection has got. The numbers are stored.
type Phase byte

const (
	// PhaseRemoving means that the collection's attachments are being moved to the tables that save them for a restore.
	// Queries stop showing the collection as soon as it has left all its parents.
	PhaseRemoving Phase = 1
	// PhaseEnded means that the collection is removed, and only the data for restoring it is left.
	PhaseEnded Phase = 2
	// PhaseRestoring means that the collection's contents, and then its attachments to its parents, are
	// being restored.
	PhaseRestoring Phase = 3
)

// Ended is the record of a collection that has expired.
type Ended struct {
	Phase Phase
	// At, DID and Meta are set only once the expired collection is completely removed (PhaseEnded). They hold the
	// time of the removal, the collection's record without attachments, and its metadata without the lifetime.
	At   int64
	DID  *DID
	Meta []MetadataEntry
}

const endingFormat = 1

// AppendEnded appends the record of an expired collection, which ParseEnded reads.
func AppendEnded(b []byte, e *Ended) []byte {
	b = append(b, endingFormat, byte(e.Phase))
	if e.Phase != PhaseEnded {
		return b
	}
	b = binary.AppendVarint(b, e.At)
	b = kv.AppendString(b, string(AppendRecord(nil, e.DID)))
	return kv.AppendString(b, string(AppendMetadata(nil, e.Meta)))
}

// ParseEnded decodes the record of an expired collection.
func ParseEnded(b []byte) (*Ended, error) {
	r := kv.NewRecordReader(b, endingFormat)
	e := &Ended{Phase: Phase(r.Byte())}
	switch e.Phase {
	case PhaseRemoving, PhaseRestoring:
		return e, r.Done()
	case PhaseEnded:
	default:
		r.Fail()
		return e, r.Done()
	}
	e.At = r.Varint()
	did, meta := r.Take(r.Uvarint()), r.Take(r.Uvarint())
	if err := r.Done(); err != nil {
		return nil, err
	}
	var err error
	if e.DID, err = ParseRecord(did); err != nil {
		return nil, err
	}
	e.Meta, err = ParseMetadata(meta)
	return e, err
}

// LoadEnded returns the record of an expired collection, or false if there is none.
func LoadEnded(v kv.View, ref kv.Ref) (*Ended, bool, error) {
	b, found, err := v.Get(EndedKey(ref))
	if err != nil || !found {
		return nil, false, err
	}
	e, err := ParseEnded(b)
	if err != nil {
		return nil, false, fmt.Errorf("ended %d:%s: %w", ref.Scope, ref.Name, err)
	}
	return e, true, nil
}

// PutPhase stores that a collection is being removed or restored.
func PutPhase(tx changes.Tx, ref kv.Ref, phase Phase) {
	tx.Put(EndedKey(ref), AppendEnded(nil, &Ended{Phase: phase}))
	tx.Put(EndingKey(ref), nil)
}

// KeptAttachment is an attachment of an expired collection that is saved for a restore. Other is the DID
// at its other end.
type KeptAttachment struct {
	Other      kv.Ref
	Attachment Attachment
}

// KeptAttachments returns up to limit of the parent-child attachments that are saved for restoring an expired
// collection. It reads those whose keys start with prefix.
func KeptAttachments(v kv.View, prefix []byte, limit int) (rows []KeptAttachment, err error) {
	if limit <= 0 {
		return nil, nil
	}
	err = v.Scan(prefix, kv.PrefixEnd(prefix), func(key, value []byte) (bool, error) {
		other, err := kv.ParseRef(key[len(prefix):])
		if err != nil {
			return false, err
		}
		a, err := ParseAttachment(value)
		if err != nil {
			return false, fmt.Errorf("kept attachment of %d:%s: %w", other.Scope, other.Name, err)
		}
		rows = append(rows, KeptAttachment{other, a})
		return len(rows) < limit, nil
	})
	return rows, err
}

// ComesBack reports whether ref is an expired collection of type t that can still be restored.
func ComesBack(v kv.View, ref kv.Ref, t command.DIDType) (bool, error) {
	d, err := LoadRestorable(v, ref)
	return d != nil && d.Type == t, err
}

// LoadRestorable returns the record of an expired collection that is removed, or is hidden while it is being
// removed or restored. A restore of such a collection recreates its saved attachments. For any other DID, the
// result is nil.
func LoadRestorable(v kv.View, ref kv.Ref) (*DID, error) {
	e, found, err := LoadEnded(v, ref)
	if err != nil || !found {
		return nil, err
	}
	if e.Phase == PhaseEnded {
		return e.DID, nil
	}
	d, err := MustLoad(v, ref)
	if err != nil || !d.Hidden {
		return nil, err
	}
	return d, nil
}

// KeepFile saves a file as a former child of an expired dataset, so that restoring the dataset attaches the
// file again. LoadRestorable must have found the dataset.
func KeepFile(tx kv.Writer, at kv.Stamp, dataset, file kv.Ref) {
	tx.Put(EndedChildKey(dataset, file), AppendAttachment(nil, Attachment{Child: command.TypeFile, created: at.Time}))
}

// KeptChildren returns the former children of an expired collection. They may no longer exist.
func KeptChildren(v kv.View, ref kv.Ref) iter.Seq2[ChildRef, error] {
	prefix := EndedChildrenPrefix(ref)
	return kv.Records(v, prefix, kv.PrefixEnd(prefix), func(key, value []byte) (ChildRef, error) {
		child, err := kv.ParseRef(key[len(prefix):])
		if err != nil {
			return ChildRef{}, err
		}
		a, err := ParseAttachment(value)
		return ChildRef{child, a.Child}, err
	})
}

package job

import (
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/transfer"
	"github.com/dapple-catalogue/dapple/catalogue/storage/trash"
	"github.com/dapple-catalogue/dapple/command"
)

// Remaining lists the good copies of a wanted file. A mover looks at one of them just before it destroys another copy.
type Remaining struct {
	// Bytes is the size that the copies must have.
	Bytes  uint64
	Copies []RemainingCopy
	// Name and File are the present name and the record of the file that has the copies. File may be nil if there are none.
	Name did.FullName
	File *did.DID
	// Replaced is set if the file has had other content, so that the size of a copy proves nothing.
	Replaced bool
	// KeepsLastCopies is set if the mover may destroy the stored file only after it has read one of the copies, and
	// found the same bytes. If Superseded is set too, the stored file was given up, and the copy only needs the
	// checksums of File. If OnTape is set, the stored file must not be read, and its recorded checksums count.
	KeepsLastCopies, Superseded, OnTape bool
}

// RemainingCopy is a good copy with all its PFNs for reading. They are not limited to those that the mover has
// announced: a mover omits a folder whose disk fails, and must tell that from a folder that it never had.
type RemainingCopy struct {
	transfer.Source
	Tape bool
	// Verified is set, with KeepsLastCopies, if the copy was read in full since the trash entry became due, or is on a
	// tape and counts by the check at its arrival.
	Verified bool
	// Marked is set if the copy's RSE has a marker.
	Marked bool
}

func describeRemaining(v kv.View, file *presentFile, copies []*did.Replica) (*Remaining, error) {
	name, err := did.NameOf(v, kv.ScopeNames{}, file.ref)
	if err != nil {
		return nil, err
	}
	remaining := &Remaining{Bytes: file.Bytes, Name: name, File: file.DID, Replaced: file.Replaced != 0}
	for _, r := range copies {
		element, err := rse.SharedByID(v, r.RSE)
		if err != nil {
			return nil, err
		}
		pfns := transfer.PFNs(element, &command.Job{Scope: name.Scope, Name: name.Name}, r, rse.OperationRead)
		remaining.Copies = append(remaining.Copies, RemainingCopy{
			RSE: element.Name, PFNs: pfns, Tape: element.Type == rse.TypeTape, Marked: element.Marker() != "",
		})
	}
	return remaining, nil
}

// ForbidPurge returns terms under which a mover destroys nothing, if an RSE keeps last copies, and otherwise nil. They
// go with every job there that is not the purge of a trash entry.
func ForbidPurge(v kv.View, element *rse.RSE) (*Remaining, error) {
	keeps, err := element.KeepsLastCopies(v)
	if err != nil {
		return nil, err
	}
	if !keeps {
		return nil, nil
	}
	return &Remaining{KeepsLastCopies: true}, nil
}

// findRemaining returns the copies on which the purge of a leased trash entry relies, or nil if it needs none.
func findRemaining(v kv.View, e *trash.Entry, element *rse.RSE) (*Remaining, error) {
	_, now, err := kv.Clock(v)
	if err != nil || e.Task != trash.TaskExpire {
		return nil, err
	}
	c, err := loadTrashedCopy(v, e, thoroughSearch)
	if err != nil {
		return nil, err
	}
	protection, err := element.Protection(v)
	if err != nil {
		return nil, err
	}
	if e.NeedsOtherCopy(protection) {
		return c.describeLasting(v, element)
	}

	if c.file == nil || c.file.former == nil {
		needed, err := loadNeededFile(v, e)
		if err != nil {
			return nil, err
		}
		if needed == nil {
			return nil, nil
		}
	}
	guard := newPurgeGuard(v, now)
	if err := guard.judgeFor(e); err != nil {
		return nil, err
	}
	copies, err := guard.findCopies(c.file.ref, c.file.DID, maxOthers)
	if err != nil {
		return nil, err
	}
	remaining, err := describeRemaining(v, c.file, copies)
	if err == nil && c.was != nil && c.was.Withdrawn {
		remaining.Replaced = true
	}
	return remaining, err
}

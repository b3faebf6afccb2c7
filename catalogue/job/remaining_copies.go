package job

import (
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/transfer"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/catalogue/trash"
)

// Remaining lists the good copies of a wanted file. A mover looks at one of them just before it destroys another copy.
type Remaining struct {
	// Bytes is the size that the copies must have.
	Bytes  uint64
	Copies []RemainingCopy
}

// RemainingCopy is a good copy with all its PFNs for reading. They are not limited to those that the mover has
// announced: a mover omits a folder whose disk fails, and must tell that from a folder that it never had.
type RemainingCopy struct {
	transfer.Source
	Tape bool
}

func describeRemaining(v kv.View, job *command.Job, file *did.DID, copies []*did.Replica) (*Remaining, error) {
	remaining := &Remaining{Bytes: file.Bytes}
	for _, r := range copies {
		element, err := rse.SharedByID(v, r.RSE)
		if err != nil {
			return nil, err
		}
		source := transfer.Source{RSE: element.Name, PFNs: transfer.PFNs(element, job, r, rse.OperationRead)}
		remaining.Copies = append(remaining.Copies, RemainingCopy{source, element.Type == rse.TypeTape})
	}
	return remaining, nil
}

// findRemaining returns the copies on which the purge of a leased trash entry relies, or nil if it needs none.
func findRemaining(v kv.View, e *trash.Entry) (*Remaining, error) {
	_, now, err := kv.Clock(v)
	if err != nil || e.Task != trash.TaskExpire {
		return nil, err
	}
	file, copies, err := newPurgeGuard(v, now).findCopiesFor(e, maxOthers)
	if err != nil || file == nil {
		return nil, err
	}
	scope, err := kv.ScopeName(v, e.File.Scope)
	if err != nil {
		return nil, err
	}
	return describeRemaining(v, &command.Job{Scope: scope, Name: e.File.Name}, file, copies)
}

package catalogue

import (
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// SetDIDStatus executes command.SetDIDStatus: it opens or closes a collection. Closing stores the collection's
// current length and total size.
func SetDIDStatus(tx changes.Tx, at kv.Stamp, c *command.SetDIDStatus) ([]byte, error) {
	action := account.ActionCloseDID
	if c.Open {
		action = account.ActionReopenDID
	}
	if err := account.Authorize(tx, at.Issuer, action, c.Scope, c.Name); err != nil {
		return nil, err
	}
	ref, d, err := did.Find(tx, c.Scope, c.Name)
	if command.CodeOf(err) == command.CodeDIDNotFound {
		err = did.Missing(tx, c.Scope, c.Name)
	}
	if err != nil {
		return nil, err
	}
	if d.Type == command.TypeFile || d.Open == c.Open {
		return nil, command.Errorf(command.CodeUnsupportedOperation, "The status of the data identifier '%s:%s' cannot be changed", c.Scope, c.Name)
	}
	if !c.Open {
		if err := closeDID(tx, at, ref, d); err != nil {
			return nil, err
		}
	}
	d.Open, d.Updated = c.Open, at.Time
	d.Revision = tx.Note(at, changes.Change{Kind: changes.DIDChanged, Ref: ref, Old: statusText(!c.Open), New: statusText(c.Open)})
	did.Put(tx, ref, d)
	return nil, nil
}

// closeDID closes a collection, and stores its length and total size. Since feature level 8, both stay unknown for
// a container if summing them would exceed the limit on the work of one command.
func closeDID(tx changes.Tx, at kv.Stamp, ref kv.Ref, d *did.DID) error {
	work, err := did.NewWorkLimit(tx)
	if err != nil {
		return err
	}
	d.ClosedAt, d.ClosedLength, d.ClosedSize = at.Time, did.UnknownTotal, did.UnknownTotal
	few, err := did.HoldsFew(tx, ref, d, &work)
	if err != nil {
		return err
	}
	if !few {
		return did.PutEvents(tx, at, ref, d, 0)
	}
	if d.ClosedLength, d.ClosedSize, err = did.TotalsOf(tx, ref, d); err != nil || d.Type != command.TypeContainer {
		return err
	}
	return did.SumEvents(tx, at, ref, d)
}

func statusText(open bool) string {
	if open {
		return "OPEN"
	}
	return "CLOSED"
}

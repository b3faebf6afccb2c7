package damage

import (
	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

// Declare executes command.DeclareDamaged. It declares a replica bad, or only suspicious if the file
// has no other readable, undamaged copy. The result is a command.DeclaredDamaged.
func Declare(tx changes.Tx, at kv.Stamp, c *command.DeclareDamaged) ([]byte, error) {
	if err := rse.AuthorizeMover(tx, at.Issuer, "declare damaged replicas", c.Rse); err != nil {
		return nil, err
	}
	holder, err := account.GetActive(tx, at.Issuer)
	if err != nil {
		return nil, err
	}
	element, err := rse.GetShared(tx, c.Rse)
	if err != nil {
		return nil, err
	}
	if c.Modified != 0 {
		return declareChanged(tx, at, c, element, holder.ID)
	}
	hour, err := loadHour(tx, at.Time, element)
	if err != nil {
		return nil, err
	}
	edits := catalogue.NewReplicaEdits(tx, at)
	r, found, err := edits.Find(element, c.Scope, c.Name)
	switch {
	case err != nil:
		return nil, err
	case !found:
		return nil, command.Errorf(command.CodeReplicaNotFound, "%s:%s has no replica at %s", c.Scope, c.Name, element.Name)
	case r.Replica.State != command.StateAvailable || c.Version != 0 && r.Replica.Revision != c.Version:
		return nil, command.Errorf(command.CodeVersionMismatch, "the replica of %s:%s at %s has changed since it was read", c.Scope, c.Name, element.Name)
	// A replica that is known to have been edited on its storage is not declared bad. Older movers cannot tell an
	// edit from damage, and report both as damage.
	case r.Replica.Changed:
		return encodeResult(command.BadStateSuspicious)
	case hour.left == 0:
		return nil, command.Errorf(command.CodeRSEBlocked, "%d damaged replicas at %s were declared within an hour, and no more are: "+
			"find out what is wrong with the storage; the attribute %s of the RSE allows more", hour.count, element.Name, attributePerHour)
	}
	declaration := did.BadReplica{State: command.BadStateBad, Account: holder.ID, Reason: c.Reason}
	undamaged := did.CopySearch{View: tx, Now: at.Time, Trusts: func(s *did.Suspicion) bool { return !s.Damaged }, Looks: otherLooks}
	// In the search for another good copy, also accept an untrusted account's copy that was verified only by its
	// adler32. That checksum can be forged, but such a copy is still better than the damaged one.
	undamaged.Adopted = true
	other, err := undamaged.HasOther(r.Ref(), r.File(), element.ID)
	if err != nil {
		return nil, err
	}
	if !other {
		declaration.State, declaration.Reason = command.BadStateSuspicious, did.OnlyCopy+c.Reason
	}
	edits.Declare(r, declaration)
	if other {
		edits.SetState(r, command.StateBad)
	}
	if err := edits.Write(tx); err != nil {
		return nil, err
	}
	hour.count++
	hour.storeHour(tx, element)
	return encodeResult(declaration.State)
}

func encodeResult(state command.BadState) ([]byte, error) {
	return proto.MarshalOptions{Deterministic: true}.Marshal(&command.DeclaredDamaged{State: uint32(state)})
}

// otherLooks is the maximum number of records (replicas, and declarations of replicas as bad or suspicious) that a
// command reads to find another good copy of a damaged file.
const otherLooks = 1000

package catalogue

import (
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// DetachDIDs executes command.DetachDIDs: it removes DIDs from a collection, all or none. It refuses a monotonic collection.
func DetachDIDs(tx changes.Tx, at kv.Stamp, c *command.DetachDIDs) ([]byte, error) {
	if err := account.Authorize(tx, at.Issuer, account.ActionDetach, c.Scope, c.Name); err != nil {
		return nil, err
	}
	changes, err := newDIDChanges(tx, at)
	if err != nil {
		return nil, err
	}
	parent, err := changes.requireDID(c.Scope, c.Name)
	if err != nil {
		return nil, err
	}
	switch {
	case parent.did.Type == command.TypeFile:
		return nil, did.NotFound(c.Scope, c.Name)
	case parent.did.Length == 0:
		return nil, command.Errorf(command.CodeDIDNotFound, "Data identifier '%s:%s' has no child data identifiers.", c.Scope, c.Name)
	case parent.did.Monotonic && len(c.Children) > 0:
		return nil, command.Errorf(command.CodeUnsupportedOperation, "Data identifier '%s:%s' is monotonic: nothing can be detached", c.Scope, c.Name)
	}
	parent.allowed = effectDetach
	for _, child := range c.Children {
		if child.Scope == c.Scope && child.Name == c.Name {
			return nil, command.Errorf(command.CodeUnsupportedOperation, "Self-detach is not valid.")
		}
		if err := changes.detachNamedChild(parent, did.FullName{Scope: c.Scope, Name: c.Name}, did.FullName{Scope: child.Scope, Name: child.Name}); err != nil {
			return nil, err
		}
	}
	return nil, changes.write(tx)
}

func (c *didChanges) detachNamedChild(parent *changedDID, parentName, childName did.FullName) error {
	child, err := c.findDID(childName.Scope, childName.Name)
	if err != nil {
		return err
	}
	attached := false
	if child == nil {
		if err := did.CheckMissing(c.v, c.schema, 0, childName.Scope, childName.Name); err != nil {
			return err
		}
	} else {
		if attached, err = c.isAttached(parent, child.ref); err != nil {
			return err
		}
	}
	if !attached {
		return command.Errorf(command.CodeDIDNotFound, "Data identifier '%s' not found under '%s'", childName, parentName)
	}
	return c.removeChild(parent, child)
}

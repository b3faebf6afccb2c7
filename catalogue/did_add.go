package catalogue

import (
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// AddDIDs executes command.AddDIDs: it creates datasets and containers in order, with metadata and
// contents, all or none.
func AddDIDs(tx changes.Tx, at kv.Stamp, c *command.AddDIDs) ([]byte, error) {
	action := account.ActionAddDID
	if c.Bulk {
		action = account.ActionAddDIDs
	}
	for _, n := range c.Dids {
		if err := account.Authorize(tx, at.Issuer, action, n.Scope); err != nil {
			return nil, err
		}
	}
	changes, err := newDIDChanges(tx, at)
	if err != nil {
		return nil, err
	}
	plan := attacher{didChanges: changes}
	for _, n := range c.Dids {
		if _, err := changes.checkCollection(n); err != nil {
			return nil, err // an error in the collection itself is reported before any error in its children
		}
		if command.DIDType(n.Type) == command.TypeDataset {
			plan.queueReplicas(n.Rse, n.Children)
		}
	}
	if err := plan.planReplicas(); err != nil {
		return nil, err
	}
	for _, n := range c.Dids {
		made, err := changes.checkCollection(n)
		if err != nil {
			return nil, err
		}
		added := changes.addDID(made.ref, made.did)
		added.meta, added.allowed = made.meta, effectCreate
		if len(n.Children) == 0 {
			if err := changes.checkRSEName(n.Rse); err != nil {
				return nil, err
			}
			continue
		}
		err = plan.attachTo(&command.Attachment{Scope: n.Scope, Name: n.Name, Rse: n.Rse, Children: n.Children})
		if err != nil {
			return nil, err
		}
	}
	return plan.finish(tx)
}

func (c *didChanges) checkCollection(n *command.NewCollection) (*changedDID, error) {
	t := command.DIDType(n.Type)
	if t != command.TypeDataset && t != command.TypeContainer {
		return nil, command.Errorf(command.CodeUnsupportedOperation, "Only collection (dataset/container) can be registered.")
	}
	scope, err := c.requireScopeID(n.Scope)
	if err != nil {
		return nil, err
	}
	schema, err := account.SchemaIn(c.v, c.schema, n.Scope)
	if err != nil {
		return nil, err
	}
	if err := schema.CheckDID(t, n.Name); err != nil {
		return nil, err
	}
	if err := c.schema.CheckSegments("name", n.Name); err != nil {
		return nil, err
	}
	if err := c.schema.CheckMetadata(n.MetaRecord); err != nil {
		return nil, err
	}
	ref := kv.Ref{Scope: scope, Name: n.Name}
	existing, err := c.loadDID(ref)
	if err != nil {
		return nil, err
	}
	if existing != nil {
		return nil, did.AlreadyExists(n.Scope, n.Name, existing.did)
	}
	owner := c.issuer
	if n.Account != "" {
		account, err := account.GetActive(c.v, n.Account)
		if err != nil {
			return nil, err
		}
		if err := c.authorizeOwner(n); err != nil {
			return nil, err
		}
		owner = account.ID
	}
	meta, err := did.ValidateMetadata(c.v, c.at, t, n.MetaRecord)
	if err != nil {
		return nil, err
	}
	d := &did.DID{Type: t, Account: owner, Open: true, Monotonic: n.Monotonic}
	if err := did.CheckClosedAt(n.Name, d, meta); err != nil {
		return nil, err
	}
	return &changedDID{ref: ref, did: d, meta: did.MetadataEdits{Sorted: meta}}, nil
}

package catalogue

import (
	"fmt"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// didEffect is a kind of change to a DID that needs a permission for the scope of that DID.
type didEffect uint8

const (
	effectCreate didEffect = 1 << iota
	effectMetadata
	// effectAttach adds a DID to a collection or an archive. It also applies to a file that is put into an archive,
	// because the file's replica lists then show the archive's PFNs.
	effectAttach
	effectDetach
)

// scopeEffect is a kind of change to the DIDs of one scope. It is the key under which a granted permission is cached.
type scopeEffect struct {
	scope  uint32
	effect didEffect
}

// authorizeChanges refuses the command if the issuer lacks the permission for one of its changes to DIDs. Below
// feature level 10, it checks nothing. Otherwise it checks every changed DID, whether the command names it, or
// reaches it as a child or through a path or an archive.
//
// Derived changes need no permission: a dataset's total of physics events, its flag for containing archive files,
// and a DID's list of parents.
func (c *didChanges) authorizeChanges() error {
	for _, d := range c.order {
		var err error
		if d.isNew {
			err = c.authorizeEffect(d, effectCreate)
		} else if d.allowed&effectMetadata == 0 && len(d.meta.Entries()) > 0 {
			err = c.authorizeEffect(d, effectMetadata)
		}
		if err != nil {
			return err
		}
	}
	var parent *changedDID
	for _, e := range c.written {
		if parent == nil || parent.ref != e.parent {
			parent = c.dids[e.parent]
		}
		effect := effectAttach
		if !c.edges[e] {
			effect = effectDetach
		}
		if err := c.authorizeEffect(parent, effect); err != nil {
			return err
		}
	}
	for _, e := range c.archive {
		for _, ref := range [...]kv.Ref{e.parent, e.child} {
			if err := c.authorizeEffect(c.dids[ref], effectAttach); err != nil {
				return err
			}
		}
	}
	return nil
}

// authorizeEffect returns CodeAccessDenied unless the issuer may make one kind of change to a DID. The permission to
// create a DID includes its first metadata and contents.
func (c *didChanges) authorizeEffect(d *changedDID, effect didEffect) error {
	key := scopeEffect{d.ref.Scope, effect}
	if d.allowed&effect != 0 || d.isNew && effect != effectCreate || c.allowed[key] {
		return nil
	}
	if checks, err := kv.Reached(c.v, kv.Level10); err != nil || !checks {
		return err
	}
	name, err := did.NameOf(c.v, c.names, d.ref)
	if err != nil {
		return err
	}
	actions := c.actionsFor(effect)
	for _, action := range actions {
		if may, err := account.May(c.v, c.at.Issuer, action, nil, name.Scope); err != nil {
			return err
		} else if may {
			if c.allowed == nil {
				c.allowed = map[scopeEffect]bool{}
			}
			c.allowed[key] = true
			return nil
		}
	}
	if effect == effectAttach && c.creatorsAttach {
		if shared, err := c.isSharedRoot(d, name.Scope); err != nil || shared {
			return err
		}
	}
	opening := fmt.Sprintf("Account %s can not change %s, as this request would: it lacks the permission %s for the scope %s. ",
		c.at.Issuer, name, actions[0].Name(), name.Scope)
	return account.Refuse(c.v, c.at.Issuer, opening, actions[0], nil, name.Scope)
}

// isSharedRoot reports whether a container is a top-level directory to which every account may attach its own
// collections, as in Rucio. The container's scope must belong to the account "root". The container must have no
// rule and no parent, so that no rule locks the newly attached collections.
func (c *didChanges) isSharedRoot(d *changedDID, scope string) (bool, error) {
	if ofRoot, err := account.OwnsScope(c.v, account.Root, scope); err != nil || !ofRoot || d.did.Type != command.TypeContainer {
		return false, err
	}
	if parents, err := did.FirstParents(c.v, d.ref, d.did, kv.Ref{}, 1); err != nil || len(parents) > 0 {
		return false, err
	}
	ruled, err := kv.HasPrefix(c.v, kv.AppendRef0([]byte{kv.TableDIDRule}, d.ref))
	return !ruled, err
}

// actionsFor returns the actions that allow a kind of change. The permission for any one of them is enough.
func (c *didChanges) actionsFor(effect didEffect) []account.Action {
	switch {
	case effect == effectCreate:
		return []account.Action{account.ActionAddDID, account.ActionAddDIDs}
	case effect == effectMetadata:
		return []account.Action{account.ActionSetMetadata}
	case effect == effectDetach:
		return []account.Action{account.ActionDetach}
	case c.creatorsAttach:
		return []account.Action{account.ActionAttach, account.ActionAttachMany, account.ActionAddDIDs}
	default:
		return []account.Action{account.ActionAttach, account.ActionAttachMany}
	}
}

// authorizeOwner refuses a new collection whose owner is an account other than the one that issued the command.
// Below feature level 10, it checks nothing. Subscriptions select collections by owner, so a false owner could
// trigger rules meant for that account's data. An issuer that may create collections in every scope may name any
// owner.
func (c *didChanges) authorizeOwner(n *command.NewCollection) error {
	if n.Account == c.at.Issuer {
		return nil
	}
	if checks, err := kv.Reached(c.v, kv.Level10); err != nil || !checks {
		return err
	}
	for _, action := range c.actionsFor(effectCreate) {
		if entrusted, err := account.IsEntrusted(c.v, c.at.Issuer, action, nil, n.Scope); err != nil || entrusted {
			return err
		}
	}
	return account.RefuseUnentrusted(c.v, account.ActionAddDID, "Account %s can not add %s:%s in the name of the account %s. ", c.at.Issuer, n.Scope, n.Name, n.Account)
}

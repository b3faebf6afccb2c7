package confine

import (
	"encoding/binary"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rseattr"
)

// Access holds the scopes that a confined account may read, as of one generation of the reference data. It is safe
// for concurrent use.
type Access struct {
	account string
	names   map[string]bool
	ids     map[uint32]bool
	// cache replaces the store's cache. Through that one, a query would get past the view, and filtered records
	// would reach other accounts and apply.
	cache kv.ReferenceCache
}

// AccessOf returns the scopes that an account owns or has been granted. v must be unfiltered.
func AccessOf(v kv.View, name string) (*Access, error) {
	return kv.Cached(kv.CacheOf(v), kv.CacheConfined, name, func() (*Access, error) {
		scopes, err := account.ReadableScopes(v, name)
		if err != nil {
			return nil, err
		}
		a := &Access{account: name, names: map[string]bool{}, ids: map[uint32]bool{}}
		for _, scope := range scopes {
			id, found, err := account.FindScopeID(v, scope)
			if err != nil {
				return nil, err
			}
			if found {
				a.names[scope], a.ids[id] = true, true
			}
		}
		return a, nil
	})
}

// readsAt reports whether the account may read the scope whose number is at an offset in b.
func (a *Access) readsAt(b []byte, offset int) bool {
	return len(b) >= offset+idBytes && a.ids[binary.BigEndian.Uint32(b[offset:])]
}

// ShowsEvent reports whether the account gets an event of the change feed. It gets none of a kind that is not listed.
func (a *Access) ShowsEvent(e *changes.Event) bool {
	switch e.Kind {
	case changes.ReplicaAdded, changes.ReplicaChanged, changes.ReplicaDeleted, changes.DIDAdded, changes.DIDChanged, changes.DIDDeleted,
		changes.BadAdded, changes.BadChanged, changes.BadDeleted, changes.RuleAdded, changes.RuleChanged, changes.RuleDeleted,
		changes.AttachmentAdded, changes.AttachmentRemoved:
		return a.names[e.Scope] && (e.ChildName == "" || a.names[e.ChildScope])
	default:
		return false
	}
}

// Notice returns the event that the account gets if e grants or hands a scope to it, or takes one away. Otherwise it
// returns nil. A notice has that scope, and omits its other owner.
func (a *Access) Notice(e *changes.Event) *changes.Event {
	scope, grants := strings.CutPrefix(e.Key, rseattr.ReadGrant)
	switch {
	case grants && e.Kind == changes.AccountChanged && e.Type == changes.ChangedAttribute && e.Name == a.account:
	case e.Kind == changes.ScopeChanged && (e.Old == a.account || e.New == a.account):
		scope = e.Scope
	default:
		return nil
	}
	notice := *e
	notice.Scope = scope
	if e.Old != a.account {
		notice.Old = ""
	}
	if e.New != a.account {
		notice.New = ""
	}
	return &notice
}

package account

import (
	"encoding/binary"
	"iter"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/command"
)

// Scope is a namespace of DIDs. ID is its number in keys, which never changes.
type Scope struct {
	Name    string
	ID      uint32
	Account string
	Created int64
	// PathNames is set if the names of its DIDs are paths (names.CheckPathName), since feature level 10. It never changes.
	PathNames bool
}

// The format bytes of a scope's stored record. Both formats have the same fields: pathScopeFormat only marks a scope
// whose DID names are file paths.
const (
	scopeFormat     = 1
	pathScopeFormat = 2
)

// AppendScope appends the record of a scope, which ParseScope reads. The name is part of the key.
func AppendScope(b []byte, s *Scope) []byte {
	format := byte(scopeFormat)
	if s.PathNames {
		format = pathScopeFormat
	}
	b = binary.AppendUvarint(append(b, format), uint64(s.ID))
	b = kv.AppendString(b, s.Account)
	return binary.AppendVarint(b, s.Created)
}

// ParseScope decodes the record of the scope with a name.
func ParseScope(name string, b []byte) (*Scope, error) {
	r := kv.NewRecordReader(b, pathScopeFormat)
	s := &Scope{Name: name, ID: r.Uint32(), Account: r.Text(), Created: r.Varint()}
	s.PathNames = len(b) > 0 && b[0] == pathScopeFormat
	return s, kv.RecordError(r.Done(), "scope", name)
}

// GetScope returns a scope, or CodeScopeNotFound.
func GetScope(v kv.View, name string) (*Scope, error) {
	b, found, err := v.Get(kv.TextKey(kv.TableScope, name))
	if err != nil {
		return nil, err
	}
	if !found {
		return nil, command.Errorf(command.CodeScopeNotFound, "Scope '%s' not found!", name)
	}
	return ParseScope(name, b)
}

// OwnsScope reports whether an account owns a scope that exists.
func OwnsScope(v kv.View, account, name string) (bool, error) {
	s, err := GetScope(v, name)
	if command.CodeOf(err) == command.CodeScopeNotFound {
		return false, nil
	}
	return err == nil && s.Account == account, err
}

// FindScopeID returns the number of a scope, or false if it does not exist.
func FindScopeID(v kv.View, name string) (uint32, bool, error) {
	s, found, err := findScope(v, name)
	return s.id, found, err
}

// HasPathNames reports whether a scope exists and has paths as DID names.
func HasPathNames(v kv.View, name string) (bool, error) {
	s, _, err := findScope(v, name)
	return s.pathNames, err
}

// SchemaIn returns the naming rules for new DIDs in a scope. These are the cluster's rules s, adapted if the scope's
// DID names are file paths. The scope need not exist.
func SchemaIn(v kv.View, s *names.Schema, scope string) (*names.Schema, error) {
	if !s.KnowsPathScopes() {
		return s, nil
	}
	if paths, err := HasPathNames(v, scope); err != nil || !paths {
		return s, err
	}
	return s.ForPathScope(), nil
}

// cachedScope is the part of a scope that never changes.
type cachedScope struct {
	id        uint32
	pathNames bool
}

func findScope(v kv.View, name string) (cachedScope, bool, error) {
	found, err := kv.Cached(kv.CacheOf(v), kv.CacheScopeIDs, name, func() (cachedScope, error) {
		s, err := GetScope(v, name)
		if err != nil {
			return cachedScope{}, err
		}
		return cachedScope{s.ID, s.PathNames}, nil
	})
	if err != nil && command.CodeOf(err) == command.CodeScopeNotFound {
		return found, false, nil
	}
	return found, err == nil, err
}

// AllScopes returns every scope in ascending order of name.
func AllScopes(v kv.View) iter.Seq2[*Scope, error] {
	low := []byte{kv.TableScope}
	return kv.Records(v, low, kv.PrefixEnd(low), func(key, value []byte) (*Scope, error) {
		return ParseScope(string(key[1:]), value)
	})
}

// Scopes returns the names of the scopes that an account owns in order, or CodeAccountNotFound.
func Scopes(v kv.View, account string) ([]string, error) {
	if _, found, err := Find(v, account); err != nil {
		return nil, err
	} else if !found {
		return nil, command.Errorf(command.CodeAccountNotFound, "Account ID '%s' does not exist", account)
	}
	low := kv.TextKey0(kv.TableAccountScope, account)
	return kv.List(v, low, func(key, _ []byte) (string, error) { return string(key[len(low):]), nil })
}

func putScope(tx changes.Tx, s *Scope) {
	tx.Put(kv.TextKey(kv.TableScope, s.Name), AppendScope(nil, s))
	tx.Put(kv.IDKey(kv.TableScopeID, s.ID), []byte(s.Name))
	tx.Put(append(kv.TextKey0(kv.TableAccountScope, s.Account), s.Name...), nil)
}

// AddScope executes command.AddScope: it creates a scope that an account owns.
func AddScope(tx changes.Tx, at kv.Stamp, c *command.AddScope) ([]byte, error) {
	schema, err := names.SchemaOf(tx)
	if err != nil {
		return nil, err
	}
	if err := schema.CheckScope(c.Name); err != nil {
		return nil, err
	}
	if err := schema.CheckSegments("scope", c.Name); err != nil {
		return nil, err
	}
	// Below feature level 10, ignore a request for path names, because members of older releases ignore it and all
	// members must reach the same state.
	paths := c.PathNames && schema.KnowsPathScopes()
	if err := Authorize(tx, at.Issuer, ActionAddScope, c.Account); err != nil {
		return nil, err
	}
	if _, err := GetActive(tx, c.Account); err != nil {
		return nil, err
	}
	if _, found, err := FindScopeID(tx, c.Name); err != nil {
		return nil, err
	} else if found {
		return nil, command.Errorf(command.CodeScopeExists, "Scope '%s' already exists!", c.Name)
	}
	id, err := kv.NextID(tx, kv.IDScope)
	if err != nil {
		return nil, err
	}
	kv.PutNextID(tx, kv.IDScope, id+1)
	putScope(tx, &Scope{Name: c.Name, ID: id, Account: c.Account, Created: at.Time, PathNames: paths})
	added := changes.Change{Kind: changes.ScopeAdded, Ref: kv.Ref{Scope: id}, New: c.Account}
	if paths {
		added.Type = changes.PathScope
	}
	tx.Note(at, added)
	return nil, nil
}

// SetScopeOwner executes command.SetScopeOwner: it transfers a scope to another account.
func SetScopeOwner(tx changes.Tx, at kv.Stamp, c *command.SetScopeOwner) ([]byte, error) {
	if err := Authorize(tx, at.Issuer, ActionSetScopeOwner, c.Name); err != nil {
		return nil, err
	}
	s, err := GetScope(tx, c.Name)
	if err != nil {
		return nil, err
	}
	if _, err := GetActive(tx, c.Account); err != nil {
		return nil, err
	}
	tx.Delete(append(kv.TextKey0(kv.TableAccountScope, s.Account), s.Name...))
	tx.Note(at, changes.Change{Kind: changes.ScopeChanged, Ref: kv.Ref{Scope: s.ID}, Old: s.Account, New: c.Account})
	s.Account = c.Account
	putScope(tx, s)
	return nil, nil
}

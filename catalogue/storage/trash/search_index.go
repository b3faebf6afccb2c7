package trash

import (
	"iter"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/storage/idset"
)

const ruleIDBytes = 16

// These functions return the key prefixes of kv.TableTrashSearch, the index of trash entries by account and by rule.
// The bytes 'o' (the file's owner), 'd' (the account that deleted it) and 'r' (its last rule) are stored, and must not change.

func ownerPrefix(id uint32) []byte { return kv.AppendID([]byte{kv.TableTrashSearch, 'o'}, id) }

func deleterPrefix(id uint32) []byte { return kv.AppendID([]byte{kv.TableTrashSearch, 'd'}, id) }

func rulePrefix(id []byte) []byte { return append([]byte{kv.TableTrashSearch, 'r'}, id...) }

// SearchKeys returns the keys of a trash entry in kv.TableTrashSearch: for the file's owner, for the account that
// deleted it, and for the last rule that locked it, if any. They stay the same for the life of the entry.
func (e *Entry) SearchKeys() [][]byte {
	keys := [][]byte{kv.AppendNumber(ownerPrefix(e.Owner), e.ID), kv.AppendNumber(deleterPrefix(e.Release.Account), e.ID)}
	if e.Release.Rule != [ruleIDBytes]byte{} {
		keys = append(keys, kv.AppendNumber(rulePrefix(e.Release.Rule[:]), e.ID))
	}
	return keys
}

// IndexRecord adds an existing trash entry, given as its stored key and value, to kv.TableTrashSearch.
func IndexRecord(tx kv.Writer, key, value []byte) error {
	id, _, err := kv.ParseNumber(key[1:])
	if err != nil {
		return err
	}
	e, err := ParseEntry(id, value)
	if err != nil {
		return err
	}
	return e.changeSearchKeys(tx, func(key []byte) { tx.Put(key, nil) })
}

// changeSearchKeys calls change for each key of the trash entry in kv.TableTrashSearch. It does nothing below
// feature level 11, which introduces that index.
func (e *Entry) changeSearchKeys(v kv.View, change func(key []byte)) error {
	reached, err := kv.Reached(v, kv.Level11)
	if reached {
		for _, key := range e.SearchKeys() {
			change(key)
		}
	}
	return err
}

// DeletedBy returns the ids of the trash entries for the files that an account has deleted. The result is complete
// only once the index by account has been backfilled, which kv.Indexed reports.
func DeletedBy(id uint32) idset.Set { return idset.Ordered(deleterPrefix(id)) }

// ReleasedBy returns the ids of the trash entries whose last rule has an id that begins with the given bytes. The
// result is complete only once the index by rule has been backfilled, which kv.Indexed reports.
func ReleasedBy(rule []byte) idset.Set {
	if len(rule) == ruleIDBytes {
		return idset.Ordered(rulePrefix(rule))
	}
	return idset.Unordered(rulePrefix(rule))
}

// AtAny returns the ids of the trash entries at any of the RSEs with the given numbers.
func AtAny(elements iter.Seq[uint32]) idset.Set {
	var sets []idset.Set
	for id := range elements {
		sets = append(sets, idset.Ordered(kv.IDKey(kv.TableTrashAge, id)))
	}
	return idset.Union(sets...)
}

// OwnedBy returns the ids of the trash entries whose file the account owned, or whose scope it owns. The result is
// complete only once the index by account has been built, which kv.Indexed reports.
func OwnedBy(v kv.View, owner *account.Account) (idset.Set, error) {
	sets := []idset.Set{idset.Ordered(ownerPrefix(owner.ID))}
	scopes, err := account.Scopes(v, owner.Name)
	for _, scope := range scopes {
		id, _, err := account.FindScopeID(v, scope)
		if err != nil {
			return nil, err
		}
		sets = append(sets, idset.Unordered(kv.IDKey(kv.TableTrashName, id)))
	}
	return idset.Union(sets...), err
}

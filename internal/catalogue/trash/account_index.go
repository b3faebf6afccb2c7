package trash

import (
	"iter"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/internal/catalogue/idset"
)

// These functions return the key prefixes of kv.TableTrashAccount, the index of trash entries by account. The bytes
// 'o' (the file's owner) and 'd' (the account that deleted it) are part of stored keys, and must not change.

func ownerPrefix(id uint32) []byte { return kv.AppendID([]byte{kv.TableTrashAccount, 'o'}, id) }

func deleterPrefix(id uint32) []byte { return kv.AppendID([]byte{kv.TableTrashAccount, 'd'}, id) }

// AccountKeys returns the two keys of a trash entry in the index by account: one for the file's owner, and one for
// the account that deleted it. They stay the same for the life of the entry.
func (e *Entry) AccountKeys() [][]byte {
	return [][]byte{kv.AppendNumber(ownerPrefix(e.Owner), e.ID), kv.AppendNumber(deleterPrefix(e.Release.Account), e.ID)}
}

// IndexRecord adds an existing trash entry, given as its stored key and value, to the index of trash entries by
// account.
func IndexRecord(tx kv.Writer, key, value []byte) error {
	id, _, err := kv.ParseNumber(key[1:])
	if err != nil {
		return err
	}
	e, err := ParseEntry(id, value)
	if err != nil {
		return err
	}
	return e.changeAccountKeys(tx, func(key []byte) { tx.Put(key, nil) })
}

// changeAccountKeys calls change for each key of the trash entry in the index by account. It does nothing below
// feature level 11, which introduces that index.
func (e *Entry) changeAccountKeys(v kv.View, change func(key []byte)) error {
	reached, err := kv.Reached(v, kv.Level11)
	if reached {
		for _, key := range e.AccountKeys() {
			change(key)
		}
	}
	return err
}

// DeletedBy returns the ids of the trash entries for the files that an account has deleted. The result is complete
// only once the index by account has been backfilled, which kv.Indexed reports.
func DeletedBy(id uint32) idset.Set { return idset.Ordered(deleterPrefix(id)) }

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

package limit

import (
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/trash"
	"github.com/dapple-catalogue/dapple/command"
)

// DeleteRSE is the part of job.DeleteRSE that deletes an RSE that holds no files, with the local limits,
// the usage and the trash there. Global limits stay, since their expressions may select other RSEs.
func DeleteRSE(tx changes.Tx, at kv.Stamp, c *command.DeleteRSE) ([]byte, error) {
	r, err := rse.Get(tx, c.Name)
	if err != nil {
		return nil, err
	}
	if err := forgetTrash(tx, at, r); err != nil {
		return nil, err
	}
	if _, err := rse.Delete(tx, at, c); err != nil {
		return nil, err
	}
	var keys [][]byte
	for a, err := range account.All(tx) {
		if err != nil {
			return nil, err
		}
		for _, key := range [...][]byte{localKey(a.ID, r.ID), usageKey(a.ID, r.ID), historyKey(a.ID, r.ID)} {
			if _, found, err := tx.Get(key); err != nil {
				return nil, err
			} else if found {
				keys = append(keys, key)
			}
		}
	}
	for _, key := range keys {
		tx.Delete(key)
	}
	return nil, nil
}

// MaxForgotten is the maximum number of trash entries that deleting an RSE removes from the catalogue. The
// limit bounds how long that one command blocks all other writes.
const MaxForgotten = 10_000

// forgetTrash removes the trash entries of an RSE that is about to be deleted from the catalogue. The files
// stay on the storage, which may be unreachable. It writes nothing if rse.Delete will refuse the command.
func forgetTrash(tx changes.Tx, at kv.Stamp, r *rse.RSE) error {
	size, err := rse.TrashSizeOf(tx, r.ID)
	if err != nil || size.Files == 0 || size.Files > MaxForgotten {
		return err
	}
	if err := account.AuthorizeOn(tx, at.Issuer, account.ActionDeleteRSE, r, r.Name); err != nil {
		return err
	}
	held, err := rse.GetCounters(tx, r.ID)
	if err != nil || held.Total().Files != 0 {
		return err
	}
	entries, err := kv.Collect(trash.At(tx, r.ID))
	if err != nil {
		return err
	}
	for _, e := range entries {
		if err := trash.Delete(tx, e); err != nil {
			return err
		}
	}
	return nil
}

package job

import (
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/storage/trash"
)

// restoreLasting makes a restored file lasting, since feature level 19, if it was so when the restored copy or a held one
// went to the trash.
func (p *restore) restoreLasting(tx changes.Tx) error {
	level19, err := kv.Reached(tx, kv.Level19)
	if err != nil {
		return err
	}
	if !level19 {
		return nil
	}

	wasLasting, err := p.wasLasting(tx)
	if err != nil {
		return err
	}
	if !wasLasting {
		return nil
	}

	d, err := did.MustLoad(tx, p.File)
	if err != nil {
		return err
	}
	d.Lasting = true
	did.Put(tx, p.File, d)
	return nil
}

// wasLasting looks for the mark in the snapshots. That of the restored entry counts only if its replica gets no tombstone.
func (p *restore) wasLasting(v kv.View) (bool, error) {
	if p.Permanent && p.snapshot.DID.Lasting {
		return true, nil
	}

	held, err := trash.Withdrawn(v, p.File)
	if err != nil {
		return false, err
	}
	for _, e := range held {
		p.work++
		snapshot, err := trash.LoadSnapshot(v, e.ID)
		if err != nil {
			return false, err
		}

		// A rollback restores a content from before the held one. Any later file of that name is unrelated.
		isRelated := e.Deleted >= p.Deleted || snapshot.DID.Created == p.snapshot.DID.Created
		if isRelated && snapshot.DID.Lasting {
			return true, nil
		}
	}
	return false, nil
}

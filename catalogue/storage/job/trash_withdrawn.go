package job

import (
	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/storage/trash"
)

// settleWithdrawal ends the hold on a withdrawn file's copies, once a restore has given the file content. A restore of a
// held copy undoes a rollback, and a restore of other content finishes it. before is the record that had the name until
// the restore, or nil.
func (p *restore) settleWithdrawal(tx changes.Tx, at kv.Stamp, before *did.DID) error {
	held, err := trash.Withdrawn(tx, p.File)
	if err != nil {
		return err
	}
	if len(held) == 0 || p.snapshot.DID.Replicas[0].Unproven {
		return nil
	}

	// Unlike a restore of other content, an undo leaves no step for the command that has withdrawn the file.
	isUndo := p.IsWithdrawn() && before != nil && before.Withdrawn && !p.replaces
	if isUndo && p.isManaged() {
		if err := catalogue.EndWithdrawal(tx, at, p.File); err != nil {
			return err
		}
	}

	if err := p.releaseHeld(tx, at, p.snapshot.DID.Created); err != nil {
		return err
	}
	switch latest := held[len(held)-1]; {
	case p.replaces:
		return p.releaseNamesake(tx, at, before.Created)
	case before == nil && latest.ID > p.ID:
		return p.succeedWithdrawn(tx, at, latest)
	}
	return nil
}

// succeedWithdrawn finishes a rollback whose file has left the catalogue. latest is that file's newest entry. Earlier
// content of the same file returns to the datasets that the file was last in. Below feature level 19, an earlier file
// with the same name ends the hold, at the request of an account that may empty the trash.
func (p *restore) succeedWithdrawn(tx changes.Tx, at kv.Stamp, latest *trash.Entry) error {
	last, err := trash.LoadSnapshot(tx, latest.ID)
	if err != nil {
		return err
	}
	switch {
	case last.DID.Created == p.snapshot.DID.Created:
		p.seen = latest.Deleted
		return p.reattachFile(tx, at, last.Datasets)
	case p.isManaged():
		return p.releaseNamesake(tx, at, last.DID.Created)
	}
	return nil
}

// releaseNamesake is releaseHeld for a file whose name the restore has taken. It does nothing since feature level 19,
// because the restore may be that of an old dataset, whose user does not know of the withdrawn file.
func (p *restore) releaseNamesake(tx changes.Tx, at kv.Stamp, created int64) error {
	level19, err := kv.Reached(tx, kv.Level19)
	if err != nil {
		return err
	}
	if level19 {
		return nil
	}
	return p.releaseHeld(tx, at, created)
}

// releaseHeld lets the held copies of the file that was created at a log time expire.
func (p *restore) releaseHeld(tx changes.Tx, at kv.Stamp, created int64) error {
	looks, err := trash.ReleaseWithdrawn(tx, at.Time, p.File, created)
	p.work += looks
	return err
}

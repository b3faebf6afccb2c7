package rule

import (
	"crypto/sha256"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/transfer"
	"github.com/dapple-catalogue/dapple/command"
)

// Since kv.Level9, the leader looks after uploads a day after they were registered. One that has not arrived has failed,
// so that its rules can go on. One that has arrived may lack a rule: Rucio's client makes none for a copy of a known
// file. Its account gets one then, as far as it has room.

// keptAtOnce is the maximum number of uploads that get a rule from one command.
const keptAtOnce = 50

// EndTemporary executes command.ExpireUnavailable: what catalogue.ExpireUnavailable does, and the end of uploads.
func EndTemporary(tx changes.Tx, at kv.Stamp, c *command.ExpireUnavailable) ([]byte, error) {
	answer, err := catalogue.ExpireUnavailable(tx, at, c)
	if err != nil {
		return nil, err
	}
	due, err := catalogue.DueUploads(tx, at.Time, int(c.Limit))
	if err != nil || len(due) == 0 {
		return answer, err
	}
	unlocked, err := endUploads(tx, at, due)
	if err != nil || len(unlocked) == 0 {
		return answer, err
	}
	if err := Follow(tx, at); err != nil { // new rules come after what has happened to the replicas
		return nil, err
	}
	return answer, keepUploads(tx, at, unlocked)
}

// endUploads makes replicas UNAVAILABLE that have not arrived, and returns uploads that no rule has locked.
func endUploads(tx changes.Tx, at kv.Stamp, due []catalogue.Upload) (unlocked []catalogue.Upload, err error) {
	edits := catalogue.NewReplicaEdits(tx, at)
	for _, u := range due {
		if len(unlocked) == keptAtOnce {
			break
		}
		u.Forget(tx)
		element, err := rse.SharedByID(tx, u.RSE)
		if err != nil {
			return nil, err
		}
		r, found, err := edits.FindRef(element, u.File)
		if err != nil {
			return nil, err
		}
		if !found || !u.IsOf(r.Replica) {
			continue
		}
		needsLock := u.NeedsLock(r.Replica)
		if needsLock && command.LockOf(r.Replica.State) == command.LockOK {
			unlocked = append(unlocked, u)
		}
		if r.Replica.State != command.StateCopying || !r.Replica.IsUpload() {
			continue
		}
		if _, copied, err := transfer.Load(tx, u.File, u.RSE); err != nil {
			return nil, err
		} else if copied { // for a rule, since the upload has failed
			continue
		}
		edits.SetState(r, command.StateUnavailable)
		if needsLock && !r.Replica.Borrowed { // else a program may still be copying it, and the replica goes by its own tombstone
			r.Replica.Tombstone = did.Obsolete
		}
	}
	return unlocked, edits.Write(tx)
}

// keepUploads makes rules for uploads that no rule has locked, in the name of who has uploaded them.
func keepUploads(tx changes.Tx, at kv.Stamp, unlocked []catalogue.Upload) error {
	s, err := newSettler(tx, at, filesAtOnce)
	if err != nil {
		return err
	}
	for _, u := range unlocked {
		if err := unlessRefused(s.keepUpload(&u)); err != nil {
			return err
		}
	}
	return s.finish()
}

// keepUpload makes a rule for one upload. Without room there is none, and the replica may be deleted.
func (s *settler) keepUpload(u *catalogue.Upload) error {
	element, err := rse.SharedByID(s.tx, u.RSE)
	if err != nil {
		return err
	}
	d, err := did.MustLoad(s.tx, u.File)
	if err != nil {
		return err
	}
	allowance, err := s.usage.Allowance(s.tx, u.Account)
	if err != nil {
		return err
	}
	if allowed, err := allowance.Allows(element, d.Bytes); err != nil || !allowed {
		return err
	}
	holder, err := kv.AccountName(s.tx, u.Account)
	if err != nil {
		return err
	}
	id := sha256.Sum256(kv.AppendNumber(kv.AppendRef0(kv.AppendID(nil, u.RSE), u.File), s.at.Revision))
	return s.addFor(u.File, [16]byte(id[:16]), &command.RuleOptions{
		Account: holder, RseExpression: element.Name, Copies: 1, Grouping: uint32(command.GroupNone), IgnoreAvailability: true,
		Comment: "Keeps an upload that no other rule has locked for a day",
	})
}

package rule

import (
	"crypto/sha256"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/transfer"
	"github.com/dapple-catalogue/dapple/command"
)

// Since feature level 9, the leader checks each upload a day after its registration. An upload that has not arrived
// fails, so that its rules can continue. An upload that has arrived may lack a rule, because Rucio's client
// creates none for a copy of a known file. The uploading account then gets a rule, if it has the quota.

// maxUploadRules is the maximum number of replication rules that one command creates for uploaded files that no
// rule protects.
const maxUploadRules = 50

// EndTemporary executes command.ExpireUnavailable. It makes replicas available again whose temporary unavailability
// has ended. It then handles the uploads whose timeout has passed: those that have not arrived fail, and those that
// have arrived get a rule if they need one.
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
	if err := Follow(tx, at); err != nil { // update existing locks to the changed replica states before adding rules
		return nil, err
	}
	return answer, addUploadRules(tx, at, unlocked)
}

// endUploads sets the uploads that have not arrived to UNAVAILABLE, and returns the arrived uploads that need a rule.
func endUploads(tx changes.Tx, at kv.Stamp, due []catalogue.Upload) (unlocked []catalogue.Upload, err error) {
	edits := catalogue.NewReplicaEdits(tx, at)
	for _, u := range due {
		if len(unlocked) == maxUploadRules {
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
		} else if copied { // a rule has requested a transfer to this RSE, so the replica stays COPYING despite the failed upload
			continue
		}
		edits.SetState(r, command.StateUnavailable)
		// The upload has timed out. If the account was allowed to register the replica only because it had free
		// quota, make the replica deletable at once. Any other replica keeps its tombstone (the time from which it
		// may be deleted), because a program may still be writing it.
		if needsLock && !r.Replica.Borrowed {
			r.Replica.Tombstone = did.Obsolete
		}
	}
	return unlocked, edits.Write(tx)
}

// addUploadRules creates a rule for each upload, owned by the account that uploaded it.
func addUploadRules(tx changes.Tx, at kv.Stamp, unlocked []catalogue.Upload) error {
	s, err := newSettler(tx, at, clientFileBudget)
	if err != nil {
		return err
	}
	for _, u := range unlocked {
		if err := ignoreRefusal(s.addUploadRule(&u)); err != nil {
			return err
		}
	}
	return s.finish()
}

// addUploadRule creates the rule for one upload. If the account lacks the quota, it creates none, and the
// replica stays deletable.
func (s *settler) addUploadRule(u *catalogue.Upload) error {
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
	return s.addForAccount(u.File, [16]byte(id[:16]), &command.RuleOptions{
		Account: holder, RseExpression: element.Name, Copies: 1, Grouping: uint32(command.GroupNone), IgnoreAvailability: true,
		Comment: "Keeps an upload that no other rule has locked for a day",
	})
}

package rule

import (
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/storage/transfer"
)

// KeepTry adds a successful or failed transfer attempt to the history of attempts, which is kept from feature level
// 9 on. The caller sets the transfer request and the outcome in t, and KeepTry fills in the rest. find looks up a
// rule by its number, and returns nil if the rule has ended.
func KeepTry(tx changes.Tx, at kv.Stamp, find func(number uint64) (*Rule, error), t *transfer.Try, file *did.DID) (err error) {
	t.Bytes, t.Ended = file.Bytes, at.Time
	if t.Source, err = t.Nearest(tx, file); err != nil {
		return err
	}
	if t.Done {
		t.Error = "" // this attempt succeeded, so any error in the request is from an earlier attempt
	}
	asker, err := find(AskerOf(&t.Request, file))
	if err != nil {
		return err
	}
	if asker != nil {
		t.RuleID, t.Account = asker.ID, asker.Account
	}
	return transfer.KeepTry(tx, t)
}

// AskerOf returns the number of the rule that requested a transfer. If that rule no longer locks the replica,
// it returns another rule that does.
func AskerOf(r *transfer.Request, file *did.DID) uint64 {
	i, found := file.Replica(r.RSE)
	if !found || len(file.Replicas[i].Locks) == 0 || slices.Contains(file.Replicas[i].Locks, r.Rule) {
		return r.Rule
	}
	return file.Replicas[i].Locks[0]
}

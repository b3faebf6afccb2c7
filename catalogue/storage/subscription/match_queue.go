package subscription

import (
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/command"
)

const (
	// workPerCommand is a command's work budget for subscriptions, which bounds how long other commands wait.
	// Comparing a collection with a subscription costs 1, and creating a rule costs ruleWork.
	workPerCommand, ruleWork = 2000, 50
	// collectionsPerCommand is the maximum number of new collections that one command reads from the queue to
	// compare them with the subscriptions. Those that exceed the command's work budget stay in the queue.
	collectionsPerCommand = 500
	// filesPerRule is the maximum number of files that a subscription's rule locks in the command that creates it.
	// The leader locks the remaining files with later commands.
	filesPerRule = 25
)

// CarryOut executes command.CarryOutRules: it calls rule.CarryOut, and then compares queued new and edited
// collections with the subscriptions.
func CarryOut(tx changes.Tx, at kv.Stamp, c *command.CarryOutRules) ([]byte, error) {
	if answer, err := rule.CarryOut(tx, at, c); err != nil {
		return answer, err
	}
	waiting, err := nextWaiting(tx)
	if err != nil {
		return nil, err
	}
	edited, err := firstEdited(tx, at.Time, 1)
	if err != nil || len(waiting)+len(edited) == 0 {
		return nil, err
	}
	m, err := newMatching(tx, at)
	if err != nil {
		return nil, err
	}
	m.queued = true
	if err := m.compareWaiting(waiting); err != nil {
		return nil, err
	}
	// Leave some work budget for the collections whose metadata was edited, even if the new collections have used
	// it up. Otherwise a stream of new collections would starve them.
	if m.level10 {
		m.budget = max(m.budget, 1)
	}
	return nil, m.compareEdited()
}

// compareWaiting removes new collections from the queue, and compares them with the subscriptions. Since feature
// level 10, it stops when the command's work budget is used up, and leaves the remaining collections queued.
// Deleting and requeuing them would slow later scans, because the store keeps each version of a key until
// compaction.
func (m *matching) compareWaiting(waiting []kv.Ref) error {
	if !m.level10 {
		for _, ref := range waiting {
			m.tx.Delete(waitingKey(ref))
		}
		return m.compareNew(waiting)
	}
	for ; len(waiting) > 0 && m.budget > 0; waiting = waiting[1:] {
		m.tx.Delete(waitingKey(waiting[0]))
		if err := m.compareCollection(waiting[0], nil); err != nil {
			return err
		}
	}
	return nil
}

// Due reports whether replication rules have pending work, or new or edited collections wait to be compared with
// the subscriptions. now is a log time in microseconds.
func Due(v kv.View, now int64) (bool, error) {
	if due, err := rule.Due(v, now); err != nil || due {
		return due, err
	}
	waiting, err := firstWaiting(v, 0, 1)
	if err != nil || len(waiting) > 0 {
		return err == nil, err
	}
	edited, err := firstEdited(v, now, 1)
	return len(edited) > 0, err
}

func waitingKey(ref kv.Ref) []byte { return kv.AppendRef([]byte{kv.TableUnmatched}, ref) }

// systemMatched names a stored cursor into the queue of new collections that wait to be compared with the
// subscriptions: the scope at which the previous command started. It lets successive commands start at different
// scopes, round-robin.
const systemMatched = "matched-scope"

// nextWaiting returns the next batch of new collections that wait to be compared with the subscriptions. Since
// feature level 10, successive batches start at different scopes, round-robin, so that one account's collections do
// not delay all others.
func nextWaiting(tx changes.Tx) ([]kv.Ref, error) {
	level10, err := kv.Reached(tx, kv.Level10)
	if err != nil {
		return nil, err
	}
	if !level10 {
		return firstWaiting(tx, 0, collectionsPerCommand)
	}
	last, err := kv.SystemCount(tx, systemMatched)
	if err != nil {
		return nil, err
	}
	refs, err := firstWaiting(tx, uint32(last)+1, collectionsPerCommand)
	if err == nil && len(refs) == 0 {
		refs, err = firstWaiting(tx, 0, collectionsPerCommand)
	}
	if len(refs) > 0 {
		kv.PutSystemCount(tx, systemMatched, uint64(refs[0].Scope))
	}
	return refs, err
}

// firstWaiting returns up to limit new collections that wait to be compared with the subscriptions, starting at the
// scope with the given number.
func firstWaiting(v kv.View, scope uint32, limit int) (refs []kv.Ref, err error) {
	err = v.Scan(kv.IDKey(kv.TableUnmatched, scope), kv.PrefixEnd([]byte{kv.TableUnmatched}), func(key, _ []byte) (bool, error) {
		ref, err := kv.ParseRef(key[1:])
		refs = append(refs, ref)
		return len(refs) < limit, err
	})
	return refs, err
}

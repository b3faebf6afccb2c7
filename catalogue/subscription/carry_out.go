package subscription

import (
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rule"
	"github.com/dapple-catalogue/dapple/command"
)

const (
	// workAtOnce bounds what one command does for subscriptions, since all others wait for it. A collection that is
	// compared with a subscription counts 1, and a rule ruleWork.
	workAtOnce, ruleWork = 2000, 50
	// collectionsAtOnce is the maximum number of waiting collections that CarryOut reads. Those that
	// exceed its work budget stay in the queue.
	collectionsAtOnce = 500
	// filesPerRule is the maximum number of files that a subscription's rule locks at once. The leader's next
	// commands do the rest.
	filesPerRule = 25
)

// CarryOut executes command.CarryOutRules: what package rule does, and then the collections that
// earlier commands have not compared with subscriptions.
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
	if m.level10 { // new collections must not keep the edited ones waiting
		m.left = max(m.left, 1)
	}
	return nil, m.compareEdited()
}

// compareWaiting takes collections from the queue and compares them. Since kv.Level10, it does not touch those that it has
// no time for: the store keeps each written version of a key until it is compacted, and a scan passes all of them.
func (m *matching) compareWaiting(waiting []kv.Ref) error {
	if !m.level10 {
		for _, ref := range waiting {
			m.tx.Delete(waitingKey(ref))
		}
		return m.compareNew(waiting)
	}
	for ; len(waiting) > 0 && m.left > 0; waiting = waiting[1:] {
		m.tx.Delete(waitingKey(waiting[0]))
		if err := m.compare(waiting[0], nil); err != nil {
			return err
		}
	}
	return nil
}

// Due reports whether there is anything for CarryOut to do at a time.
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

// systemMatched is the stored name of the scope with which the last step began.
const systemMatched = "matched-scope"

// nextWaiting returns the collections for a step. Since kv.Level10, the scopes take turns to be first, so that the
// collections of one account do not keep those of others waiting.
func nextWaiting(tx changes.Tx) ([]kv.Ref, error) {
	level10, err := kv.Reached(tx, kv.Level10)
	if err != nil {
		return nil, err
	}
	if !level10 {
		return firstWaiting(tx, 0, collectionsAtOnce)
	}
	last, err := kv.SystemCount(tx, systemMatched)
	if err != nil {
		return nil, err
	}
	refs, err := firstWaiting(tx, uint32(last)+1, collectionsAtOnce)
	if err == nil && len(refs) == 0 {
		refs, err = firstWaiting(tx, 0, collectionsAtOnce)
	}
	if len(refs) > 0 {
		kv.PutSystemCount(tx, systemMatched, uint64(refs[0].Scope))
	}
	return refs, err
}

// firstWaiting returns the first waiting collections from a scope on.
func firstWaiting(v kv.View, scope uint32, limit int) (refs []kv.Ref, err error) {
	err = v.Scan(kv.IDKey(kv.TableUnmatched, scope), kv.PrefixEnd([]byte{kv.TableUnmatched}), func(key, _ []byte) (bool, error) {
		ref, err := kv.ParseRef(key[1:])
		refs = append(refs, ref)
		return len(refs) < limit, err
	})
	return refs, err
}

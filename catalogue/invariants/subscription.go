package invariants

import (
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/subscription"
)

// checkSubscription checks that a subscription belongs to an account and has a filter that can be read.
func (c *invariants) checkSubscription(key, value []byte) {
	s := mustGet(subscription.ParseRecord(append([]byte{kv.TableSubscription}, key...), value))
	mustGet(kv.AccountName(c.v, s.Account))
	mustGet(subscription.ParseFilter(s.Filter, true))
	requireCanonical(value, subscription.AppendRecord(nil, s))
}

// checkUnmatched checks the key of a collection that subscriptions have yet to match. The collection
// may no longer exist.
func (c *invariants) checkUnmatched(key, value []byte) {
	mustGet(kv.ParseRef(key))
	requireCanonical(value, nil)
}

// checkEdited checks an entry for a collection that subscriptions must match again. The collection may
// no longer exist.
func (c *invariants) checkEdited(key, value []byte) {
	_, earlier, err := subscription.ParseEdited(key, value)
	mustGet(earlier, err)
	requireCanonical(value, did.AppendMetadata(nil, earlier))
}

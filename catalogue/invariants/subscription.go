package invariants

import (
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/storage/subscription"
)

// checkSubscription checks that a subscription belongs to an account and has a filter that can be read.
func (c *invariants) checkSubscription(key, value []byte) {
	s := mustGet(subscription.ParseRecord(append([]byte{kv.TableSubscription}, key...), value))
	mustGet(kv.AccountName(c.v, s.Account))
	mustGet(subscription.ParseFilter(s.Filter, true))
	requireCanonical(value, subscription.AppendRecord(nil, s))
}

// checkUnmatched checks the encoding of an entry in the queue of collections that have yet to be compared with the
// subscriptions' filters. The collection may no longer exist.
func (c *invariants) checkUnmatched(key, value []byte) {
	mustGet(kv.ParseRef(key))
	requireCanonical(value, nil)
}

// checkEdited checks the encoding of an entry in the queue of collections whose metadata has changed, and which
// must therefore be compared with the subscriptions' filters again. The collection may no longer exist.
func (c *invariants) checkEdited(key, value []byte) {
	_, earlier, err := subscription.ParseEdited(key, value)
	mustGet(earlier, err)
	requireCanonical(value, did.AppendMetadata(nil, earlier))
}

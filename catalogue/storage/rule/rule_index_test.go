package rule_test

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/indexes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/limit"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// Select returns what a scan of all rules finds: at feature level 10, while the indexes are built, and afterwards.
// The invariants compare the entries of the indexes with the rules after each command.
func TestSelectedRulesAgreeWithFullScans(t *testing.T) {
	testrun.Slow(t)
	story := rapid.Custom(func(t *rapid.T) (found int) {
		c := &chaos{store: newStoreAt(t, kv.Level10), T: t}
		done(c.store, account.Add, &command.AddAccount{Name: "ann", Type: "USER"})
		for _, element := range elements {
			done(c.store, limit.Set, &command.SetAccountLimit{Account: "ann", Rse: element, Bytes: 45})
		}
		for range 6 {
			c.register()
			c.collect()
			c.attachSome()
		}
		steps := []func(){
			c.collect, c.attachSome, c.detachSome, c.want, c.want, c.wantSubscribed, c.wantSubscribed, c.update, c.update, c.replace, c.judge,
			c.declare, c.copy, c.endDID, c.work, c.element,
		}
		change := func() {
			steps[c.one("step", len(steps))]()
			found += c.compareSelections()
		}
		for range 25 {
			change()
		}
		done(c.store, catalogue.RaiseFeatures, &command.RaiseFeatures{Level: kv.Level11})
		for complete := false; !complete; {
			change()
			require.NoError(t, tryAs(c.store, "", indexes.BackfillAll, &command.IndexLifetimes{Limit: uint32(1 + c.one("records", 6))}))
			var err error
			complete, err = kv.Indexed(c.tx)
			require.NoError(t, err)
		}
		found = 0
		for range 25 {
			change()
		}
		return found
	})
	found := 0
	for seed := range 20 {
		found += story.Example(seed)
	}
	require.Greater(t, found, 500, "the indexes have returned few rules")
}

func (c *chaos) wantSubscribed() {
	id, options := c.id(), c.options()
	options.Subscription = c.of("subscription", "a", "ab")
	if try(c.store, rule.Add, &command.AddRules{Dids: []*command.DIDName{{Scope: "s", Name: c.collection()}}, Ids: id, Options: options}) == nil {
		c.ids = append(c.ids, id)
	}
}

// compareSelections compares random selections with a scan, and returns the number of rules that they have found.
func (c *chaos) compareSelections() (found int) {
	all, err := kv.Collect(rule.All(c.tx))
	require.NoError(c.T, err)
	locks, err := kv.Collect(kv.Records(c.tx, []byte{kv.TableDatasetLock}, []byte{kv.TableDatasetLock + 1}, rule.ParseDatasetLock))
	require.NoError(c.T, err)
	for range 8 {
		w := rule.Where{
			Account: c.of("owner", "", "", "root", "ann", "unknown"), Subscription: c.of("subscription", "", "", "", "a", "ab"), RSE: c.of("rse", "", "", "ONE", "TWO"),
			MayUse: c.of("may use", "", "", "", "ONE", "TWO|THREE"),
		}
		if len(all) > 0 && c.yes("by state") {
			w.State = all[c.one("state of", len(all))].State
		}
		var want []*rule.Rule
		for _, r := range all {
			owner, err := kv.AccountName(c.tx, r.Account)
			require.NoError(c.T, err)
			if !r.Ending && isAnyOr(w.Account, owner) && isAnyOr(w.Subscription, r.Subscription) && isAnyOr(w.State, r.State) && c.isAtRSE(r, locks, w.RSE) &&
				c.mayUse(r, w.MayUse) {
				want = append(want, r)
			}
		}
		got, err := kv.Collect(rule.Select(c.tx, w))
		require.NoError(c.T, err)
		require.Equal(c.T, want, got, "%+v", w)
		found += len(got)
	}
	return found
}

func isAnyOr[T comparable](wanted, value T) bool { return wanted == *new(T) || wanted == value }

func (c *chaos) mayUse(r *rule.Rule, expression string) bool {
	if expression == "" {
		return true
	}
	_, err := rse.ResolveExpression(c.tx, "("+r.Expression+")&("+expression+")")
	return err == nil
}

func (c *chaos) isAtRSE(r *rule.Rule, locks []rule.DatasetLock, name string) bool {
	if name == "" {
		return true
	}
	element, err := rse.Get(c.tx, name)
	require.NoError(c.T, err)
	return slices.Contains(r.Targets, element.ID) || slices.ContainsFunc(r.Held, func(h rule.Held) bool { return h.RSE == element.ID }) ||
		slices.ContainsFunc(locks, func(l rule.DatasetLock) bool { return l.Rule == r.Number && slices.Contains(l.RSEs, element.ID) })
}

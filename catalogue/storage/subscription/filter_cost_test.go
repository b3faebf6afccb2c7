package subscription_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/catalogue/storage/subscription"
	"github.com/dapple-catalogue/dapple/catalogue/txtest"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/test/kit/testmemory"
)

func (s *store) tryFilter(owner, name, filter string) error {
	s.at.Revision += 10_000
	_, err := subscription.Add(s.tx, s.at, &command.AddSubscription{Account: owner, Name: name, Id: txtest.UUID(9), Options: &command.SubscriptionOptions{Filter: &filter}})
	return err
}

func TestLargePatternIsRefusedUncompiled(t *testing.T) {
	s := newStore(t)
	testmemory.AtMost(t, 64<<20, func() {
		err := s.tryFilter("root", "large", `{"pattern": "`+strings.Repeat(".{1000}", 550)+strings.Repeat("(?!x)", 20)+`"}`)
		require.Equal(t, command.CodeTooManyItems, command.CodeOf(err))
		require.ErrorContains(t, err, "share/pattern-size")
	})
	require.NoError(t, s.tryFilter("root", "long", `{"pattern": "`+strings.Repeat("data15_13TeV|", 300)+`x"}`))

	kv.PutFeatureLevel(s.tx, kv.Level9)
	require.NoError(t, s.tryFilter("root", "old", `{"pattern": "`+strings.Repeat(".{1000}", 30)+`"}`))
}

func TestShareOfSubscriptions(t *testing.T) {
	s := newStore(t)
	done(s, catalogue.SetSetting, &command.SetSetting{Setting: &command.Setting{Name: "share/subscriptions", Value: "1"}})
	for _, name := range []string{"ann", "eve"} {
		done(s, account.Add, &command.AddAccount{Name: name, Type: "USER"})
		require.NoError(t, s.tryFilter(name, "first", `{}`))
	}
	require.ErrorContains(t, s.tryFilter("eve", "second", `{}`), "share/subscriptions")
}

// notes makes datasets with a note of 60 kB, and returns how many of them have a rule at once.
func (s *store) notes(scope string, n int) int {
	c := &command.AddDIDs{Bulk: true}
	for i := range n {
		c.Dids = append(c.Dids, &command.NewCollection{
			Scope: scope, Name: fmt.Sprint("d", i), Type: uint32(command.TypeDataset), Meta: map[string]string{"note": `"` + strings.Repeat("a", 60_000) + `"`},
		})
	}
	done(s, catalogue.AddDIDs, c)
	return s.rulesIn(scope)
}

func (s *store) rulesIn(scope string) (n int) {
	id, _, err := account.FindScopeID(s.tx, scope)
	require.NoError(s.t, err)
	for r, err := range rule.All(s.tx) {
		if require.NoError(s.t, err); r.DID.Scope == id {
			n++
		}
	}
	return n
}

// Long texts use up what one command may compare. The scopes then take turns.
func TestComparisonsCountByLength(t *testing.T) {
	s := newStore(t)
	s.subscribe("note", `{"note": ["a|b{50}"]}`, &command.RuleOptions{RseExpression: "ONE", Copies: 1})
	require.Equal(t, 1, s.notes("s", 10))
	require.Equal(t, 1, s.notes("other", 2))
	s.at.Issuer = ""
	for range 2 {
		done(s, subscription.CarryOut, &command.CarryOutRules{Limit: 10})
	}
	require.Equal(t, []int{2, 2}, []int{s.rulesIn("s"), s.rulesIn("other")})
}

// The comparisons of one collection take several commands, for a new one and for an edited one.
func TestComparisonsOfOneCollectionPause(t *testing.T) {
	s := newStore(t)
	s.notes("other", 1)
	for i, name := range []string{"c", "b", "a"} {
		s.subscribe(name, `{"note": ["a|b{50}"]}`, &command.RuleOptions{RseExpression: "ONE" + strings.Repeat("|ONE", i), Copies: 1})
	}
	require.Equal(t, 1, s.notes("s", 1))
	done(s, catalogue.SetMetadata, &command.SetMetadata{Dids: []*command.DIDMetadata{{Scope: "other", Name: "d0", Set: map[string]string{"is_new": "true"}}}})
	s.at.Issuer, s.at.Time = "", s.at.Time+10_000_000
	for _, want := range [][]int{{2, 1}, {3, 2}, {3, 3}} {
		done(s, subscription.CarryOut, &command.CarryOutRules{Limit: 10})
		require.Equal(t, want, []int{s.rulesIn("s"), s.rulesIn("other")})
	}
	due, err := subscription.Due(s.tx, s.at.Time)
	require.NoError(t, err)
	require.False(t, due)
}

func TestComparisonThatCostsTooMuchIsReported(t *testing.T) {
	s := newStore(t)
	s.subscribe("large", `{"note": ["a|b{1000}"]}`, &command.RuleOptions{RseExpression: "ONE", Copies: 1})
	s.subscribe("small", `{"note": ["a"]}`, &command.RuleOptions{RseExpression: "TWO", Copies: 1})
	require.Equal(t, 1, s.notes("s", 1))
	large, err := subscription.Get(s.tx, "root", "large")
	require.NoError(t, err)
	require.Contains(t, large.Problem, "s:d0: the collection was not compared")
}

// Every account can change reference data, for example by revoking a token. That must not compile all filters again.
func TestFiltersStayCompiledWithoutTheReferenceCache(t *testing.T) {
	s := newStore(t)
	require.Nil(t, kv.CacheOf(s.tx))
	s.subscribe("large", `{"pattern": "`+strings.Repeat(".{1000}", 15)+`"}`, &command.RuleOptions{RseExpression: "ONE", Copies: 1})
	s.make("s", "first", nil)
	testmemory.AtMost(t, 8<<20, func() {
		for i := range 20 {
			s.make("s", fmt.Sprint("d", i), nil)
		}
	})
}

// Each rewrite would leave a version of the key in the store, and every later step would pass all of these.
func TestStepDoesNotRewriteTheWaitingCollections(t *testing.T) {
	s := newStore(t)
	s.subscribe("note", `{"note": ["a|b{50}"]}`, &command.RuleOptions{RseExpression: "ONE", Copies: 1})
	s.notes("s", 100)
	s.at.Issuer = ""
	before := s.tx.Writes
	done(s, subscription.CarryOut, &command.CarryOutRules{Limit: 10})
	require.Equal(t, 2, s.rulesIn("s"))
	require.Less(t, s.tx.Writes-before, 100)
}

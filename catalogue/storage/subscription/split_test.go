package subscription_test

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/limit"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/catalogue/storage/subscription"
	"github.com/dapple-catalogue/dapple/command"
)

// newWideStore returns a store with a third RSE.
func newWideStore(t *testing.T) *store {
	s := newStore(t)
	done(s, rse.Add, &command.AddRSE{Name: "THREE", Uuid: bytes.Repeat([]byte{3}, 16)})
	done(s, limit.Set, &command.SetAccountLimit{Account: "root", Rse: "THREE", Bytes: -1})
	return s
}

// subscribeSplit makes a subscription with split_rule and several rules.
func (s *store) subscribeSplit(rules ...*command.RuleOptions) {
	s.t.Helper()
	o := &command.SubscriptionOptions{Filter: new(`{"scope": ["s"], "split_rule": true}`), Rules: new("[]")}
	for _, r := range rules {
		wanted, err := proto.Marshal(r)
		require.NoError(s.t, err)
		o.Wanted = append(o.Wanted, wanted)
	}
	done(s, subscription.Add, &command.AddSubscription{Account: "root", Name: "split", Id: bytes.Repeat([]byte{9}, 16), Options: o})
}

func TestSplitRuleMakesARuleForEachCopy(t *testing.T) {
	const anywhere = "ONE|TWO|THREE"
	for name, c := range map[string]struct {
		wanted  []*command.RuleOptions
		blocked string // an RSE that cannot be written to
		rules   int
		at      []string // nil for any RSEs
	}{
		"two copies":              {[]*command.RuleOptions{{RseExpression: anywhere, Copies: 2}}, "", 2, nil},
		"one at each RSE":         {[]*command.RuleOptions{{RseExpression: anywhere}}, "", 3, []string{"ONE", "TWO", "THREE"}},
		"too many copies":         {[]*command.RuleOptions{{RseExpression: "ONE", Copies: 2}}, "", 0, nil},
		"an RSE is blocked":       {[]*command.RuleOptions{{RseExpression: anywhere}}, "TWO", 2, []string{"ONE", "THREE"}},
		"earlier rules count":     {[]*command.RuleOptions{{RseExpression: "ONE", Copies: 1}, {RseExpression: anywhere, Copies: 2}}, "", 2, nil},
		"earlier rules suffice":   {[]*command.RuleOptions{{RseExpression: "ONE", Copies: 1}, {RseExpression: "ONE|TWO", Copies: 1}}, "", 1, []string{"ONE"}},
		"earlier ones elsewhere":  {[]*command.RuleOptions{{RseExpression: "ONE", Copies: 1}, {RseExpression: "TWO", Copies: 1}}, "", 2, []string{"ONE", "TWO"}},
		"the others are not lost": {[]*command.RuleOptions{{RseExpression: "NONE", Copies: 1}, {RseExpression: "TWO", Copies: 1}}, "", 1, []string{"TWO"}},
	} {
		t.Run(name, func(t *testing.T) {
			s := newWideStore(t)
			if c.blocked != "" {
				done(s, rse.Update, &command.UpdateRSE{Name: c.blocked, Settings: &command.RSESettings{AvailabilityWrite: new(false)}})
			}
			s.subscribeSplit(c.wanted...)
			made := s.make("s", "d", nil)
			require.Len(t, made, c.rules)
			require.Subset(t, []string{"ONE", "TWO", "THREE"}, made, "each rule is for one RSE")
			if c.at != nil {
				require.ElementsMatch(t, c.at, made)
			}
			for r, err := range rule.Select(s.tx, rule.Where{Scope: "s", Name: "d"}) {
				require.NoError(t, err)
				require.Equal(t, uint32(1), r.Copies)
				require.NotEmpty(t, r.Subscription)
			}
		})
	}
}

// All other commands wait for the rules of one collection.
func TestSplitRuleMakesAHundredRulesAtMost(t *testing.T) {
	for expression, rules := range map[string]int{"*": 0, `*\ONE`: 100} {
		s := newStore(t)
		done(s, account.SetAttribute, &command.SetAccountAttribute{Account: "root", Key: "admin", Value: "true"})
		for i := range 99 {
			done(s, rse.Add, &command.AddRSE{Name: fmt.Sprint("RSE", i), Uuid: bytes.Repeat([]byte{byte(i + 3)}, 16)})
		}
		s.subscribeSplit(&command.RuleOptions{RseExpression: expression}, &command.RuleOptions{RseExpression: "ONE", Copies: 1})
		made := s.make("s", "d", nil)
		if rules == 0 {
			require.Equal(t, []string{"ONE"}, made, "the other rule is made")
		} else {
			require.Len(t, made, rules)
		}
	}
}

// As in Rucio, a rule that keeps files on tape forever is locked.
func TestSplitRuleLocksOnlyTheRuleOnTape(t *testing.T) {
	s := newWideStore(t)
	done(s, rse.Update, &command.UpdateRSE{Name: "TWO", Settings: &command.RSESettings{RseType: new("TAPE")}})
	s.subscribeSplit(&command.RuleOptions{RseExpression: "ONE|TWO"})
	require.Len(t, s.make("s", "d", nil), 2)
	for r, err := range rule.Select(s.tx, rule.Where{Scope: "s", Name: "d"}) {
		require.NoError(t, err)
		require.Equal(t, r.Expression == "TWO", r.Locked, r.Expression)
	}
}

package subscription_test

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"
	"pgregory.net/rapid"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/invariants"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/limit"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/catalogue/storage/subscription"
	"github.com/dapple-catalogue/dapple/catalogue/txtest"
	"github.com/dapple-catalogue/dapple/command"
)

// store runs commands as the state machine does: rules and subscriptions follow each.
type store struct {
	t  rapid.TB
	tx *txtest.Tx
	at kv.Stamp
}

func newStore(t rapid.TB) *store {
	s := &store{t: t, tx: txtest.New(), at: kv.Stamp{Revision: 1, Time: 1_000_000, Issuer: "root"}}
	done(s, catalogue.Genesis, &command.Genesis{
		Schema: kv.SchemaVersion, Features: kv.NewestFeatureLevel, ClusterId: txtest.UUID(1), RootIdentity: "root", RootPassword: "$hash", KeyId: "k", KeySeed: make([]byte, 32),
	})
	done(s, account.AddScope, &command.AddScope{Name: "s", Account: "root"})
	done(s, account.AddScope, &command.AddScope{Name: "other", Account: "root"})
	for i, name := range []string{"ONE", "TWO"} {
		done(s, rse.Add, &command.AddRSE{Name: name, Uuid: bytes.Repeat([]byte{byte(i + 1)}, 16)})
		done(s, limit.Set, &command.SetAccountLimit{Account: "root", Rse: name, Bytes: -1})
	}
	return s
}

func done[M any](s *store, do func(changes.Tx, kv.Stamp, M) ([]byte, error), c M) {
	s.t.Helper()
	s.at.Revision += 10_000
	s.at.Time += 1000
	_, err := do(s.tx, s.at, txtest.WithRecords(c))
	require.NoError(s.t, err)
	require.NoError(s.t, rule.Follow(s.tx, s.at))
	require.NoError(s.t, subscription.Follow(s.tx, s.at))
	require.NoError(s.t, invariants.Check(s.tx))
}

// subscribe makes a subscription with a filter and one rule.
func (s *store) subscribe(name, filter string, o *command.RuleOptions) {
	s.t.Helper()
	wanted, err := proto.Marshal(o)
	require.NoError(s.t, err)
	done(s, subscription.Add, &command.AddSubscription{Account: "root", Name: name, Id: bytes.Repeat([]byte(name[:1]), 16), Options: &command.SubscriptionOptions{
		Filter: &filter, Rules: new("[]"), Wanted: [][]byte{wanted},
	}})
}

// make makes a dataset and returns the RSE expressions of the rules that it has at once.
func (s *store) make(scope, name string, meta map[string]string) (expressions []string) {
	s.t.Helper()
	done(s, catalogue.AddDIDs, &command.AddDIDs{Dids: []*command.NewCollection{{Scope: scope, Name: name, Type: uint32(command.TypeDataset), Meta: meta}}})
	for r, err := range rule.Select(s.tx, rule.Where{Scope: scope, Name: name}) {
		require.NoError(s.t, err)
		expressions = append(expressions, r.Expression)
	}
	return expressions
}

func TestNewDatasetsGetTheRulesOfSubscriptions(t *testing.T) {
	s := newStore(t)
	require.Empty(t, s.make("s", "before", nil))
	s.subscribe("raw", `{"scope": ["s"], "did_type": ["DATASET"], "pattern": "raw\\.", "excluded_pattern": ".*tmp"}`, &command.RuleOptions{RseExpression: "ONE", Copies: 1})
	s.subscribe("meta", `{"campaign": ["mc2[0-9]"]}`, &command.RuleOptions{RseExpression: "ONE|TWO"})

	require.Equal(t, []string{"ONE"}, s.make("s", "raw.1", nil))
	require.Empty(t, s.make("s", "raw.tmp", nil))
	require.Empty(t, s.make("s", "not.raw.1", nil), "a pattern matches from the beginning")
	require.Empty(t, s.make("other", "raw.1", nil))
	require.ElementsMatch(t, []string{"ONE", "ONE|TWO"}, s.make("s", "raw.2", map[string]string{"campaign": `"mc23"`}))
	require.Empty(t, s.make("other", "x", map[string]string{"campaign": `"mc1"`}))

	for r, err := range rule.Select(s.tx, rule.Where{Scope: "s", Name: "raw.2"}) {
		require.NoError(t, err)
		require.NotEmpty(t, r.Subscription)
		if r.Expression == "ONE|TWO" {
			require.Equal(t, uint32(2), r.Copies, "one at each RSE")
		}
	}
}

func TestRulesThatCannotBeMadeAreLeftOut(t *testing.T) {
	s := newStore(t)
	s.subscribe("many", `{}`, &command.RuleOptions{RseExpression: "ONE", Copies: 2})
	s.subscribe("gone", `{}`, &command.RuleOptions{RseExpression: "NONE", Copies: 1})
	s.subscribe("fine", `{}`, &command.RuleOptions{RseExpression: "TWO", Copies: 1})
	require.Equal(t, []string{"TWO"}, s.make("s", "d", nil))
}

// The index of ends is among the invariants.
func TestRuleKeepsItsEndWhenItIsAskedForAgain(t *testing.T) {
	s := newStore(t)
	for _, name := range []string{"one", "two"} {
		s.subscribe(name, `{}`, &command.RuleOptions{RseExpression: "ONE", Copies: 1, Lifetime: new(int64(100))})
	}
	require.Len(t, s.make("s", "d", nil), 1)
	s.at.Time += 101 * 1_000_000
	s.at.Issuer = ""
	done(s, subscription.CarryOut, &command.CarryOutRules{Limit: 100})
	for r, err := range rule.Select(s.tx, rule.Where{Scope: "s", Name: "d"}) {
		require.NoError(t, err)
		require.Fail(t, "the rule has not ended", r.IDString())
	}
}

func TestInvalidFilters(t *testing.T) {
	for _, text := range []string{``, `[]`, `null`, `"x"`, `{"scope": "x"}`, `{"pattern": "("}`, `{"pattern": []}`, `{"a": {}}`, `{"a": [null]}`} {
		_, err := subscription.ParseFilter(text, false)
		require.Equal(t, command.CodeInvalidObject, command.CodeOf(err), text)
	}
}

// One command that makes many datasets leaves most of them to the leader.
func TestManyNewCollections(t *testing.T) {
	s := newStore(t)
	s.subscribe("all", `{"scope": ["s"]}`, &command.RuleOptions{Copies: 1, RseExpression: "ONE"})
	add := &command.AddDIDs{}
	for i := range 300 {
		add.Dids = append(add.Dids, &command.NewCollection{Scope: "s", Name: fmt.Sprintf("set%d", i), Type: uint32(command.TypeDataset)})
	}
	done(s, catalogue.AddDIDs, add)
	rules := func() (n int) {
		for _, err := range rule.All(s.tx) {
			require.NoError(t, err)
			n++
		}
		return n
	}
	require.InDelta(t, 40, rules(), 1)
	s.at.Issuer = ""
	steps := 0
	for ; ; steps++ {
		due, err := subscription.Due(s.tx, s.at.Time)
		require.NoError(t, err)
		if !due {
			break
		}
		done(s, subscription.CarryOut, &command.CarryOutRules{Limit: 100})
	}
	require.Equal(t, 300, rules())
	require.InDelta(t, 7, steps, 2)
}

// A refusal is part of the state, so it must not depend on the order of a map.
func TestOneReasonForSeveralFaults(t *testing.T) {
	for range 20 {
		_, err := subscription.ParseFilter(`{"b": "(", "a": "(", "c": "(", "d": "("}`, true)
		require.ErrorContains(t, err, "'a' of the filter")
	}
}

// A dataset may be made again while the locks of the old one's rule still go. Its rule is another one.
func TestDatasetThatIsMadeAgainGetsAnotherRule(t *testing.T) {
	s := newStore(t)
	s.subscribe("all", `{}`, &command.RuleOptions{Copies: 1, RseExpression: "ONE"})
	require.Len(t, s.make("s", "d", nil), 1)
	attached := &command.Attachment{Scope: "s", Name: "d"}
	added := &command.AddReplicas{Rse: "ONE"}
	for i := range 1100 { // more than one command releases
		file := &command.NewFile{Scope: "s", Name: fmt.Sprintf("f%04d", i), Bytes: 1}
		added.Files = append(added.Files, file)
		attached.Children = append(attached.Children, &command.Child{File: file})
	}
	done(s, catalogue.AddReplicas, added)
	done(s, catalogue.AttachDIDs, &command.AttachDIDs{Attachments: []*command.Attachment{attached}})
	done(s, catalogue.SetMetadata, &command.SetMetadata{Dids: []*command.DIDMetadata{{Scope: "s", Name: "d", Set: map[string]string{"lifetime": "-1"}}}})
	s.at.Issuer = ""
	done(s, catalogue.ExpireDIDs, &command.ExpireDIDs{Limit: 5000})
	s.at.Issuer = "root"
	require.Len(t, s.make("s", "d", nil), 1)
	s.at.Issuer = ""
	for range 5 {
		done(s, subscription.CarryOut, &command.CarryOutRules{Limit: 2000})
	}
	for r, err := range rule.Select(s.tx, rule.Where{Scope: "s", Name: "d"}) {
		require.NoError(t, err)
		_, err = rule.Get(s.tx, r.IDString())
		require.NoError(t, err)
	}
}

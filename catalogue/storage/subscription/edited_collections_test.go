package subscription_test

import (
	"fmt"
	"iter"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/did/didtest"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/catalogue/storage/subscription"
	"github.com/dapple-catalogue/dapple/command"
)

// edit sets metadata of a dataset in the scope s.
func (s *store) edit(name string, meta map[string]string) {
	s.t.Helper()
	done(s, catalogue.SetMetadata, &command.SetMetadata{Dids: []*command.DIDMetadata{{Scope: "s", Name: name, Set: meta}}})
}

// settle does what the leader does within ten seconds, and returns how many commands that takes.
func (s *store) settle() (steps int) {
	s.t.Helper()
	s.at.Time += (10 * time.Second).Microseconds()
	s.at.Issuer = ""
	defer func() { s.at.Issuer = "root" }()
	for ; ; steps++ {
		due, err := subscription.Due(s.tx, s.at.Time)
		require.NoError(s.t, err)
		if !due {
			return steps
		}
		done(s, subscription.CarryOut, &command.CarryOutRules{Limit: 100})
	}
}

// rules returns the RSE expressions of the rules of a dataset in the scope s.
func (s *store) rules(name string) (expressions []string) {
	s.t.Helper()
	for r, err := range rule.Select(s.tx, rule.Where{Scope: "s", Name: name}) {
		require.NoError(s.t, err)
		if !r.Ending {
			expressions = append(expressions, r.Expression)
		}
	}
	return expressions
}

func (s *store) isNew(name string) string {
	s.t.Helper()
	meta, err := didtest.Metadata(s.tx, "s", name)
	require.NoError(s.t, err)
	value, _ := did.FindMetadata(meta, did.MetaIsNew)
	return value
}

func TestMetadataThatComesLaterCounts(t *testing.T) {
	s := newStore(t)
	s.subscribe("aod", `{"scope": ["s"], "datatype": ["AOD"], "project": ["data"]}`, &command.RuleOptions{RseExpression: "ONE", Copies: 1})
	for _, name := range []string{"d", "other"} {
		require.Empty(t, s.make("s", name, nil))
	}
	s.edit("d", map[string]string{"datatype": `"AOD"`})
	s.edit("d", map[string]string{"project": `"data26"`})
	s.edit("d", map[string]string{"campaign": `"x"`})
	s.edit("other", map[string]string{"datatype": `"ESD"`, "project": `"data26"`})
	require.Empty(t, s.rules("d"), "more may follow")
	require.Equal(t, 1, s.settle())
	require.Equal(t, []string{"ONE"}, s.rules("d"))
	require.Empty(t, s.rules("other"))
}

// A subscription does not recreate a rule because another key changes, or because the same value is set again.
func TestRuleThatHasGoneComesBackOnlyOnRequest(t *testing.T) {
	s := newStore(t)
	s.subscribe("aod", `{"datatype": ["AOD"]}`, &command.RuleOptions{RseExpression: "ONE", Copies: 1, Lifetime: new(int64(1))})
	require.Len(t, s.make("s", "d", map[string]string{"datatype": `"AOD"`}), 1)
	s.settle()
	require.Empty(t, s.rules("d"), "it has ended")
	s.edit("d", map[string]string{"datatype": `"AOD"`, "campaign": `"x"`})
	s.settle()
	require.Empty(t, s.rules("d"))

	s.edit("d", map[string]string{"is_new": `true`})
	require.Equal(t, "true", s.isNew("d"), "until it has been compared")
	s.at.Time += (5 * time.Second).Microseconds()
	s.at.Issuer = ""
	done(s, subscription.CarryOut, &command.CarryOutRules{Limit: 100})
	require.Len(t, s.rules("d"), 1)
	require.Equal(t, "false", s.isNew("d"))
}

func TestOlderDatasetIsMarkedAsNew(t *testing.T) {
	s := newStore(t)
	for _, name := range []string{"one", "two"} {
		s.make("s", name, nil)
	}
	s.edit("one", map[string]string{"is_new": `true`})
	require.Equal(t, 1, s.settle())
	require.Equal(t, "false", s.isNew("one"), "also without subscriptions")
	s.subscribe("all", `{}`, &command.RuleOptions{RseExpression: "ONE", Copies: 1})
	s.edit("one", map[string]string{"is_new": `true`})
	s.settle()
	require.Len(t, s.rules("one"), 1)
	require.Empty(t, s.rules("two"))

	before := s.tx.Revision()
	s.edit("one", map[string]string{"is_new": `true`})
	s.settle()
	require.Len(t, s.rules("one"), 1, "no second rule")
	for e, err := range changesSince(s, before) {
		require.NoError(t, err)
		require.NotEqual(t, "subscription.failed", e.Kind.String())
	}
}

// A client that edits a dataset in a loop causes a comparison every other second.
func TestManyEditsCostOneComparison(t *testing.T) {
	s := newStore(t)
	s.subscribe("none", `{"campaign": ["x"]}`, &command.RuleOptions{RseExpression: "ONE", Copies: 1})
	s.make("s", "d", nil)
	s.at.Time = (100 * time.Second).Microseconds()
	for i := range 100 {
		s.edit("d", map[string]string{"own": fmt.Sprint(i), "long": `"` + strings.Repeat("x", 1000+i) + `"`})
	}
	waiting := 0
	low := []byte{kv.TableEdited}
	require.NoError(t, s.tx.Scan(low, kv.PrefixEnd(low), func(_, value []byte) (bool, error) {
		waiting++
		require.Less(t, len(value), 100)
		return true, nil
	}))
	require.Equal(t, 1, waiting)
	require.Equal(t, 1, s.settle())
	require.Zero(t, s.settle())
}

// Many edited datasets take several commands, each with a bounded amount of work.
func TestManyEditedDatasets(t *testing.T) {
	s := newStore(t)
	s.subscribe("all", `{"campaign": ["x"]}`, &command.RuleOptions{Copies: 1, RseExpression: "ONE"})
	add, set := &command.AddDIDs{}, &command.SetMetadata{}
	for i := range 100 {
		name := fmt.Sprintf("set%d", i)
		add.Dids = append(add.Dids, &command.NewCollection{Scope: "s", Name: name, Type: uint32(command.TypeDataset)})
		set.Dids = append(set.Dids, &command.DIDMetadata{Scope: "s", Name: name, Set: map[string]string{"campaign": `"x"`}})
	}
	done(s, catalogue.AddDIDs, add)
	done(s, catalogue.SetMetadata, set)
	require.Equal(t, 3, s.settle())
	for _, d := range add.Dids {
		require.Len(t, s.rules(d.Name), 1, d.Name)
	}
}

// Earlier logs replay as they did.
func TestEditsCountSinceLevelNine(t *testing.T) {
	s := newStore(t)
	s.subscribe("all", `{}`, &command.RuleOptions{Copies: 1, RseExpression: "ONE"})
	kv.PutFeatureLevel(s.tx, kv.Level8)
	s.make("s", "d", nil)
	s.edit("d", map[string]string{"is_new": `true`})
	require.Zero(t, s.settle())
}

func changesSince(s *store, revision uint64) iter.Seq2[*changes.Event, error] {
	return changes.After(s.tx, revision)
}

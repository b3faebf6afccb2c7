package rule_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

func TestOnlyTheRulesOfTheLastDeletionEndedWithTheDID(t *testing.T) {
	s := newStore(t)
	s.files("ONE", "a")
	s.files("TWO", "a")
	s.dataset("set", "a")
	ended := func() (expressions []string) {
		for r, err := range rule.EndedWithDID(s.tx, "s", "set") {
			require.NoError(t, err)
			expressions = append(expressions, r.Expression)
		}
		return expressions
	}
	remove := func() {
		s.meta("set", map[string]string{"lifetime": "-1"})
		s.expire()
	}
	removeAndRestore := func() {
		remove()
		done(s, catalogue.ResurrectDIDs, &command.ResurrectDIDs{Limit: 10, Dids: []*command.DIDName{{Scope: "s", Name: "set"}}})
	}

	s.endNow(s.must("set", at("ONE")))
	reduced := s.must("set", &command.RuleOptions{RseExpression: "ONE|TWO", Copies: 2})
	done(s, rule.Reduce, &command.ReduceRule{Id: reduced.ID[:], Copies: 1, NewId: s.id()})
	require.Empty(t, ended(), "rules that have expired or were replaced")

	s.must("set", at("TWO"))
	removeAndRestore()
	require.ElementsMatch(t, []string{"ONE|TWO", "TWO"}, ended())

	s.must("set", at("ONE"))
	removeAndRestore()
	require.Equal(t, []string{"ONE"}, ended())

	remove()
	s.dataset("set", "a")
	require.Empty(t, ended(), "rules of an earlier dataset with the name")
}

// The rules of a large dataset release their locks over several commands. They must keep the time at which they ended,
// even if one rule waited for the other.
func TestRulesOfAnUnfinishedMoveEndTogether(t *testing.T) {
	testrun.Slow(t)
	s := newStore(t)
	var names []string
	for i := range 1010 {
		names = append(names, fmt.Sprint("f", i))
	}
	s.files("TWO", names...)
	s.dataset("set", names...)
	successor, old := s.must("set", at("ONE")), s.must("set", at("TWO"))
	s.carryOut(0)
	done(s, rule.Update, &command.UpdateRule{Id: old.ID[:], Child: successor.ID[:]})
	s.meta("set", map[string]string{"lifetime": "-1"})
	s.now += 1_000_000
	done(s, catalogue.ExpireDIDs, &command.ExpireDIDs{Limit: 1})
	done(s, catalogue.ExpireDIDs, &command.ExpireDIDs{Limit: 10_000})
	s.expire()
	done(s, catalogue.ResurrectDIDs, &command.ResurrectDIDs{Limit: 10_000, Dids: []*command.DIDName{{Scope: "s", Name: "set"}}})
	ended, err := kv.Collect(rule.EndedWithDID(s.tx, "s", "set"))
	require.NoError(t, err)
	require.Len(t, ended, 2)
}

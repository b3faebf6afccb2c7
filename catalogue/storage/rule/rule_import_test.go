package rule_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/command"
)

func (s *store) importing(name string, o *command.RuleOptions) *command.AddRules {
	return &command.AddRules{Dids: []*command.DIDName{{Scope: "s", Name: name}}, Ids: s.id(), Options: o, Imported: true}
}

func (s *store) imported(name string, o *command.RuleOptions) *rule.Rule {
	s.t.Helper()
	c := s.importing(name, o)
	done(s, rule.Add, c)
	return s.find(c.Ids)
}

func lockOn(name string, rses ...string) *command.ChosenRSEs {
	return &command.ChosenRSEs{Scope: "s", Name: name, Rses: rses}
}

func locking(r *rule.Rule, state command.RuleState, dids ...*command.ChosenRSEs) *command.UpdateRule {
	return &command.UpdateRule{Id: r.ID[:], State: new(uint32(state)), Locks: &command.RuleLocks{Dids: dids}}
}

func TestImportedRuleTakesItsLocksAndNoExemption(t *testing.T) {
	s := newStore(t)
	done(s, account.Add, &command.AddAccount{Name: "mira", Type: "USER"}) // without any quota
	s.files("ONE", "a", "b", "later")
	s.files("TWO", "a", "b")
	s.dataset("set", "a", "b")
	done(s, rse.Update, &command.UpdateRSE{Name: "TWO", Settings: &command.RSESettings{AvailabilityWrite: new(false)}})
	r := s.imported("set", &command.RuleOptions{Account: "mira", Copies: 1, RseExpression: "campaign=over", PurgeReplicas: true})
	require.Equal(t, command.RuleSuspended, r.State)
	require.Zero(t, r.Locks())

	done(s, rule.Update, locking(r, command.RuleSuspended, lockOn("set", "TWO"), lockOn("a", "ONE")))
	done(s, rule.Update, locking(r, command.RuleOK, lockOn("a", "TWO"), lockOn("b", "TWO")))
	require.Equal(t, command.RuleOK, s.reload(r).State)
	for _, name := range []string{"a", "b"} {
		require.True(t, s.replica(name, "TWO").LockedBy(r.Number), name)
		require.Empty(t, s.replica(name, "ONE").Locks, name)
		require.Zero(t, s.replica(name, "ONE").Tombstone, name)
	}

	s.attach("set", "later")
	require.Equal(t, command.RuleStuck, s.reload(r).State)
	require.Contains(t, s.reload(r).Error, "quota")
}

func TestImportedLocksKeepTheirState(t *testing.T) {
	s := newStore(t)
	s.files("ONE", "waits", "failed", "unlocked")
	s.dataset("set", "waits", "failed", "unlocked")
	done(s, rse.Update, &command.UpdateRSE{Name: "TWO", Settings: &command.RSESettings{AvailabilityWrite: new(false)}})
	r := s.imported("set", &command.RuleOptions{Copies: 1, RseExpression: "TWO|THREE", Grouping: uint32(command.GroupNone)})
	failed := lockOn("failed", "THREE")
	failed.Stuck = failed.Rses
	done(s, rule.Update, locking(r, command.RuleStuck, lockOn("waits", "TWO"), failed))
	r = s.reload(r)
	require.Equal(t, []any{command.RuleStuck, uint64(1), uint64(1)}, []any{r.State, r.Replicating, r.Stuck})
	require.NotNil(t, s.request("waits", "TWO"))
	require.Nil(t, s.request("failed", "THREE"))

	done(s, rule.Update, locking(r, command.RuleReplicating, lockOn("failed", "THREE")))
	r = s.reload(r)
	require.Equal(t, []any{command.RuleReplicating, uint64(3)}, []any{r.State, r.Replicating})
}

func TestLaterFilesFollowTheExpressionAmongImportedRSEs(t *testing.T) {
	s := newStore(t)
	s.files("ONE", "a", "later")
	s.dataset("set", "a")
	r := s.imported("set", at("TWO"))
	done(s, rule.Update, locking(r, command.RuleOK, lockOn("set", "ONE", "TWO"), lockOn("a", "ONE", "TWO")))
	require.EqualValues(t, 2, s.reload(r).Locks())
	s.attach("set", "later")
	require.True(t, s.replica("later", "TWO").LockedBy(r.Number))
}

func TestWrongLocksAreRefused(t *testing.T) {
	s := newStore(t)
	done(s, account.Add, &command.AddAccount{Name: "mira", Type: "USER"})
	s.files("ONE", "a", "outside")
	s.files("TWO", "a")
	s.setState("TWO", "a", command.StateBeingDeleted)
	s.dataset("set", "a")
	s.container("all", "set")
	r := s.imported("all", &command.RuleOptions{Account: "mira", Copies: 2, RseExpression: "ONE"})
	for message, wrong := range map[string]*command.ChosenRSEs{
		"outside is no file or dataset": lockOn("outside", "ONE"), "all is no file or dataset": lockOn("all", "ONE", "TWO"), "not found": lockOn("none", "ONE"),
		"NOWHERE": lockOn("a", "NOWHERE"), "named twice": lockOn("a", "ONE", "ONE"),
		"an RSE for each copy": lockOn("set", "ONE"), "being deleted": lockOn("a", "TWO"), "can be stuck": {Scope: "s", Name: "a", Stuck: []string{"ONE"}},
	} {
		require.ErrorContains(t, try(s, rule.Update, locking(r, command.RuleOK, wrong)), message)
	}
	require.ErrorContains(t, try(s, rule.Update, locking(r, command.RuleWaitingApproval)), "locks need the state")
	require.ErrorContains(t, try(s, rule.Add, s.importing("a", &command.RuleOptions{Copies: 1})), "an RSE expression")

	require.Equal(t, command.CodeAccessDenied, command.CodeOf(tryAs(s, "mira", rule.Add, s.importing("a", at("ONE")))))
	require.Equal(t, command.CodeAccessDenied, command.CodeOf(tryAs(s, "mira", rule.Update, locking(r, command.RuleOK))))
	kv.PutFeatureLevel(s.tx, kv.Level10)
	require.Equal(t, command.CodeAccessDenied, command.CodeOf(try(s, rule.Add, s.importing("a", at("ONE")))))
}

func TestImportedRuleNeedsValidExpressions(t *testing.T) {
	s := newStore(t)
	s.files("ONE", "a")
	for _, o := range []*command.RuleOptions{
		{Copies: 1, RseExpression: "(ONE"}, {Copies: 1, RseExpression: "ONE||"}, {Copies: 1, RseExpression: "ONE", SourceExpression: "(TWO"},
	} {
		require.Equal(t, command.CodeInvalidRSEExpression, command.CodeOf(try(s, rule.Add, s.importing("a", o))), o)
	}
	s.imported("a", &command.RuleOptions{Copies: 1, RseExpression: "GONE", SourceExpression: "tier=none"})
}

package rule_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/limit"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/command"
)

func of[T any](value T) *T { return &value }

// update changes a rule and returns it.
func (s *store) update(r *rule.Rule, c *command.UpdateRule) *rule.Rule {
	s.t.Helper()
	c.Id = r.ID[:]
	done(s, rule.Update, c)
	return s.reload(r)
}

// endNow sets the end of a rule to now.
func (s *store) endNow(r *rule.Rule) {
	s.t.Helper()
	done(s, rule.Update, &command.UpdateRule{Id: r.ID[:], Lifetime: of(int64(0))})
}

func TestUpdateSetsOptions(t *testing.T) {
	s := newStore(t)
	s.files("ONE", "a")
	r := s.must("a", &command.RuleOptions{RseExpression: "ONE", Lifetime: of(int64(100))})

	r = s.update(r, &command.UpdateRule{
		Comment: of("why"), Meta: of(`{"x": 2}`), Priority: of(uint32(4)), PurgeReplicas: of(true), SourceExpression: of("TWO"), EolAt: of(int64(7)),
		Activity: of("Staging"),
	})
	require.Equal(t, "why", r.Comment)
	require.Equal(t, `{"x": 2}`, r.Meta)
	require.Equal(t, uint32(4), r.Priority)
	require.True(t, r.PurgeReplicas)
	require.Equal(t, "TWO", r.SourceExpression)
	require.Equal(t, int64(7), r.EOL)
	require.Equal(t, "Staging", r.Activity)
	require.Equal(t, command.RuleOK, r.State)

	require.Zero(t, s.update(r, &command.UpdateRule{Endless: true}).Expires)
	r = s.update(r, &command.UpdateRule{Lifetime: of(int64(-5)), Locked: of(true)})
	s.carryOut(time.Second)
	require.True(t, s.reload(r).Locked, "a locked rule does not end")
	done(s, rule.Update, &command.UpdateRule{Id: r.ID[:], Locked: of(false)})
	s.gone(r)
}

// An admin says when a rule was made that comes from another system.
func TestUpdateSetsWhenARuleWasMade(t *testing.T) {
	s := newStore(t)
	s.files("ONE", "a")
	r := s.must("a", &command.RuleOptions{RseExpression: "ONE"})
	made := r.Created - 1
	require.Equal(t, made, s.update(r, &command.UpdateRule{CreatedAt: &made}).Created)
	for _, wrong := range []int64{0, r.Created + int64(time.Hour)} {
		err := try(s, rule.Update, &command.UpdateRule{Id: r.ID[:], CreatedAt: &wrong})
		require.Equal(t, command.CodeInputValidation, command.CodeOf(err))
	}
	kv.PutFeatureLevel(s.tx, kv.Level8)
	err := try(s, rule.Update, &command.UpdateRule{Id: r.ID[:], CreatedAt: &made})
	require.Equal(t, command.CodeInputValidation, command.CodeOf(err))
}

func TestUpdateStates(t *testing.T) {
	s := newStore(t)
	s.files("ONE", "a", "b")
	ok, coming := s.must("a", at("ONE")), s.must("b", at("TWO"))

	ok = s.update(ok, &command.UpdateRule{State: of(uint32(command.RuleStuck))})
	require.Equal(t, command.RuleStuck, ok.State, "declared stuck, although nothing is")
	require.NotZero(t, ok.StuckAt)
	require.Equal(t, uint64(1), ok.OK)
	s.carryOut(time.Hour)
	require.Equal(t, command.RuleOK, s.reload(ok).State, "until it is tried again")

	s.update(coming, &command.UpdateRule{CancelRequests: true})
	require.NotNil(t, s.request("b", "TWO"), "cancelling alone says nothing")
	coming = s.update(coming, &command.UpdateRule{Priority: of(uint32(5)), Activity: of("Staging")})
	require.Equal(t, uint32(5), s.request("b", "TWO").Priority)
	require.Equal(t, "Staging", s.request("b", "TWO").Activity)

	coming = s.update(coming, &command.UpdateRule{State: of(uint32(command.RuleStuck)), CancelRequests: true})
	require.Equal(t, command.RuleStuck, coming.State)
	require.Equal(t, uint64(1), coming.Stuck)
	require.Nil(t, s.request("b", "TWO"))
	require.Equal(t, command.StateUnavailable, s.replica("b", "TWO").State)

	coming = s.update(coming, &command.UpdateRule{Boost: true})
	require.Equal(t, command.RuleReplicating, coming.State)
	require.Equal(t, uint32(1), s.request("b", "TWO").Attempts)

	coming = s.update(coming, &command.UpdateRule{State: of(uint32(command.RuleSuspended))})
	require.Equal(t, command.RuleSuspended, coming.State)
	s.setState("TWO", "b", command.StateAvailable)
	require.Equal(t, command.RuleSuspended, s.reload(coming).State)
	require.Equal(t, uint64(1), s.reload(coming).OK)
	require.Equal(t, command.RuleSuspended, s.update(coming, &command.UpdateRule{State: of(uint32(command.RuleOK))}).State)
}

func TestUpdateGivesARuleToAnotherAccount(t *testing.T) {
	s := newStore(t)
	done(s, account.Add, &command.AddAccount{Name: "bob", Type: "USER"})
	s.files("ONE", "a")
	r := s.must("a", at("ONE"))

	require.Equal(t, command.CodeAccountNotFound, command.CodeOf(try(s, rule.Update, &command.UpdateRule{Id: r.ID[:], Account: of("unknown")})))
	given := s.update(r, &command.UpdateRule{Account: of("bob")})
	require.NotEqual(t, r.Account, given.Account)
	used, err := limit.GetUsage(s.tx, given.Account, given.Held[0].RSE)
	require.NoError(t, err)
	require.Equal(t, uint64(10), used.Bytes)
	used, err = limit.GetUsage(s.tx, r.Account, given.Held[0].RSE)
	require.NoError(t, err)
	require.Zero(t, used.Files)

	again := s.must("a", at("ONE"))
	require.Equal(t, command.CodeDuplicateRule, command.CodeOf(try(s, rule.Update, &command.UpdateRule{Id: again.ID[:], Account: of("bob")})))
}

func TestParentsWaitForTheirChild(t *testing.T) {
	s := newStore(t)
	s.files("ONE", "a", "b")
	old, coming, other := s.must("a", at("ONE")), s.must("a", at("TWO")), s.must("b", at("TWO"))
	for _, refused := range []struct {
		name  string
		child []byte
		code  command.Code
	}{
		{"itself", old.ID[:], command.CodeInputValidation},
		{"another DID's", other.ID[:], command.CodeInputValidation},
		{"unknown", make([]byte, 16), command.CodeRuleNotFound},
		{"none, and it has none", []byte{}, command.CodeInputValidation},
	} {
		err := try(s, rule.Update, &command.UpdateRule{Id: old.ID[:], Child: refused.child})
		require.Equal(t, refused.code, command.CodeOf(err), refused.name)
	}

	r := s.update(old, &command.UpdateRule{Child: coming.ID[:], Lifetime: of(int64(0))})
	require.Equal(t, coming.Number, r.Child)
	require.Equal(t, command.CodeUnsupportedRuleOperation, command.CodeOf(try(s, rule.Delete, &command.DeleteRule{Id: old.ID[:]})))
	s.carryOut(time.Second)
	r = s.update(old, &command.UpdateRule{Child: []byte{}})
	require.Zero(t, r.Child)
	require.Zero(t, r.Expires, "its end went with the child")

	require.Zero(t, s.update(coming, &command.UpdateRule{Child: old.ID[:]}).Child, "no rule waits for a satisfied one")

	s.update(old, &command.UpdateRule{Child: coming.ID[:], Lifetime: of(int64(0))})
	s.setState("TWO", "a", command.StateAvailable)
	s.carryOut(time.Second)
	s.gone(old)
}

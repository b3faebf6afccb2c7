package rule_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/command"
)

func TestMove(t *testing.T) {
	s := newStore(t)
	s.files("ONE", "a")
	old := s.must("a", &command.RuleOptions{RseExpression: "ONE", Comment: "moves", Lifetime: of(int64(86400))})
	move := func(c *command.MoveRule) (*rule.Rule, error) {
		c.Id, c.NewId = old.ID[:], s.id()
		if err := try(s, rule.Move, c); err != nil {
			return nil, err
		}
		return s.find(c.NewId), nil
	}

	_, err := move(&command.MoveRule{RseExpression: "ONE"})
	require.Equal(t, command.CodeDuplicateRule, command.CodeOf(err))
	_, err = move(&command.MoveRule{RseExpression: "TWO", Overridden: []string{"nonsense"}})
	require.Equal(t, command.CodeUnsupportedOperation, command.CodeOf(err))

	r, err := move(&command.MoveRule{RseExpression: "TWO", Override: &command.RuleOptions{Activity: "Staging"}, Overridden: []string{"activity"}})
	require.NoError(t, err)
	require.Equal(t, "moves", r.Comment)
	require.Equal(t, "Staging", r.Activity)
	require.NotZero(t, r.Expires)
	require.Equal(t, r.Number, s.reload(old).Child)
	_, err = move(&command.MoveRule{RseExpression: "THREE"})
	require.Equal(t, command.CodeRuleReplaceFailed, command.CodeOf(err), "it has a child")

	s.carryOut(time.Minute)
	require.Equal(t, command.RuleOK, s.reload(old).State, "its end is past, its child is not there")
	s.setState("TWO", "a", command.StateAvailable)
	s.gone(old)
	require.Equal(t, command.RuleOK, s.reload(r).State)
}

func TestMoveEndsWithAChildThatIsGivenUp(t *testing.T) {
	s := newStore(t)
	s.files("ONE", "a")
	old := s.must("a", at("ONE"))
	id := s.id()
	done(s, rule.Move, &command.MoveRule{Id: old.ID[:], RseExpression: "TWO", NewId: id})
	s.endNow(s.find(id))
	old = s.reload(old)
	require.Zero(t, old.Child)
	require.Zero(t, old.Expires)

	s.setState("TWO", "a", command.StateAvailable)
	done(s, rule.Move, &command.MoveRule{Id: old.ID[:], RseExpression: "TWO", NewId: s.id()})
	s.gone(old)
}

// The lock goes over to the successor. Else the old rule would never end.
func TestALockedRuleMoves(t *testing.T) {
	s := newStore(t)
	s.files("ONE", "a")
	old, id := s.must("a", &command.RuleOptions{RseExpression: "ONE", Locked: true}), s.id()
	done(s, rule.Move, &command.MoveRule{Id: old.ID[:], RseExpression: "TWO", NewId: id})
	s.carryOut(time.Minute)
	require.Len(t, s.replica("a", "ONE").Locks, 1, "the copy is not there yet")
	s.setState("TWO", "a", command.StateAvailable)
	s.carryOut(0)
	s.gone(old)
	require.True(t, s.find(id).Locked)
}

// To take a lock away is another permission than to move a rule.
func TestAMoveTakesNoLockAway(t *testing.T) {
	s := newStore(t)
	s.files("ONE", "a")
	s.files("TWO", "a")
	old := s.must("a", &command.RuleOptions{RseExpression: "ONE", Locked: true})
	done(s, rule.Move, &command.MoveRule{
		Id: old.ID[:], RseExpression: "TWO", NewId: s.id(), Override: &command.RuleOptions{}, Overridden: []string{"locked"},
	})
	s.carryOut(time.Minute)
	require.True(t, s.reload(old).Locked)
	require.Len(t, s.replica("a", "ONE").Locks, 1)
}

func TestReduce(t *testing.T) {
	s := newStore(t)
	s.files("ONE", "a", "b")
	s.files("TWO", "a")
	old := s.must("a", &command.RuleOptions{RseExpression: "ONE|TWO", Copies: 2})
	id := s.id()
	reduce := func(r *rule.Rule, copies uint32, without string) error {
		return try(s, rule.Reduce, &command.ReduceRule{Id: r.ID[:], Copies: copies, ExcludeExpression: without, NewId: id})
	}
	require.Equal(t, command.CodeRuleReplaceFailed, command.CodeOf(reduce(old, 3, "")))
	require.NoError(t, reduce(old, 1, "ONE"))
	s.gone(old)
	r := s.find(id)
	require.Equal(t, `(ONE|TWO)\(ONE)`, r.Expression)
	require.Equal(t, command.RuleOK, r.State)
	require.Empty(t, s.replica("a", "ONE").Locks)
	require.NotZero(t, s.replica("a", "ONE").Tombstone)
	require.Equal(t, command.CodeRuleNotFound, command.CodeOf(reduce(old, 1, "")))

	coming := s.must("b", &command.RuleOptions{RseExpression: "ONE|TWO", Copies: 2})
	require.Equal(t, command.CodeRuleReplaceFailed, command.CodeOf(reduce(coming, 1, "")), "only of a satisfied rule")
}

func TestReduceKeepsALockedRule(t *testing.T) {
	s := newStore(t)
	s.files("ONE", "a")
	s.files("TWO", "a")
	r := s.must("a", &command.RuleOptions{RseExpression: "ONE|TWO", Copies: 2, Locked: true})
	err := try(s, rule.Reduce, &command.ReduceRule{Id: r.ID[:], Copies: 1, NewId: s.id()})
	require.Equal(t, command.CodeUnsupportedRuleOperation, command.CodeOf(err))
	require.Equal(t, uint64(2), s.reload(r).OK)
}

// A rule that is moved protects its files until the new one has locked them, also if that waits for
// approval or begins later.
func TestMovedRuleWaitsForOneThatHasNotBegun(t *testing.T) {
	for name, override := range map[string]*command.RuleOptions{
		"delay_injection": {DelayInjection: 3600}, "ask_approval": {AskApproval: true},
	} {
		t.Run(name, func(t *testing.T) {
			s := newStore(t)
			s.files("ONE", "a")
			old, id := s.must("a", at("ONE")), s.id()
			done(s, rule.Move, &command.MoveRule{Id: old.ID[:], RseExpression: "TWO", NewId: id, Override: override, Overridden: []string{name}})
			s.carryOut(time.Second)
			require.Len(t, s.replica("a", "ONE").Locks, 1)

			if override.AskApproval {
				done(s, rule.Judge, &command.JudgeRule{Id: id, Approve: true})
			}
			s.carryOut(2 * time.Hour)
			require.Len(t, s.replica("a", "ONE").Locks, 1, "the copy is not there yet")
			s.setState("TWO", "a", command.StateAvailable)
			s.gone(old)
		})
	}
}

func TestReplacedRulesHaveTheDefaultPriority(t *testing.T) {
	const standard = 3
	s := newStore(t)
	s.files("ONE", "moved", "reduced")
	s.files("TWO", "reduced")
	replaced := func(name string, copies uint32, replace func(old *rule.Rule, id []byte)) uint32 {
		old, id := s.must(name, &command.RuleOptions{RseExpression: "ONE|TWO", Copies: copies, Priority: 5}), s.id()
		replace(old, id)
		return s.find(id).Priority
	}
	require.EqualValues(t, standard, replaced("moved", 1, func(old *rule.Rule, id []byte) {
		done(s, rule.Move, &command.MoveRule{Id: old.ID[:], RseExpression: "THREE", NewId: id})
	}))
	require.EqualValues(t, standard, s.request("moved", "THREE").Priority)
	require.EqualValues(t, standard, replaced("reduced", 2, func(old *rule.Rule, id []byte) {
		done(s, rule.Reduce, &command.ReduceRule{Id: old.ID[:], Copies: 1, NewId: id})
	}))
}

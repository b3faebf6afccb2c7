package rule_test

import (
	"fmt"
	"iter"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/limit"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// ruleOf returns the rules of a DID.
func ruleOf(s *store, name string) iter.Seq[*rule.Rule] {
	s.t.Helper()
	ref, _, err := did.Find(s.tx, "s", name)
	require.NoError(s.t, err)
	return func(yield func(*rule.Rule) bool) {
		for r, err := range rule.OfDID(s.tx, ref) {
			require.NoError(s.t, err)
			if !yield(r) {
				return
			}
		}
	}
}

func TestRulesBeginLater(t *testing.T) {
	s := newStore(t)
	s.files("ONE", "a", "b")
	soon := s.must("a", &command.RuleOptions{RseExpression: "ONE", DelayInjection: 1})
	later := s.must("b", &command.RuleOptions{RseExpression: "ONE", DelayInjection: 5000})
	require.Equal(t, command.RuleInject, soon.State)
	require.Empty(t, s.replica("a", "ONE").Locks)
	s.carryOut(2 * time.Second)
	require.Equal(t, command.RuleOK, s.reload(soon).State)
	require.Equal(t, command.RuleInject, s.reload(later).State)
	s.carryOut(5000 * time.Second)
	require.Equal(t, command.RuleOK, s.reload(later).State)
}

func TestSplitContainer(t *testing.T) {
	s := newStore(t)
	s.files("ONE", "a", "b")
	s.dataset("one", "a")
	s.dataset("two", "a", "b")
	s.dataset("ruled")
	s.container("inner", "two")
	s.container("box", "one", "ruled")
	s.container("top", "box", "inner")
	s.must("ruled", at("ONE"))
	whole := s.must("top", &command.RuleOptions{RseExpression: "ONE", SplitContainer: true, DelayInjection: 1})
	s.carryOut(2 * time.Second)
	s.gone(whole)
	for name, files := range map[string]uint64{"one": 1, "two": 2, "ruled": 0} {
		rules := 0
		for r := range ruleOf(s, name) {
			rules++
			require.Equal(t, command.RuleOK, r.State)
			require.Equal(t, files, r.OK)
			require.Equal(t, name != "ruled", r.SplitContainer)
		}
		require.Equal(t, 1, rules, name)
	}
	require.Len(t, s.replica("a", "ONE").Locks, 2)
}

// user adds an account with a limit at ONE.
func (s *store) user(name string, bytes int64) {
	s.t.Helper()
	done(s, account.Add, &command.AddAccount{Name: name, Type: "USER"})
	s.limit(name, bytes)
}

func (s *store) limit(name string, bytes int64) {
	s.t.Helper()
	done(s, limit.Set, &command.SetAccountLimit{Account: name, Rse: "ONE", Bytes: bytes})
}

func TestApproval(t *testing.T) {
	s := newStore(t)
	s.user("bob", 0)
	s.files("ONE", "a", "b")
	ask := func(expression string) *command.RuleOptions {
		return &command.RuleOptions{RseExpression: expression, Copies: 1, Account: "bob", AskApproval: true}
	}
	_, err := s.addWith("a", &command.RuleOptions{RseExpression: "ONE", Copies: 1, Account: "bob"})
	require.Equal(t, command.CodeInsufficientAccountLimit, command.CodeOf(err))
	_, err = s.addWith("a", ask("ONE|TWO"))
	require.Equal(t, command.CodeInvalidReplicationRule, command.CodeOf(err))

	approved, denied := s.must("a", ask("ONE")), s.must("b", ask("ONE"))
	require.Equal(t, command.RuleWaitingApproval, approved.State)
	require.Empty(t, s.replica("a", "ONE").Locks)
	for range 2 { // the second time says nothing
		done(s, rule.Judge, &command.JudgeRule{Id: approved.ID[:], Approve: true})
		require.Equal(t, command.RuleOK, s.reload(approved).State)
	}
	done(s, rule.Judge, &command.JudgeRule{Id: approved.ID[:]})
	require.Equal(t, command.RuleOK, s.reload(approved).State, "too late")
	done(s, rule.Judge, &command.JudgeRule{Id: denied.ID[:], Reason: "no"})
	s.gone(denied)
	ref, _, err := did.Find(s.tx, "s", "b")
	require.NoError(t, err)
	for past, err := range rule.History(s.tx, ref) {
		require.NoError(t, err)
		require.Equal(t, command.RuleWaitingApproval, past.State)
		require.Equal(t, "no", past.Comment)
	}
}

func TestSmallClosedCollectionsNeedNoApproval(t *testing.T) {
	s := newStore(t)
	s.user("bob", 0)
	s.files("ONE", "a")
	s.dataset("open", "a")
	s.dataset("small", "a")
	s.dataset("large", "a")
	for _, name := range []string{"small", "large"} {
		s.closeDID(name)
	}
	for _, c := range []struct {
		name, bytes string
		state       command.RuleState
	}{{"open", "11", command.RuleWaitingApproval}, {"small", "11", command.RuleOK}, {"large", "10", command.RuleWaitingApproval}} {
		done(s, rse.SetAttribute, &command.SetRSEAttribute{Rse: "ONE", Key: "auto_approve_bytes", Value: c.bytes})
		r := s.must(c.name, &command.RuleOptions{RseExpression: "ONE", Account: "bob", AskApproval: true})
		require.Equal(t, c.state, r.State, c.name)
	}
}

func TestFilesWithoutRoomMakeARuleStuck(t *testing.T) {
	s := newStore(t)
	s.user("bob", 21)
	s.files("ONE", "a", "b", "c")
	s.dataset("d", "a", "b")
	r := s.must("d", &command.RuleOptions{RseExpression: "ONE", Account: "bob"})
	s.attach("d", "c")
	r = s.reload(r)
	require.Equal(t, command.RuleStuck, r.State)
	require.Contains(t, r.Error, "insufficient quota")
	require.Equal(t, uint64(2), r.Locks())
	require.Empty(t, s.replica("c", "ONE").Locks)

	s.limit("bob", 100)
	s.carryOut(time.Hour)
	r = s.reload(r)
	require.Equal(t, command.RuleOK, r.State)
	require.Empty(t, r.Error)
	require.Equal(t, uint64(3), r.OK)
}

func TestAddWithDIDs(t *testing.T) {
	s := newStore(t)
	s.files("ONE", "a")
	add := func(name string, rules ...*command.AddRules) error {
		for _, r := range rules {
			r.Dids, r.Ids = []*command.DIDName{{Scope: "s", Name: name}}, s.id()
		}
		return try(s, rule.AddWithDIDs, &command.AddDIDsWithRules{
			Dids: &command.AddDIDs{Dids: []*command.NewCollection{
				{Scope: "s", Name: name, Type: uint32(command.TypeDataset), Children: []*command.Child{{File: &command.NewFile{Scope: "s", Name: "a"}}}},
			}},
			Rules: rules,
		})
	}
	require.NoError(t, add("d", &command.AddRules{Options: at("ONE")}, &command.AddRules{Options: at("TWO")}))
	var states []command.RuleState
	for r := range ruleOf(s, "d") {
		states = append(states, r.State)
	}
	require.Equal(t, []command.RuleState{command.RuleOK, command.RuleReplicating}, states)

	for name, c := range map[string]struct {
		code  command.Code
		rules []*command.AddRules
	}{
		"no-such-rse":     {command.CodeInvalidRSEExpression, []*command.AddRules{{Options: at("NONE")}}},
		"the-same-twice":  {command.CodeDuplicateRule, []*command.AddRules{{Options: at("ONE")}, {Options: at("ONE")}}},
		"too-many-copies": {command.CodeInsufficientTargetRSEs, []*command.AddRules{{Options: &command.RuleOptions{RseExpression: "ONE", Copies: 2}}}},
	} {
		require.Equal(t, c.code, command.CodeOf(add(name, c.rules...)), name)
		require.False(t, s.exists(name), "nothing is left")
	}
}

// Rules on datasets have the same limit whether a client makes them or a container is split.
func TestSplittingARuleKeepsTheLimitOfRules(t *testing.T) {
	testrun.Slow(t)
	s := newStore(t)
	s.files("ONE", "a")
	s.dataset("full", "a")
	s.dataset("free", "a")
	s.container("top", "free", "full")
	last := s.fillWithRules("full")

	split := &command.RuleOptions{RseExpression: "ONE", Copies: 1, SplitContainer: true}
	_, err := s.addWith("top", split)
	require.Equal(t, command.CodeTooManyItems, command.CodeOf(err))
	require.Empty(t, slices.Collect(ruleOf(s, "free")))

	split.DelayInjection = 1
	whole := s.must("top", split)
	s.carryOut(2 * time.Second)
	require.Len(t, slices.Collect(ruleOf(s, "full")), 1000)
	require.Len(t, slices.Collect(ruleOf(s, "free")), 1)
	whole = s.reload(whole)
	require.Equal(t, command.RuleInject, whole.State)
	require.Contains(t, whole.Error, "full has 1000 rules already")

	s.carryOut(10 * time.Minute)
	require.Greater(t, s.reload(whole).Wake, s.now+(15*time.Minute).Microseconds(), "each try looks at all datasets, so the pauses grow")

	s.endNow(last)
	s.carryOut(time.Hour)
	s.gone(whole)
	require.Len(t, slices.Collect(ruleOf(s, "full")), 1000)
	require.Len(t, slices.Collect(ruleOf(s, "free")), 1)
}

// fillWithRules gives a DID as many rules as it may have, and returns the last one.
func (s *store) fillWithRules(name string) (last *rule.Rule) {
	s.t.Helper()
	var rules []*command.AddRules
	for i := range 1000 {
		expression := "TWO"
		for bit := range 10 { // each is another text for much the same
			expression += [...]string{"|ONE", "|TWO"}[i>>bit&1]
		}
		rules = append(rules, &command.AddRules{
			Dids: []*command.DIDName{{Scope: "s", Name: name}}, Ids: fmt.Appendf(nil, "%016d", i),
			Options: &command.RuleOptions{RseExpression: expression, Copies: 1, DelayInjection: 1 << 30},
		})
	}
	done(s, rule.AddWithDIDs, &command.AddDIDsWithRules{Rules: rules})
	return s.find(rules[len(rules)-1].Ids)
}

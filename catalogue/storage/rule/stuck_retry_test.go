package rule_test

import (
	"encoding/binary"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/limit"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/catalogue/txtest"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// shortly is longer than the leader takes to see that stuck rules may go on, and much shorter than their pause.
const shortly = 11 * time.Second

// writable says whether an RSE can be written to.
func (s *store) writable(element string, yes bool) {
	s.t.Helper()
	done(s, rse.Update, &command.UpdateRSE{Name: element, Settings: &command.RSESettings{AvailabilityWrite: &yes}})
}

// readable says whether an RSE can be read.
func (s *store) readable(element string, yes bool) {
	s.t.Helper()
	done(s, rse.Update, &command.UpdateRSE{Name: element, Settings: &command.RSESettings{AvailabilityRead: &yes}})
}

// A stuck rule goes on as soon as there is what it has lacked.
func TestStuckRuleGoesOnWhenItCan(t *testing.T) {
	noRoom := func(s *store) *rule.Rule { // 25 bytes are allowed, and 30 wanted
		r, err := s.addFor("d")
		require.NoError(s.t, err)
		s.attach("d", "a", "b", "c")
		return r
	}
	for name, c := range map[string]struct {
		stick func(s *store) *rule.Rule
		help  func(s *store)
	}{
		"a limit raised": {noRoom, func(s *store) { s.limit("ann", 31) }},
		"a global limit raised": {func(s *store) *rule.Rule {
			s.limit("ann", -1)
			done(s, limit.Set, &command.SetAccountLimit{Account: "ann", RseExpression: "ONE|TWO", Bytes: 25})
			return noRoom(s)
		}, func(s *store) {
			done(s, limit.Set, &command.SetAccountLimit{Account: "ann", RseExpression: "ONE|TWO", Bytes: 35})
		}},
		"another rule ended": {func(s *store) *rule.Rule {
			other, err := s.addFor("other")
			require.NoError(s.t, err)
			r, err := s.addFor("d")
			require.NoError(s.t, err)
			s.attach("d", "a", "b")
			require.Equal(s.t, other.Number+1, r.Number)
			return r
		}, func(s *store) {
			done(s, rule.Update, &command.UpdateRule{Id: txtest.UUID(1), Lifetime: of(int64(0))})
		}},
		"an RSE can be written to": {func(s *store) *rule.Rule {
			r := s.must("d", at("TWO"))
			s.writable("TWO", false)
			s.attach("d", "a")
			return r
		}, func(s *store) { s.writable("TWO", true) }},
		"a stuck copy can be written": {func(s *store) *rule.Rule {
			r := s.must("a", at("TWO"))
			s.setState("TWO", "a", command.StateUnavailable)
			s.writable("TWO", false)
			s.carryOut(time.Hour)
			return r
		}, func(s *store) { s.writable("TWO", true) }},
		"a source can be read": {func(s *store) *rule.Rule {
			s.readable("ONE", false)
			r := s.must("a", at("TWO"))
			s.setState("TWO", "a", command.StateUnavailable) // movers have given up
			return r
		}, func(s *store) { s.readable("ONE", true) }},
		"another RSE fits": {func(s *store) *rule.Rule {
			done(s, rse.SetAttribute, &command.SetRSEAttribute{Rse: "TWO", Key: "tier", Value: "2"})
			r := s.must("d", &command.RuleOptions{RseExpression: "tier=2", Grouping: uint32(command.GroupNone)})
			done(s, rse.SetAttribute, &command.SetRSEAttribute{Rse: "TWO", Key: "tier", Value: "3"})
			s.attach("d", "a")
			return r
		}, func(s *store) {
			done(s, rse.SetAttribute, &command.SetRSEAttribute{Rse: "THREE", Key: "tier", Value: "2"})
		}},
		"a deletion is done": {func(s *store) *rule.Rule {
			s.files("TWO", "a")
			s.setState("TWO", "a", command.StateBeingDeleted)
			r := s.must("d", at("TWO"))
			s.attach("d", "a")
			return r
		}, func(s *store) {
			done(s, catalogue.DeleteReplicas, &command.DeleteReplicas{Rse: "TWO", Files: []*command.ReplicaName{{Scope: "s", Name: "a"}}})
		}},
	} {
		t.Run(name, func(t *testing.T) {
			s := limited(t)
			s.files("ONE", "a", "b", "c", "other")
			s.dataset("d")
			r := c.stick(s)
			require.Equal(t, command.RuleStuck, s.reload(r).State)
			s.carryOut(shortly)
			require.Equal(t, command.RuleStuck, s.reload(r).State, "nothing has changed")
			c.help(s)
			s.carryOut(shortly)
			require.NotEqual(t, command.RuleStuck, s.reload(r).State)
		})
	}
}

// Room for a small file does not make rules for large ones try in vain.
func TestStuckRulesWaitForEnoughRoom(t *testing.T) {
	s := limited(t)
	done(s, catalogue.AddReplicas, &command.AddReplicas{Rse: "ONE", Files: []*command.NewFile{{Scope: "s", Name: "large", Bytes: 100}}})
	s.dataset("d")
	r, err := s.addFor("d")
	require.NoError(t, err)
	s.attach("d", "large")
	for bytes := range 5 {
		s.limit("ann", int64(30+bytes))
		s.carryOut(shortly)
	}
	require.Equal(t, command.RuleStuck, s.reload(r).State)
	require.Zero(t, s.reload(r).Retries)
	s.limit("ann", 101)
	s.carryOut(shortly)
	require.Equal(t, command.RuleOK, s.reload(r).State)
}

// One raised limit does not have all stuck rules retried by one command.
func TestManyStuckRulesGoOnInSteps(t *testing.T) {
	testrun.Slow(t)
	const rules = 1100
	s := limited(t)
	var names []string
	sets, wanted, filled := &command.AddDIDs{}, &command.AddRules{Options: &command.RuleOptions{Account: "ann", RseExpression: "ONE", Copies: 1}}, &command.AttachDIDs{}
	for i := range rules {
		name := fmt.Sprintf("d%04d", i)
		names = append(names, "f"+name)
		sets.Dids = append(sets.Dids, &command.NewCollection{Scope: "s", Name: name, Type: uint32(command.TypeDataset)})
		wanted.Dids = append(wanted.Dids, &command.DIDName{Scope: "s", Name: name})
		wanted.Ids = append(wanted.Ids, binary.BigEndian.AppendUint32(make([]byte, 12), uint32(i+100))...)
		filled.Attachments = append(filled.Attachments, &command.Attachment{Scope: "s", Name: name, Children: []*command.Child{{File: &command.NewFile{Scope: "s", Name: "f" + name}}}})
	}
	s.files("ONE", names...)
	done(s, catalogue.AddDIDs, sets)
	done(s, rule.Add, wanted)
	done(s, catalogue.AttachDIDs, filled)
	stuck := func() (n int) {
		for r, err := range rule.All(s.tx) {
			require.NoError(t, err)
			if r.State == command.RuleStuck {
				n++
			}
		}
		return n
	}
	step := func() int {
		s.now += 2 * time.Second.Microseconds()
		done(s, rule.CarryOut, &command.CarryOutRules{Limit: 1000})
		return stuck()
	}
	for range 3 {
		step()
	}
	require.Equal(t, rules-2, stuck())
	s.limit("ann", 1_000_000)
	s.now += shortly.Microseconds()
	require.GreaterOrEqual(t, step(), rules-2-1000)
	for range 5 {
		step()
	}
	require.Zero(t, stuck())
}

package rule_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/invariants"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/limit"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/catalogue/txtest"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// crowded returns a store with a container of 30 datasets, all of 20 files, and a dataset with a later name.
// ann and bob have room at ONE, TWO and THREE.
func crowded(t *testing.T) *store {
	s := newStore(t)
	for _, name := range []string{"ann", "bob"} {
		done(s, account.Add, &command.AddAccount{Name: name, Type: "USER"})
		for _, element := range elements {
			done(s, limit.Set, &command.SetAccountLimit{Account: name, Rse: element, Bytes: 1 << 40})
		}
	}
	var parts []string
	for i := range 30 {
		parts = append(parts, fmt.Sprintf("a%02d", i))
	}
	for _, name := range append(parts, "z") {
		var files []string
		for i := range 20 {
			files = append(files, fmt.Sprintf("%s.%03d", name, i))
		}
		s.files("ONE", files...)
		s.dataset(name, files...)
	}
	s.container("all", parts...)
	return s
}

// wait makes a rule that only the leader's steps can finish.
func (s *store) wait(account, name, expression string) *rule.Rule {
	s.t.Helper()
	o := at(expression)
	o.Account, o.DelayInjection = account, 1
	return s.must(name, o)
}

// stepsUntil counts the leader's steps until something is so.
func (s *store) stepsUntil(files uint32, holds func() bool) (steps int) {
	s.t.Helper()
	for ; !holds(); steps++ {
		due, err := rule.Due(s.tx, s.now)
		require.NoError(s.t, err)
		require.True(s.t, due, "nothing is left to do")
		done(s, rule.CarryOut, &command.CarryOutRules{Limit: files})
	}
	return steps
}

func (s *store) stateOf(r *rule.Rule) command.RuleState { return s.reload(r).State }

// A rule on twenty files soon has its locks, even while another account's large rule is being
// settled.
func TestRulesTakeTurns(t *testing.T) {
	testrun.OnlyLong(t)
	const step = 20 // files, so that the large rule takes more than 30 steps
	locked := func(s *store, r *rule.Rule) func() bool {
		return func() bool { return s.stateOf(r) == command.RuleOK }
	}
	t.Run("while it locks", func(t *testing.T) {
		s := crowded(t)
		large := s.wait("ann", "all", "ONE")
		s.now += time.Minute.Microseconds()
		s.stepsUntil(step, func() bool { return s.reload(large).OK > 0 })
		small := s.wait("bob", "z", "ONE")
		s.now += time.Minute.Microseconds()
		require.LessOrEqual(t, s.stepsUntil(step, locked(s, small)), 4)
		require.Equal(t, command.RuleReplicating, s.stateOf(large))
		s.stepsUntil(step, locked(s, large))
	})
	t.Run("of the same account", func(t *testing.T) {
		s := crowded(t)
		large, small := s.wait("ann", "all", "ONE"), s.wait("ann", "z", "ONE")
		s.now += time.Minute.Microseconds()
		require.LessOrEqual(t, s.stepsUntil(step, locked(s, small)), 4)
		require.Equal(t, command.RuleReplicating, s.stateOf(large))
	})
	t.Run("beside many of one account", func(t *testing.T) {
		s := crowded(t)
		for i := range 12 {
			s.wait("ann", fmt.Sprintf("a%02d", i), "ONE")
		}
		small := s.wait("bob", "z", "ONE")
		s.now += time.Minute.Microseconds()
		require.LessOrEqual(t, s.stepsUntil(step, locked(s, small)), 4)
	})
	t.Run("while it releases", func(t *testing.T) {
		s := crowded(t)
		large := s.wait("ann", "all", "ONE")
		s.now += time.Minute.Microseconds()
		s.stepsUntil(1000, locked(s, large))
		done(s, rule.Update, &command.UpdateRule{Id: large.ID[:], Lifetime: of(int64(30))})
		small := s.wait("bob", "z", "ONE")
		s.now += time.Minute.Microseconds()
		require.LessOrEqual(t, s.stepsUntil(step, locked(s, small)), 4)
		require.NotZero(t, s.reload(large).OK)
		s.stepsUntil(1000, func() bool {
			_, found, err := rule.Load(s.tx, large.Number)
			return err == nil && !found
		})
	})
}

// A rule whose account has run out of room takes no turn until it is tried again. Then it
// continues.
func TestHaltedRulesTakeNoTurn(t *testing.T) {
	s := crowded(t)
	done(s, limit.Set, &command.SetAccountLimit{Account: "ann", Rse: "ONE", Bytes: 1005}) // 100 files
	large := s.wait("ann", "all", "ONE")
	s.now += time.Minute.Microseconds()
	s.stepsUntil(20, func() bool { return s.stateOf(large) == command.RuleStuck })
	require.LessOrEqual(t, s.stepsUntil(20, func() bool { return s.reload(large).Unsettled == 0 }), 2)
	due, err := rule.Due(s.tx, s.now)
	require.NoError(t, err)
	require.False(t, due)
	require.EqualValues(t, 100, s.reload(large).OK)
	require.Contains(t, s.reload(large).Error, "insufficient quota")

	done(s, limit.Set, &command.SetAccountLimit{Account: "ann", Rse: "ONE", Bytes: 1 << 40})
	done(s, rule.Update, &command.UpdateRule{Id: large.ID[:], Boost: true})
	s.stepsUntil(1000, func() bool { return s.stateOf(large) == command.RuleOK })
	require.EqualValues(t, 600, s.reload(large).OK)
}

// Work that was pending before the feature level was raised continues, and takes turns with new
// work.
func TestTurnsOfOldTasks(t *testing.T) {
	s := crowded(t)
	kv.PutFeatureLevel(s.tx, kv.Level8)
	large, old := s.wait("ann", "all", "ONE"), s.wait("bob", "z", "ONE|TWO")
	s.now += time.Minute.Microseconds()
	s.stepsUntil(20, func() bool { return s.reload(large).OK > 40 })
	low := []byte{kv.TableTurn}
	require.NoError(t, s.tx.Scan(low, kv.PrefixEnd(low), func(key, _ []byte) (bool, error) {
		return false, fmt.Errorf("an old log must leave no turns: %x", key)
	}))
	kv.PutFeatureLevel(s.tx, kv.Level9)
	s.loose = true
	fresh := s.wait("bob", "z", "ONE")
	s.now += time.Minute.Microseconds()
	require.LessOrEqual(t, s.stepsUntil(20, func() bool { return s.stateOf(old) == command.RuleOK && s.stateOf(fresh) == command.RuleOK }), 8)
	require.Equal(t, command.RuleReplicating, s.stateOf(large))
	s.stepsUntil(1000, func() bool { return s.stateOf(large) == command.RuleOK })
	s.carryOut(0)
}

// They do not wait until nothing new is left to do.
func TestOldTasksTakeTurnsWithNewOnes(t *testing.T) {
	testrun.OnlyLong(t)
	s := crowded(t)
	kv.PutFeatureLevel(s.tx, kv.Level8)
	old := s.wait("bob", "z", "ONE")
	s.now += time.Minute.Microseconds()
	s.stepsUntil(1, func() bool { return s.reload(old).OK > 0 })
	kv.PutFeatureLevel(s.tx, kv.Level9)
	s.loose = true
	large := s.wait("ann", "all", "ONE")
	s.now += time.Minute.Microseconds()
	s.stepsUntil(20, func() bool { return s.stateOf(old) == command.RuleOK })
	require.Equal(t, command.RuleReplicating, s.stateOf(large))
	s.loose = false
	s.carryOut(0)
}

// costly fails every read of a dataset.
type costly struct {
	*txtest.Tx
	dataset string
}

func (c *costly) Get(key []byte) ([]byte, bool, error) {
	if key[0] == kv.TableDID && strings.HasSuffix(string(key), c.dataset) {
		return nil, false, command.Errorf(command.CodeTooManyItems, "too much")
	}
	return c.Tx.Get(key)
}

// A rule whose turn costs more than a command may does not stop the others.
func TestARefusedTurnStopsNoOthers(t *testing.T) {
	s := crowded(t)
	s.wait("ann", "a00", "ONE")
	others := []*rule.Rule{s.wait("ann", "a01", "ONE"), s.wait("bob", "z", "ONE")}
	at := kv.Stamp{Revision: s.revision, Time: s.now + time.Minute.Microseconds()}
	refusals := uint32(0) // in a row
	for range 12 {
		at.Revision += 1_000_000
		before := s.tx.Clone()
		if _, err := rule.CarryOut(&costly{s.tx, "a00"}, at, &command.CarryOutRules{Limit: 200, Turn: refusals}); err != nil {
			s.tx = before
			refusals++
			continue
		}
		refusals = 0
	}
	for _, r := range others {
		require.Equal(t, command.RuleOK, s.stateOf(r))
	}
}

// A command that takes one turn alone leaves other rules that end with it to later commands, which
// finish them.
func TestRulesEndAfterOneTurn(t *testing.T) {
	s := crowded(t)
	ends := []*rule.Rule{s.wait("ann", "a01", "ONE"), s.wait("bob", "z", "ONE")}
	s.now += time.Minute.Microseconds()
	s.carryOut(0)
	for _, r := range ends {
		require.Equal(t, command.RuleOK, s.stateOf(r))
		done(s, rule.Delete, &command.DeleteRule{Id: r.ID[:]})
	}
	s.now += 2 * time.Hour.Microseconds()
	done(s, rule.CarryOut, &command.CarryOutRules{Limit: 1000, Turn: 1})
	s.carryOut(0)
	for _, r := range ends {
		_, found, err := rule.Load(s.tx, r.Number)
		require.NoError(t, err)
		require.False(t, found, "rule %d has ended", r.Number)
	}
}

// Work without a turn would never be settled, so a check of the store reports it.
func TestAMissingTurnIsNoticed(t *testing.T) {
	s := crowded(t)
	s.wait("ann", "all", "ONE")
	s.now += time.Minute.Microseconds()
	done(s, rule.CarryOut, &command.CarryOutRules{Limit: 20})
	low, turns := []byte{kv.TableTurn}, [][]byte{}
	require.NoError(t, s.tx.Scan(low, kv.PrefixEnd(low), func(key, _ []byte) (bool, error) {
		turns = append(turns, bytes.Clone(key))
		return true, nil
	}))
	require.NotEmpty(t, turns)
	for _, key := range turns {
		s.tx.Delete(key)
	}
	require.ErrorContains(t, invariants.Check(s.tx), "no rule has a turn for it")
}

// checkTurns asserts that every unsettled entry has its turns, and every turn an entry. One turn
// may be left over from a rule that was given to another account.
func (s *store) checkTurns() {
	s.t.Helper()
	turns := map[string]bool{}
	scan := func(table byte, each func(key, value []byte) error) {
		low := []byte{table}
		require.NoError(s.t, s.tx.Scan(low, kv.PrefixEnd(low), func(key, value []byte) (bool, error) { return true, each(key, value) }))
	}
	scan(kv.TableTurn, func(key, _ []byte) error {
		holder, rest, err := kv.ParseID(key[1:])
		require.NoError(s.t, err)
		number, rest, err := kv.ParseNumber(rest)
		require.NoError(s.t, err)
		turns[string(rest)] = true
		if r, found, err := rule.Load(s.tx, number); err != nil || found && r.Account != holder {
			return err
		}
		value, found, err := s.tx.Get(append([]byte{kv.TableUnsettled}, rest...))
		require.NoError(s.t, err)
		require.True(s.t, found || s.loose, "rule %d has a turn for nothing", number)
		if found {
			u, err := rule.ParseUnsettled(append([]byte{kv.TableUnsettled}, rest...), value)
			require.NoError(s.t, err)
			require.Contains(s.t, u.Rules, number)
		}
		return nil
	})
	if level, err := kv.FeatureLevel(s.tx); err != nil || level < kv.Level9 {
		return
	}
	scan(kv.TableUnsettled, func(key, _ []byte) error {
		require.True(s.t, s.loose || turns[string(key[1:])], "no rule has a turn for %q", key)
		return nil
	})
}

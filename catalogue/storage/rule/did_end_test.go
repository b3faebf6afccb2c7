package rule_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/command"
)

// meta sets metadata of a DID.
func (s *store) meta(name string, set map[string]string) {
	s.t.Helper()
	done(s, catalogue.SetMetadata, &command.SetMetadata{Dids: []*command.DIDMetadata{{Scope: "s", Name: name, Set: set}}})
}

// expire does what the leader does about lifetimes and rules until nothing is due.
func (s *store) expire() {
	s.t.Helper()
	s.now += time.Second.Microseconds()
	for range 100 {
		work, err := catalogue.LifetimesDue(s.tx, s.now)
		require.NoError(s.t, err)
		if !work.Expire {
			s.carryOut(0)
			return
		}
		done(s, catalogue.ExpireDIDs, &command.ExpireDIDs{Limit: 2})
	}
	s.t.Fatal("the end of DIDs has no end")
}

func (s *store) exists(name string) bool {
	s.t.Helper()
	_, _, err := did.Find(s.tx, "s", name)
	if err != nil {
		require.Equal(s.t, command.CodeDIDNotFound, command.CodeOf(err))
	}
	return err == nil
}

func TestRulesEndWithTheirDID(t *testing.T) {
	for _, purge := range []bool{true, false} {
		t.Run(fmt.Sprint("purge ", purge), func(t *testing.T) {
			s := newStore(t)
			s.files("ONE", "a", "b", "c", "d", "e")
			s.dataset("set", "a", "b", "c", "d", "e")
			s.container("box", "set")
			own, above := s.must("set", at("ONE")), s.must("box", at("TWO"))
			s.meta("set", map[string]string{"lifetime": "-1", "purge_replicas": fmt.Sprint(purge)})
			s.expire()

			require.False(t, s.exists("set"))
			s.gone(own)
			require.Zero(t, s.reload(above).Locks())
			require.Equal(t, command.RuleOK, s.reload(above).State)
			freed := s.replica("a", "ONE")
			require.Empty(t, freed.Locks)
			require.Equal(t, purge, freed.Tombstone == 1)
			require.Equal(t, command.StateUnavailable, s.replica("a", "TWO").State)
		})
	}
}

func TestLockedRuleKeepsItsDID(t *testing.T) {
	s := newStore(t)
	s.files("ONE", "a")
	for i := range 5 {
		name := fmt.Sprint("kept", i)
		s.dataset(name, "a")
		s.must(name, &command.RuleOptions{RseExpression: "ONE", Locked: true})
		s.meta(name, map[string]string{"lifetime": "-100"})
	}
	s.dataset("free", "a")
	r := s.must("free", at("ONE"))
	s.meta("free", map[string]string{"lifetime": "-1"})
	s.expire()
	require.False(t, s.exists("free"), "those that are kept do not hold it up")
	s.gone(r)
	require.True(t, s.exists("kept0"))

	for kept := range ruleOf(s, "kept0") {
		s.update(kept, &command.UpdateRule{Locked: of(false)})
	}
	s.expire()
	require.False(t, s.exists("kept0"))
	require.True(t, s.exists("kept1"))
}

func TestResurrectedCollectionsAreUnderTheRulesAboveThem(t *testing.T) {
	s := newStore(t)
	s.files("ONE", "a", "b")
	s.dataset("set", "a", "b")
	s.container("box", "set")
	own, above := s.must("set", at("ONE")), s.must("box", at("ONE"))
	s.meta("set", map[string]string{"lifetime": "-1"})
	s.expire()
	s.gone(own)
	require.Zero(t, s.reload(above).OK)
	done(s, catalogue.ResurrectDIDs, &command.ResurrectDIDs{Dids: []*command.DIDName{{Scope: "s", Name: "set"}}, Limit: 1})
	s.expire()
	require.True(t, s.exists("set"))
	require.Equal(t, uint64(2), s.reload(above).OK)
}

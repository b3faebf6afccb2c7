package damage_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/damage"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// report reports a replica some times as suspicious.
func (s *store) report(rse, name string, times int) {
	s.t.Helper()
	for range times {
		done(s, catalogue.DeclareSuspicious, &command.DeclareSuspicious{Reason: "odd", Replicas: []*command.ReplicaAt{{Scope: "s", Name: name, Rse: rse}}})
	}
}

// found declares what a search finds, and returns the names.
func (s *store) found(search *damage.Search) (names []string) {
	s.t.Helper()
	for {
		c, err := search.Next(s.tx, s.now)
		require.NoError(s.t, err)
		if c == nil {
			return names
		}
		require.True(s.t, command.IsAutomaticReason(c.Reason), "movers would take %q for a person's reason", c.Reason)
		done(s, damage.Declare, c)
		names = append(names, c.Name)
	}
}

func TestSuspiciousReplicasAreDeclared(t *testing.T) {
	s, search := newStore(t, "a", "b", "c", "d", "once"), &damage.Search{}
	s.register("HERE", "only")
	for _, name := range []string{"a", "b", "d", "only"} {
		s.report("HERE", name, 5)
	}
	s.report("HERE", "once", 1)
	s.report("THERE", "b", 1)
	require.Empty(t, s.found(search), "the RSE does not ask for it")
	s.set("enable_suspicious_file_recovery", "true")
	require.Equal(t, []string{"a", "d"}, s.found(search), "b is suspicious everywhere, and there is one copy of only")
	require.Equal(t, "B reported 5 times as suspicious, the last time: odd", s.reports("a")[5])
	require.Empty(t, s.found(search))

	done(s, catalogue.UpdateReplicaStates, &command.UpdateReplicaStates{Rse: "HERE", Files: []*command.ReplicaChange{{Scope: "s", Name: "a", State: 'A'}}})
	require.Empty(t, s.found(search), "the new copy begins without reports")
	s.set("suspicious_file_nattempts", "2")
	s.report("HERE", "a", 2)
	require.Equal(t, []string{"a"}, s.found(search))

	s.report("HERE", "c", 2)
	s.now += 5 * 24 * hour
	require.Empty(t, s.found(search), "the reports are old")
}

// A copy that was read and is damaged is no reason to give up another one, however long ago that was.
func TestDamagedCopiesAreNotTrusted(t *testing.T) {
	s, search := newStore(t, "a"), &damage.Search{}
	s.set("enable_suspicious_file_recovery", "true")
	readable := func(is bool) {
		done(s, rse.Update, &command.UpdateRSE{Name: "HERE", Settings: &command.RSESettings{AvailabilityRead: &is}})
	}
	readable(false)
	done(s, damage.Declare, &command.DeclareDamaged{Rse: "THERE", Scope: "s", Name: "a", Reason: "9 bytes"})
	require.Equal(t, command.StateAvailable, s.replica("a", "THERE").State, "no other copy can be read")
	readable(true)
	s.now += 6 * 24 * hour
	s.report("HERE", "a", 5)
	require.Empty(t, s.found(search))
}

func TestReportsAboutAnEarlierCopy(t *testing.T) {
	s, search := newStore(t, "a"), &damage.Search{}
	s.set("enable_suspicious_file_recovery", "true")
	s.report("HERE", "a", 4)
	done(s, catalogue.DeleteReplicas, &command.DeleteReplicas{Rse: "HERE", Files: []*command.ReplicaName{{Scope: "s", Name: "a"}}})
	s.register("HERE", "a")
	s.report("HERE", "a", 1)
	require.Empty(t, s.found(search))
	s.report("HERE", "a", 4)
	require.Equal(t, []string{"a"}, s.found(search))
}

// A search looks at a part of the declarations, and the next one goes on behind it.
func TestSearchInParts(t *testing.T) {
	testrun.Slow(t)
	var names []string
	for i := range 5001 {
		names = append(names, fmt.Sprintf("f%04d", i))
	}
	s, search := newStore(t, names...), &damage.Search{}
	s.set("enable_suspicious_file_recovery", "true")
	s.set("suspicious_file_nattempts", "3")
	for range 2 {
		c := &command.DeclareSuspicious{}
		for _, name := range names {
			c.Replicas = append(c.Replicas, &command.ReplicaAt{Scope: "s", Name: name, Rse: "HERE"})
		}
		done(s, catalogue.DeclareSuspicious, c)
	}
	s.report("HERE", "f5000", 1)
	require.Empty(t, s.found(search))
	require.Equal(t, []string{"f5000"}, s.found(search))
}

package damage_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/damage"
	"github.com/dapple-catalogue/dapple/command"
)

// A damaged replica becomes bad, unless the file can be read nowhere else.
func TestDeclare(t *testing.T) {
	s := newStore(t, "a", "b")
	declared, err := s.declare("a")
	require.NoError(t, err)
	require.Equal(t, "B", declared)
	require.Equal(t, command.StateBad, s.replica("a", "HERE").State)
	require.Equal(t, []string{"B 9 bytes"}, s.reports("a"))

	off := false
	done(s, rse.Update, &command.UpdateRSE{Name: "THERE", Settings: &command.RSESettings{AvailabilityRead: &off}})
	declared, err = s.declare("b")
	require.NoError(t, err)
	require.Equal(t, "S", declared)
	require.Equal(t, command.StateAvailable, s.replica("b", "HERE").State)
	require.Equal(t, []string{"S " + did.OnlyCopy + "9 bytes"}, s.reports("b"))

	on := true
	done(s, rse.Update, &command.UpdateRSE{Name: "THERE", Settings: &command.RSESettings{AvailabilityRead: &on}})
	done(s, damage.Declare, &command.DeclareDamaged{Rse: "THERE", Scope: "s", Name: "b", Reason: "8 bytes"})
	require.Equal(t, command.StateAvailable, s.replica("b", "THERE").State, "the other copy is damaged")
}

func TestTwoReportsInOneEntryLeaveOneCopy(t *testing.T) {
	s := newStore(t)
	s.inOneEntry(func() {
		for _, element := range []string{"HERE", "THERE"} {
			done(s, catalogue.AddReplicas, &command.AddReplicas{Rse: element, Files: []*command.NewFile{{Scope: "s", Name: "a", Bytes: 10}}})
		}
		for _, element := range []string{"HERE", "THERE"} {
			done(s, damage.Declare, &command.DeclareDamaged{Rse: element, Scope: "s", Name: "a", Reason: "9 bytes"})
		}
	})
	require.Equal(t, command.StateBad, s.replica("a", "HERE").State)
	require.Equal(t, command.StateAvailable, s.replica("a", "THERE").State)
}

// A replica is not declared if it has changed since it was read, or if the account lacks permission.
func TestRefusals(t *testing.T) {
	s := newStore(t, "a")
	c := &command.DeclareDamaged{Rse: "HERE", Scope: "s", Name: "a", Reason: "x", Version: s.replica("a", "HERE").Revision + 1}
	_, err := try(s, damage.Declare, c)
	require.Equal(t, command.CodeVersionMismatch, command.CodeOf(err))
	s.issuer = "joe"
	_, err = s.declare("a")
	require.Equal(t, command.CodeAccessDenied, command.CodeOf(err))
	s.issuer = "root"
	_, err = s.declare("none")
	require.Equal(t, command.CodeReplicaNotFound, command.CodeOf(err))
	c.Version--
	done(s, damage.Declare, c)
	_, err = s.declare("a")
	require.Equal(t, command.CodeVersionMismatch, command.CodeOf(err), "it is bad already")
}

// A storage that seems to have only damaged files loses some of them an hour.
func TestDeclaredPerHour(t *testing.T) {
	var names []string
	for i := range 101 {
		names = append(names, fmt.Sprint("f", i))
	}
	s := newStore(t, names...)
	for _, name := range names[:100] {
		_, err := s.declare(name)
		require.NoError(t, err)
	}
	_, err := s.declare("f100")
	require.Equal(t, command.CodeRSEBlocked, command.CodeOf(err))
	require.ErrorContains(t, err, "100 damaged replicas at HERE")
	s.now += hour
	s.set("damaged_per_hour", "1")
	_, err = s.declare("f100")
	require.NoError(t, err)
	done(s, catalogue.UpdateReplicaStates, &command.UpdateReplicaStates{Rse: "HERE", Files: []*command.ReplicaChange{{Scope: "s", Name: "f1", State: 'A'}}})
	_, err = s.declare("f1")
	require.Equal(t, command.CodeRSEBlocked, command.CodeOf(err))
}

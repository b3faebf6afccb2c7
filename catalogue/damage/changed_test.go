package damage_test

import (
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/damage"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// modified reports the modification time of s:a at HERE by a clock that is ahead, and returns whether the
// replica counts as changed.
func (s *store) modified(at, ahead int64) bool {
	s.t.Helper()
	c := &command.DeclareDamaged{Rse: "HERE", Scope: "s", Name: "a", Reason: "11 bytes", Modified: at + ahead, Clock: s.now + second + ahead}
	var declared command.DeclaredDamaged
	require.NoError(s.t, proto.Unmarshal(done(s, damage.Declare, c), &declared))
	require.Equal(s.t, declared.State != 0, s.replica("a", "HERE").Changed)
	return declared.State != 0
}

func (s *store) moveTo(states ...command.ReplicaState) {
	s.t.Helper()
	for _, state := range states {
		done(s, catalogue.UpdateReplicaStates, &command.UpdateReplicaStates{Rse: "HERE", Files: []*command.ReplicaChange{{Scope: "s", Name: "a", State: uint32(state)}}})
	}
}

func TestChangedReplicaIsLeftAlone(t *testing.T) {
	s := newStore(t, "a")
	require.True(t, s.modified(s.now, 0))
	require.True(t, s.modified(s.now, 0))
	require.Equal(t, []string{"S changed after its registration: 11 bytes"}, s.reports("a"))

	_, err := s.declare("a")
	require.NoError(t, err)
	s.set("enable_suspicious_file_recovery", "true")
	s.report("HERE", "a", 5)
	require.Empty(t, s.found(&damage.Search{}))
	require.Equal(t, command.StateAvailable, s.replica("a", "HERE").State)

	s.now += 6 * 24 * hour
	done(s, damage.Declare, &command.DeclareDamaged{Rse: "THERE", Scope: "s", Name: "a", Reason: "9 bytes"})
	require.Equal(t, command.StateAvailable, s.replica("a", "THERE").State, "a changed file is no good copy")

	s.moveTo(command.StateBad)
	require.False(t, s.replica("a", "HERE").Changed, "an account has given the content up")
}

func TestChangesAreFoundWithWrongClocks(t *testing.T) {
	for _, ahead := range []int64{0, second, 50 * 60 * second, -11 * second, -100 * hour} {
		s := newStore(t, "a")
		written := s.replica("a", "HERE").Created
		require.False(t, s.modified(written, ahead), ahead)
		require.True(t, s.modified(written+1, ahead), ahead)
	}
	s := newStore(t, "a")
	require.True(t, s.modified(s.now-hour, 2*hour), "the clock may have jumped since")
}

func TestChangesCountFromTheArrivalOfTheFile(t *testing.T) {
	s := newStore(t, "a")
	edited := s.now
	s.moveTo(command.StateTemporarilyUnavailable, command.StateAvailable, command.StateAvailable)
	require.True(t, s.modified(edited, 0), "later updates of the replica do not hide the change")

	s.moveTo(command.StateCopying)
	copied := s.now
	s.moveTo(command.StateAvailable, command.StateAvailable)
	require.False(t, s.modified(copied, 0))
	require.True(t, s.modified(s.now, 0))

	s = newStore(t, "a")
	kv.PutFeatureLevel(s.tx, kv.Level9)
	s.moveTo(command.StateTemporarilyUnavailable)
	require.Zero(t, s.replica("a", "HERE").Written)
}

func TestReportsDoNotGetAChangedFileReplaced(t *testing.T) {
	s := newStore(t, "a")
	s.set("enable_suspicious_file_recovery", "true")
	s.report("HERE", "a", 5)
	require.Equal(t, []string{"a"}, s.found(&damage.Search{}))
	s.moveTo(command.StateCopying)
	require.True(t, s.modified(s.now, 0))
	require.Equal(t, command.StateAvailable, s.replica("a", "HERE").State)

	s = newStore(t, "a")
	_, err := s.declare("a")
	require.NoError(t, err)
	require.False(t, s.modified(s.now, 0), "a declaration by an account stands")
}

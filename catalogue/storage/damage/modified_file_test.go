package damage_test

import (
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/storage/damage"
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

// imported registers a file at HERE with a creation date, and with a checksum.
func (s *store) imported(name string, created time.Time) {
	s.t.Helper()
	meta := map[string]string{"created_at": strconv.Quote(created.UTC().Format("2006-01-02T15:04:05.000000"))}
	done(s, catalogue.AddReplicas, &command.AddReplicas{Rse: "HERE", Files: []*command.NewFile{{Scope: "s", Name: name, Bytes: 10, Adler32: "00000001", Meta: meta}}})
}

func TestEditsOfImportedFilesCountFromTheImport(t *testing.T) {
	for _, level := range []uint64{kv.Level9, kv.Level10, kv.Level11} {
		for _, created := range []time.Time{time.UnixMicro(hour + 7), time.UnixMicro(1_001 * hour)} { // before and after the RSE was added
			s := newStore(t)
			kv.PutFeatureLevel(s.tx, level)
			s.now += 10 * hour
			written := s.now
			s.imported("a", created)
			s.issuer = ""
			done(s, catalogue.RaiseFeatures, &command.RaiseFeatures{Level: kv.Level11})
			s.issuer = "root"
			require.False(t, s.modified(written, 0), "level %d, created at %s", level, created)
			require.True(t, s.modified(s.now, 0), "level %d, created at %s", level, created)
		}
	}
}

// Release 0.3.0 marked untouched files as changed. Only the marks that cannot be right go away.
func TestMistakenMarksAreCleared(t *testing.T) {
	for modified, stays := range map[int64]bool{2 * hour: false, 1_005 * hour: true} {
		s := newStore(t)
		kv.PutFeatureLevel(s.tx, kv.Level10)
		s.imported("a", time.UnixMicro(hour))
		s.now += 10 * hour
		require.True(t, s.modified(modified, 0))
		version := s.replica("a", "HERE").Revision
		s.issuer = ""
		done(s, catalogue.RaiseFeatures, &command.RaiseFeatures{Level: kv.Level11})
		s.issuer = "root"
		require.Equal(t, stays, s.modified(modified, 0))
		require.Equal(t, version, s.replica("a", "HERE").Revision)
	}
}

func TestNobodyEditsHashedPaths(t *testing.T) {
	s := newStore(t, "a")
	for _, level := range []uint64{kv.Level10, kv.Level11} {
		kv.PutFeatureLevel(s.tx, level)
		done(s, damage.Declare, &command.DeclareDamaged{Rse: "THERE", Scope: "s", Name: "a", Reason: "11 bytes", Modified: s.now + 1, Clock: s.now + 1})
		require.Equal(t, level == kv.Level10, s.replica("a", "THERE").Changed)
	}
}

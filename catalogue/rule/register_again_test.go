package rule_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

func TestBadReplicaDoesNotStopTheOtherFiles(t *testing.T) {
	for _, level := range []uint64{kv.Level8, kv.Level9, kv.Level10} {
		s := newStoreAt(t, level)
		s.files("ONE", "a")
		s.bad("a", "ONE")
		both := registration("ONE")
		both.Files = append(both.Files, &command.NewFile{Scope: "s", Name: "new", Bytes: 1})
		for range 2 { // a retry gets the same answer
			err := try(s, catalogue.AddReplicas, both)
			require.Equal(t, level == kv.Level9, err != nil, "level %d: %v", level, err)
			require.Equal(t, level != kv.Level9, s.exists("new"))
			require.Equal(t, command.StateBad, s.replica("a", "ONE").State)
		}
	}
}

func otherContent(f *command.NewFile) { f.Bytes = 11 }

func TestNameOfALostFileTakesOtherContent(t *testing.T) {
	for _, level := range []uint64{kv.Level9, kv.Level10} {
		s := newStoreAt(t, level)
		s.files("ONE", "a", "b")
		s.dataset("d", "a", "b")
		s.meta("a", map[string]string{"own": "7"})
		old := s.must("a", at("ONE"))
		s.bad("a", "ONE")
		s.carryOut(day)
		err := try(s, catalogue.AddReplicas, registration("TWO", otherContent))
		require.Equal(t, command.CodeFileMismatch, command.CodeOf(err), "the bad replica may still turn out good")

		s.reap("ONE", "a")
		err = try(s, catalogue.AddReplicas, registration("TWO", otherContent))
		if level == kv.Level9 {
			require.Equal(t, command.CodeFileMismatch, command.CodeOf(err))
			continue
		}
		require.NoError(t, err)
		d := s.file("a")
		require.Equal(t, []any{uint64(11), false, false}, []any{d.Bytes, d.Lost, d.HasMetadata})
		require.Equal(t, uint64(1), s.file("d").Length)
		s.carryOut(day)
		s.gone(old)
	}
}

func TestStrangerCannotTakeTheNameOfALostFile(t *testing.T) {
	s := lostStore(t)
	done(s, account.Add, &command.AddAccount{Name: "joe", Type: "USER"})
	s.permit("add_replicas", "anyone")
	s.permit("add_dids", "anyone")
	err := tryAs(s, "joe", catalogue.AddReplicas, registration("TWO", otherContent))
	require.Equal(t, command.CodeFileMismatch, command.CodeOf(err))
}

package rule_test

import (
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/limit"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/command"
)

// uploadTime is the maximum time that an upload may take.
const uploadTime = 24 * time.Hour

// newUploaderStore has the account alice with the scope s and room for some bytes at each RSE.
func newUploaderStore(t *testing.T, bytes int64) *store {
	t.Helper()
	s := newStore(t)
	done(s, account.Add, &command.AddAccount{Name: "alice", Type: "USER"})
	done(s, account.SetScopeOwner, &command.SetScopeOwner{Name: "s", Account: "alice"})
	for _, element := range []string{"ONE", "TWO", "THREE"} {
		done(s, limit.Set, &command.SetAccountLimit{Account: "alice", Rse: element, Bytes: bytes})
	}
	return s
}

// upload does what Rucio's client does to upload the file a: a known file gets no rule.
func (s *store) upload(element string) {
	s.t.Helper()
	_, err := did.Get(s.tx, "s", "a")
	require.NoError(s.t, tryAs(s, "alice", catalogue.AddReplicas, registration(element, uploading)))
	if command.CodeOf(err) == command.CodeDIDNotFound {
		require.NoError(s.t, tryAs(s, "alice", rule.Add, &command.AddRules{Dids: []*command.DIDName{{Scope: "s", Name: "a"}}, Ids: s.id(), Options: at(element)}))
	}
}

func (s *store) complete(element string, change ...func(*command.ReplicaChange)) error {
	s.t.Helper()
	arrived := &command.ReplicaChange{Scope: "s", Name: "a", State: uint32(command.StateAvailable)}
	for _, c := range change {
		c(arrived)
	}
	return tryAs(s, "alice", catalogue.UpdateReplicaStates, &command.UpdateReplicaStates{Rse: element, Files: []*command.ReplicaChange{arrived}})
}

func (s *store) rulesOf(name string) (all []*rule.Rule) {
	s.t.Helper()
	ref, _, err := did.Find(s.tx, "s", name)
	require.NoError(s.t, err)
	for r, err := range rule.OfDID(s.tx, ref) {
		require.NoError(s.t, err)
		all = append(all, r)
	}
	return all
}

// Rules do not wait forever for a client that has given up.
func TestUploadThatNeverArrives(t *testing.T) {
	s := newUploaderStore(t, -1)
	s.upload("ONE")
	s.carryOut(uploadTime - time.Minute)
	require.Equal(t, command.StateCopying, s.replica("a", "ONE").State)
	require.Equal(t, command.RuleReplicating, s.rulesOf("a")[0].State)
	s.now += time.Minute.Microseconds()
	done(s, rule.EndTemporary, &command.ExpireUnavailable{Limit: 10})
	require.Equal(t, command.StateUnavailable, s.replica("a", "ONE").State)
	require.Equal(t, command.RuleStuck, s.rulesOf("a")[0].State)
	require.Contains(t, s.rulesOf("a")[0].Error, "upload it again")

	// Its client may repeat it, and finds the replica there.
	require.NoError(t, s.complete("ONE"))
	require.Equal(t, command.RuleOK, s.rulesOf("a")[0].State)
	s.carryOut(3 * uploadTime)
	require.Equal(t, command.StateAvailable, s.replica("a", "ONE").State)
}

// The rule of an upload that has failed takes the file from another RSE.
func TestFailedUploadIsCopied(t *testing.T) {
	s := newUploaderStore(t, -1)
	s.upload("ONE")
	s.files("TWO", "a")
	s.carryOut(uploadTime)
	s.carryOut(time.Hour)
	require.NotNil(t, s.request("a", "ONE"))
	s.carryOut(3 * uploadTime)
	require.Equal(t, command.StateCopying, s.replica("a", "ONE").State, "a mover has the request")
}

func TestFailedUploadWithoutARuleGoes(t *testing.T) {
	s := newUploaderStore(t, -1)
	s.files("TWO", "a")
	s.upload("ONE")
	s.carryOut(uploadTime)
	require.Equal(t, command.StateUnavailable, s.replica("a", "ONE").State)
	require.True(t, s.replica("a", "ONE").MustGo())
	require.Equal(t, command.CodeAccessDenied, command.CodeOf(s.complete("ONE")))
	err := tryAs(s, "alice", catalogue.AddReplicas, registration("ONE", uploading))
	require.ErrorContains(t, err, "about to be deleted")

	// Another upload of the same file has its own time.
	done(s, catalogue.DeleteReplicas, &command.DeleteReplicas{Rse: "ONE", Files: []*command.ReplicaName{{Scope: "s", Name: "a"}}})
	s.upload("ONE")
	s.carryOut(uploadTime / 2)
	done(s, catalogue.DeleteReplicas, &command.DeleteReplicas{Rse: "ONE", Files: []*command.ReplicaName{{Scope: "s", Name: "a"}}})
	s.upload("ONE")
	s.carryOut(uploadTime / 2)
	require.Equal(t, command.StateCopying, s.replica("a", "ONE").State)
}

// Some programs register copies before they make them, which may take days.
func TestLateCopyOfAProgramStays(t *testing.T) {
	for _, delay := range []time.Duration{0, time.Hour, 14 * 24 * time.Hour} {
		s := newStore(t)
		done(s, rse.SetAttribute, &command.SetRSEAttribute{Rse: "ONE", Key: "tombstone_delay", Value: strconv.Itoa(int(delay.Seconds()))})
		done(s, catalogue.AddReplicas, registration("ONE", uploading))
		tombstone := s.replica("a", "ONE").Tombstone
		require.Equal(t, delay > 0, tombstone > 0)
		s.carryOut(3 * uploadTime)
		require.Equal(t, command.StateUnavailable, s.replica("a", "ONE").State)
		require.Equal(t, tombstone, s.replica("a", "ONE").Tombstone, "that of the RSE holds")
		s.setState("ONE", "a", command.StateAvailable)
		require.Equal(t, tombstone, s.replica("a", "ONE").Tombstone)
	}
}

// Rucio's client makes no rule for the copy of a known file that it uploads to a second RSE. Its user believes that it is kept.
func TestUploadOfAKnownFileIsKept(t *testing.T) {
	for name, c := range map[string]struct {
		room  int64
		after func(s *store)
		kept  bool
	}{
		"no rule follows":        {-1, func(*store) {}, true},
		"it is away for a while": {-1, func(s *store) { s.setState("TWO", "a", command.StateTemporarilyUnavailable) }, true},
		"no room is left":        {11, func(s *store) { done(s, limit.Set, &command.SetAccountLimit{Account: "alice", Rse: "TWO", Bytes: 9}) }, false},
		"its rule has ended": {-1, func(s *store) {
			r := s.must("a", at("TWO"))
			done(s, rule.Delete, &command.DeleteRule{Id: r.ID[:]})
			s.carryOut(2 * time.Hour)
		}, false},
		"its rule goes on": {-1, func(s *store) { s.must("a", at("TWO")) }, false},
	} {
		t.Run(name, func(t *testing.T) {
			s := newUploaderStore(t, c.room)
			s.upload("ONE")
			require.NoError(t, s.complete("ONE"))
			s.upload("TWO")
			require.NoError(t, s.complete("TWO"))
			c.after(s)
			before := len(s.rulesOf("a"))
			s.carryOut(uploadTime)
			rules := s.rulesOf("a")
			require.Equal(t, c.kept, len(rules) > before)
			if c.kept {
				require.Equal(t, "TWO", rules[before].Expression)
				holder, err := kv.AccountName(s.tx, rules[before].Account)
				require.NoError(t, err)
				require.Equal(t, "alice", holder)
				require.Zero(t, s.replica("a", "TWO").Tombstone)
			}
		})
	}
}

// An upload proves what it brings if the last good copy has been declared bad since it began.
func TestUploadOfAFileThatWasDeclaredBad(t *testing.T) {
	sum := func(adler32 string) func(*command.ReplicaChange) {
		return func(c *command.ReplicaChange) { c.Adler32 = adler32 }
	}
	s := newUploaderStore(t, -1)
	done(s, catalogue.AddReplicas, registration("ONE", summed("0cc737eb", "")))
	s.upload("TWO")
	s.bad("a", "ONE")
	require.Equal(t, command.CodeFileMismatch, command.CodeOf(s.complete("TWO")))
	require.ErrorContains(t, s.complete("TWO"), "give its adler32")
	require.Equal(t, command.CodeFileMismatch, command.CodeOf(s.complete("TWO", sum("ffffffff"))))
	require.Equal(t, "LOST", s.file("a").Availability())
	require.NoError(t, s.complete("TWO", sum("0CC737EB")))
	require.Equal(t, "AVAILABLE", s.file("a").Availability())
}

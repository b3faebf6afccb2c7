package rule_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/damage"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/command"
)

// Level 9 keeps each fault, so that old logs replay to the same state.
func TestClaimIsNoGoodCopy(t *testing.T) {
	for level, want := range map[uint64][]string{kv.Level9: {"ONE"}, kv.Level10: nil} {
		s := newCustody(t, level)
		old := s.ruleOf("ann", "ONE", true)
		s.ruleOf("ann", "TWO", false)
		s.says("joe", scratch, fileF('A'))
		s.expireRule(old)
		require.Equal(t, want, s.reaped())
	}
}

func TestClaimKeepsNoReplicaFromBeingPurged(t *testing.T) {
	s := newCustody(t, kv.Level10)
	s.says("joe", scratch, fileF('A'))
	s.expireRule(s.ruleOf("ann", "ONE", true))
	require.Equal(t, []string{"ONE"}, s.reaped())
}

func TestClaimFindsNoLostFileUntilItIsRead(t *testing.T) {
	for level, want := range map[uint64]string{kv.Level9: "AVAILABLE", kv.Level10: "LOST"} {
		s := newCustody(t, level)
		s.declareF("ONE")
		s.says("joe", scratch, fileF('A'))
		require.Equal(t, want, s.file("f").Availability())
	}
	s := newCustody(t, kv.Level10)
	s.ruleOf("ann", "ONE", false)
	s.declareF("ONE")
	s.says("joe", scratch, fileF('A'))
	s.ruleOf("ann", scratch, false)
	require.Nil(t, s.request("f", "ONE"))
	s.carryOut(25 * time.Hour)
	require.True(t, s.file("f").Lost)
	require.Equal(t, []string{"ONE"}, s.reaped(), "the claim may be the last copy")
	require.Empty(t, s.reads(scratch, md5))
	require.Equal(t, "AVAILABLE", s.file("f").Availability())
}

func TestClaimInAnyStateNeitherSatisfiesNorDelaysARule(t *testing.T) {
	for _, state := range []byte("ATCBUD") {
		s := newCustody(t, kv.Level10)
		s.says("joe", scratch, fileF(state))
		r := s.ruleOf("ann", scratch, false)
		require.Equal(t, command.RuleReplicating, r.State, "%c", state)
		require.Equal(t, "ONE", s.sourceOf(scratch))
		s.copies(&command.JobReport{Source: "ONE"})
		require.Equal(t, command.RuleOK, s.reload(r).State)
		require.True(t, s.replica("f", scratch).IsProven())
	}
}

func TestClaimByAttachment(t *testing.T) {
	s := newCustody(t, kv.Level10)
	require.NoError(t, tryAs(s, "joe", catalogue.AddDIDs, &command.AddDIDs{Dids: []*command.NewCollection{
		{Scope: "j", Name: "set", Type: uint32(command.TypeDataset)},
	}}))
	require.NoError(t, tryAs(s, "joe", catalogue.AttachDIDs, &command.AttachDIDs{Attachments: []*command.Attachment{
		{Scope: "j", Name: "set", Rse: scratch, Children: []*command.Child{{File: fileF(0)}}},
	}}))
	require.NotZero(t, s.replica("f", scratch).Claimant)
}

func TestClaimSteersOnlyTheRulesOfItsAccount(t *testing.T) {
	s := newCustody(t, kv.Level10)
	s.says("joe", scratch, fileF('A'))
	for range 8 { // the choice depends on the id of the rule
		r := s.ruleOf("ann", "ONE|"+scratch, false)
		require.True(t, s.replica("f", "ONE").LockedBy(r.Number))
		s.expireRule(r)
		r = s.ruleOf("joe", "TWO|"+scratch, false)
		require.Equal(t, command.RuleOK, r.State)
		s.expireRule(r)
	}
}

func TestStrangerCompletesNoCopyForOthers(t *testing.T) {
	s := newCustody(t, kv.Level10)
	s.says("joe", scratch, fileF('C'))
	r := s.ruleOf("ann", scratch, false)
	asked := s.request("f", scratch)
	s.completes("joe", scratch)
	require.Equal(t, command.RuleReplicating, s.reload(r).State)
	require.Equal(t, asked, s.request("f", scratch))

	s = newCustody(t, kv.Level10)
	s.permit("update_replicas_states", "anyone")
	r = s.ruleOf("ann", "TWO", false)
	s.completes("joe", "TWO")
	require.Equal(t, command.RuleReplicating, s.reload(r).State)
	s.completes("ann", "TWO")
	require.Equal(t, command.RuleOK, s.reload(r).State)
}

func TestWhoVouchesByRegisteringAgain(t *testing.T) {
	for issuer, vouches := range map[string]bool{"ann": true, "root": true, "eve": false, "joe": false} {
		s := newCustody(t, kv.Level10)
		s.says("joe", scratch, fileF('A'))
		r := s.ruleOf("ann", scratch, false)
		again := fileF('A')
		again.Md5 = md5
		s.says(issuer, scratch, again)
		require.Equal(t, vouches, s.reload(r).State == command.RuleOK, issuer)
		require.Equal(t, vouches, s.file("f").MD5 == md5, issuer)
	}
	s := newCustody(t, kv.Level10)
	s.permit("vouch_for_replicas", "listed:producers")
	done(s, rse.SetAttribute, &command.SetRSEAttribute{Rse: scratch, Key: "producers", Value: "eve"})
	s.says("eve", scratch, fileF('A'))
	require.Zero(t, s.replica("f", scratch).Claimant)

	s = newCustody(t, kv.Level10)
	done(s, rse.SetAttribute, &command.SetRSEAttribute{Rse: scratch, Key: "mover_accounts", Value: "eve"})
	s.says("eve", scratch, fileF('A'))
	require.Zero(t, s.replica("f", scratch).Claimant)
}

func TestOwnersUploadReplacesAClaim(t *testing.T) {
	for _, state := range []byte("ATCBUD") {
		s := newCustody(t, kv.Level10)
		claim, upload := fileF(state), fileF('C')
		claim.Pfn, upload.Pfn = chosenAt+"/joe", chosenAt+"/ann"
		s.says("joe", chosen, claim)
		joes := s.ruleOf("joe", chosen, true)
		s.says("ann", chosen, upload)
		require.Equal(t, command.StateCopying, s.replica("f", chosen).State, "%c", state)
		s.completes("ann", chosen)
		s.expireRule(joes)
		r := s.replica("f", chosen)
		require.True(t, r.IsSource() && r.Path == "/ann" && r.Tombstone == 0, "%c: %+v", state, r)
	}
}

func TestRuleLeavesAClaimedPathThatFails(t *testing.T) {
	s := newCustody(t, kv.Level10)
	claim := fileF('A')
	claim.Pfn = chosenAt + "/unwritable"
	s.says("joe", chosen, claim)
	r := s.ruleOf("ann", chosen, false)
	require.Equal(t, "/unwritable", s.replica("f", chosen).Path)
	s.setState(chosen, "f", command.StateUnavailable)
	done(s, rule.Update, &command.UpdateRule{Id: r.ID[:], Boost: true})
	require.Regexp(t, "^/s/../../f$", s.replica("f", chosen).Path)
	require.NotNil(t, s.request("f", chosen))
}

func TestClaimBecomesASourceWhenItIsRead(t *testing.T) {
	s := newCustody(t, kv.Level10)
	s.says("joe", scratch, fileF('A'))
	r := s.must("f", &command.RuleOptions{Account: "ann", RseExpression: "TWO", SourceExpression: scratch})
	require.Equal(t, command.RuleStuck, r.State)
	require.Empty(t, s.reads("ONE", md5))
	require.Equal(t, "the catalogue has another checksum", s.reads(scratch, otherMD5))
	require.Empty(t, s.reads(scratch, md5))
	require.True(t, s.replica("f", scratch).IsProven())
	require.Equal(t, scratch, s.sourceOf("TWO"))
}

// joe's file has the size and the adler32 of ann's, and other bytes.
func TestForgeryCostsNoSoundReplica(t *testing.T) {
	s := newCustody(t, kv.Level10)
	s.says("joe", scratch, fileF('A'))
	require.Empty(t, s.reads(scratch, otherMD5))
	require.True(t, s.replica("f", scratch).Adopted)
	require.Empty(t, s.file("f").MD5)

	old := s.ruleOf("ann", "ONE", true)
	s.ruleOf("ann", "TWO", false)
	require.Equal(t, "ONE", s.sourceOf("TWO"), "by name, the other would come first")
	s.expireRule(old)
	require.Empty(t, s.reaped())
	s.copies(&command.JobReport{Source: scratch, Adler32: adler, Md5: otherMD5})
	require.True(t, s.replica("f", "TWO").Adopted)
	require.Empty(t, s.file("f").MD5)
	require.Empty(t, s.reaped())
}

func TestChecksumsAreFilledByMovers(t *testing.T) {
	bare := func() *store {
		s := newCustody(t, kv.Level10)
		done(s, catalogue.DeleteReplicas, &command.DeleteReplicas{Rse: "ONE", Files: []*command.ReplicaName{{Scope: "s", Name: "f"}}})
		s.files("ONE", "f")
		return s
	}
	s := bare()
	s.says("joe", scratch, fileF('A'))
	require.Contains(t, s.reads(scratch, otherMD5), "no checksum")
	require.Empty(t, s.file("f").Adler32)
	require.Empty(t, s.reads("ONE", md5))
	require.Equal(t, adler+md5, s.file("f").Adler32+s.file("f").MD5)

	s = bare()
	s.ruleOf("ann", "TWO", false)
	s.copies(&command.JobReport{Source: "ONE", Adler32: adler, Md5: md5})
	require.Equal(t, adler+md5, s.file("f").Adler32+s.file("f").MD5)
	require.True(t, s.replica("f", "ONE").IsProven(), "the mover has read the source")

	r := s.ruleOf("ann", scratch, false)
	s.copies(&command.JobReport{Source: "ONE", Md5: otherMD5})
	require.Equal(t, command.RuleReplicating, s.reload(r).State)
	require.Contains(t, s.request("f", scratch).Error, "another checksum")
}

func TestDoubtEndsVerification(t *testing.T) {
	for name, doubt := range map[string]func(*store){
		"suspicious": func(s *store) {
			require.NoError(t, tryAs(s, "joe", catalogue.DeclareSuspicious, &command.DeclareSuspicious{
				Reason: "odd", Replicas: []*command.ReplicaAt{{Scope: "s", Name: "f", Rse: "ONE"}},
			}))
		},
		"bad":   func(s *store) { s.declareF("ONE") },
		"state": func(s *store) { s.setState("ONE", "f", command.StateTemporarilyUnavailable) },
	} {
		s := newCustody(t, kv.Level10)
		version := s.replica("f", "ONE").Revision
		require.Empty(t, s.reads("ONE", md5))
		require.Equal(t, s.now, s.replica("f", "ONE").Verified)
		require.Equal(t, version, s.replica("f", "ONE").Revision)
		doubt(s)
		require.Zero(t, s.replica("f", "ONE").Verified, name)
	}
}

func TestSuspiciousReportsCountByAccount(t *testing.T) {
	for level, once := range map[uint64]bool{kv.Level9: false, kv.Level10: true} {
		s := newCustody(t, level)
		s.says("root", "TWO", fileF('A'))
		done(s, rse.SetAttribute, &command.SetRSEAttribute{Rse: "ONE", Key: "enable_suspicious_file_recovery", Value: "true"})
		done(s, rse.SetAttribute, &command.SetRSEAttribute{Rse: "ONE", Key: "suspicious_file_nattempts", Value: "2"})
		declares := func(issuer string) bool {
			require.NoError(t, tryAs(s, issuer, catalogue.DeclareSuspicious, &command.DeclareSuspicious{
				Reason: "odd", Replicas: []*command.ReplicaAt{{Scope: "s", Name: "f", Rse: "ONE"}},
			}))
			c, err := new(damage.Search).Next(s.tx, s.now)
			require.NoError(t, err)
			return c != nil
		}
		require.False(t, declares("joe"))
		require.Equal(t, !once, declares("joe"))
		require.True(t, declares("eve"))
	}
}

package rule_test

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

// trust gives an account the permission vouch_for_replicas, as the upgrade guide says.
func (s *store) trust(name string) {
	s.t.Helper()
	done(s, account.SetAttribute, &command.SetAccountAttribute{Account: name, Key: "production", Value: "true"})
	s.permit("vouch_for_replicas", "admin or attribute:production")
}

func TestWhoAddsAChecksumByRegistering(t *testing.T) {
	for _, c := range []struct {
		level        uint64
		issuer, want string
	}{
		{kv.Level10, "joe", md5},
		{kv.Level10, "eve", md5},
		{kv.Level11, "joe", ""},
		{kv.Level11, "eve", ""},
		{kv.Level11, "ann", md5},
		{kv.Level11, "root", md5},
	} {
		s, f := newCustody(t, c.level), fileF('A')
		s.trust("joe")
		done(s, rse.SetAttribute, &command.SetRSEAttribute{Rse: scratch, Key: account.AttributeMoverAccounts, Value: "eve"})
		f.Md5 = md5
		s.says(c.issuer, scratch, f)
		require.Equal(t, c.want, s.file("f").MD5, "%+v", c)
		require.Zero(t, s.replica("f", scratch).Claimant, "%+v", c)
	}
}

// An account that is trusted at scratch may have stored other content with the same Adler-32 there.
func TestOnlyTheOldestReplicaGivesAChecksum(t *testing.T) {
	for level, want := range map[uint64]string{kv.Level10: otherMD5, kv.Level11: ""} {
		forged := func() *store {
			s := newCustody(t, level)
			s.trust("joe")
			s.now++
			s.says("joe", scratch, fileF('A'))
			return s
		}
		s := forged()
		require.Empty(t, s.reads(scratch, otherMD5))
		require.Equal(t, want, s.file("f").MD5, "a scrub")

		s = forged()
		s.ruleOf("ann", "TWO", false)
		s.copies(&command.JobReport{Source: scratch, Adler32: adler, Md5: otherMD5})
		require.Equal(t, want, s.file("f").MD5, "a copy")
		if level == kv.Level11 {
			require.Empty(t, s.reads("ONE", md5))
			require.Equal(t, md5, s.file("f").MD5)
		}
	}
}

func TestAdministratorCorrectsAChecksum(t *testing.T) {
	correct := func(s *store, issuer, name string, set map[string]string) error {
		return tryAs(s, issuer, catalogue.SetMetadata, &command.SetMetadata{Dids: []*command.DIDMetadata{{Scope: "s", Name: name, Set: set}}})
	}
	right := map[string]string{"md5": strconv.Quote(md5), "adler32": `"0000ABCD"`, "colour": `"red"`}
	require.Equal(t, command.CodeAccessDenied, command.CodeOf(correct(newCustody(t, kv.Level10), "root", "f", right)))

	s := newCustody(t, kv.Level11)
	s.says("ann", scratch, fileF('A'))
	require.Empty(t, s.reads("ONE", otherMD5))
	require.Empty(t, s.reads(scratch, otherMD5))
	require.Equal(t, command.CodeAccessDenied, command.CodeOf(correct(s, "ann", "f", right)), "the owner of the scope")
	for _, value := range []string{`"abc"`, `""`, "null", "12345678"} {
		require.ErrorContains(t, correct(s, "root", "f", map[string]string{"adler32": value}), "8 hexadecimal digits")
	}
	done(s, catalogue.AddDIDs, &command.AddDIDs{Dids: []*command.NewCollection{{Scope: "s", Name: "set", Type: uint32(command.TypeDataset)}}})
	require.ErrorContains(t, correct(s, "root", "set", right), "cannot be set")

	require.NoError(t, correct(s, "root", "f", map[string]string{"md5": strconv.Quote(otherMD5)}))
	require.NotZero(t, s.replica("f", "ONE").Verified, "the same checksum changes nothing")
	require.NoError(t, correct(s, "root", "f", right))
	require.Equal(t, "0000abcd"+md5, s.file("f").Adler32+s.file("f").MD5)
	require.Zero(t, s.replica("f", "ONE").Verified)
	require.Zero(t, s.replica("f", scratch).Verified)
}

func TestAdministratorDropsASHA256(t *testing.T) {
	drop := func(s *store, issuer, name string) command.Code {
		return command.CodeOf(tryAs(s, issuer, catalogue.SetMetadata, &command.SetMetadata{
			Dids: []*command.DIDMetadata{{Scope: "s", Name: name, Delete: []string{"checksum.sha256"}}},
		}))
	}
	withSHA256 := func(level uint64) *store {
		s, f := newCustody(t, level), fileF('A')
		f.Sha256 = md5 + md5
		s.says("root", scratch, f)
		s.says("root", scratch, &command.NewFile{Scope: "s", Name: "only", Bytes: 1, Sha256: md5 + md5})
		return s
	}
	require.Equal(t, command.CodeKeyNotFound, drop(withSHA256(kv.Level13), "root", "f"))

	s := withSHA256(kv.Level14)
	require.Equal(t, command.CodeAccessDenied, drop(s, "ann", "f"), "the owner of the scope")
	require.Equal(t, command.CodeUnsupportedOperation, drop(s, "root", "only"))
	require.Equal(t, md5+md5, s.file("f").SHA256)
	drop(s, "root", "f")
	require.Equal(t, adler, s.file("f").Adler32+s.file("f").SHA256)
	require.Equal(t, command.CodeKeyNotFound, drop(s, "root", "f"))
}

package rule_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/share"
	"github.com/dapple-catalogue/dapple/command"
)

func TestRuleOfATrustedAccountGivesUpWhatItLocks(t *testing.T) {
	for level, want := range map[uint64]string{kv.Level10: "kept", kv.Level11: "purged"} {
		s := newCustody(t, level)
		s.trust("joe")
		s.expireRule(s.ruleOf("eve", "ONE", true))
		require.Equal(t, "kept", s.fate("ONE"))
		s.expireRule(s.ruleOf("joe", "ONE", true))
		require.Equal(t, want, s.fate("ONE"))
		refusal := tryAs(s, "joe", catalogue.DeleteReplicas, &command.DeleteReplicas{Rse: "ONE", Files: []*command.ReplicaName{{Scope: "s", Name: "f"}}})
		require.Equal(t, command.CodeAccessDenied, command.CodeOf(refusal))
	}
}

func TestSharesSpareATrustedAccount(t *testing.T) {
	limits := func(s *store, name string) bool {
		limited, err := share.Applies(s.tx, name)
		require.NoError(t, err)
		return limited
	}
	for level, want := range map[uint64]bool{kv.Level10: true, kv.Level11: false} {
		s := newCustody(t, level)
		s.trust("joe")
		require.Equal(t, want, limits(s, "joe"))
		require.True(t, limits(s, "eve"))
		s.permit("vouch_for_replicas", "admin or rse:*SCRATCHDISK")
		require.True(t, limits(s, "joe"), "an RSE that trusts everybody lifts no limit of the cluster")
		s.permit("vouch_for_replicas", "rse:*SCRATCHDISK or listed:producers")
		done(s, rse.SetAttribute, &command.SetRSEAttribute{Rse: "TWO", Key: "producers", Value: "joe"})
		require.Equal(t, want, limits(s, "joe"), "one RSE names the account")
		require.True(t, limits(s, "eve"))
	}
}

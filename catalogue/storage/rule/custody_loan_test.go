package rule_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/command"
)

// fate returns what becomes of the replica of f at an RSE.
func (s *store) fate(element string) string {
	switch s.replica("f", element).Tombstone {
	case 0:
		return "kept"
	case did.Obsolete:
		return "purged"
	default:
		return "cache"
	}
}

// A small letter begins the rule of ann, joe, eve or root, and a capital one ends it. All but those in keeps purge.
func TestRuleGivesBackWhatItFound(t *testing.T) {
	holders := map[rune]string{'a': "ann", 'j': "joe", 'e': "eve", 'r': "root"}
	for _, c := range []struct{ at, steps, keeps, want string }{
		{"ONE", "jJ", "", "kept"},
		{"ONE", "jJ", "j", "kept"},
		{"ONE", "jeJE", "", "kept"},
		{"ONE", "jeEJ", "", "kept"},
		{"ONE", "aA", "", "purged"},
		{"ONE", "aA", "a", "cache"},
		{"ONE", "rR", "", "purged"},
		{"ONE", "jaJA", "", "purged"},
		{"ONE", "jaAJ", "a", "cache"},
		{"ONE", "ajAJ", "a", "cache"},
		{"ONE", "ajJA", "", "purged"},
		{"ONE", "aAjJ", "a", "cache"},
		{"ONE", "arAR", "", "purged"},
		{"TWO", "jJ", "", "purged"},
		{"TWO", "jJ", "j", "cache"},
		{"TWO", "jeJE", "j", "cache"},
		{"TWO", "jaAJ", "a", "cache"},
	} {
		s, rules := newCustody(t, kv.Level10), map[rune]*rule.Rule{}
		for i, step := range c.steps {
			if holder, begins := holders[step]; begins {
				rules[step] = s.ruleOf(holder, c.at, c.keeps != string(step))
			} else {
				s.expireRule(rules[step+'a'-'A'])
			}
			if i == 0 && c.at == "TWO" {
				s.copies(&command.JobReport{})
			}
		}
		require.Equal(t, c.want, s.fate(c.at), "%+v", c)
	}
	s := newCustody(t, kv.Level9)
	s.expireRule(s.ruleOf("joe", "ONE", true))
	require.Equal(t, "purged", s.fate("ONE"))
}

func TestRuleOnAStrangersDatasetGivesBack(t *testing.T) {
	s := newCustody(t, kv.Level10)
	require.NoError(t, tryAs(s, "joe", catalogue.AddDIDs, &command.AddDIDs{Dids: []*command.NewCollection{
		{Scope: "j", Name: "set", Type: uint32(command.TypeDataset), Children: []*command.Child{{File: fileF(0)}}},
	}}))
	done(s, rule.Add, &command.AddRules{
		Dids: []*command.DIDName{{Scope: "j", Name: "set"}}, Ids: s.id(), Options: &command.RuleOptions{RseExpression: "ONE", Copies: 1, PurgeReplicas: true},
	})
	require.NotEmpty(t, s.replica("f", "ONE").Locks)
	require.NoError(t, tryAs(s, "joe", catalogue.DetachDIDs, &command.DetachDIDs{Scope: "j", Name: "set", Children: []*command.DIDName{{Scope: "s", Name: "f"}}}))
	require.Empty(t, s.replica("f", "ONE").Locks)
	require.Equal(t, "kept", s.fate("ONE"))
}

func TestStrangersRuleBreaksNoUpload(t *testing.T) {
	for _, element := range []string{scratch, "TWO"} {
		s := newCustody(t, kv.Level10)
		s.says("ann", element, fileF('C'))
		before := s.replica("f", element).Tombstone
		s.expireRule(s.ruleOf("joe", element, true))
		require.Equal(t, command.StateCopying, s.replica("f", element).State)
		s.completes("ann", element)
		require.Equal(t, before, s.replica("f", element).Tombstone)
	}
	s := newCustody(t, kv.Level10)
	s.says("ann", "TWO", fileF('A'))
	joes := s.ruleOf("joe", "TWO", true)
	s.carryOut(24*time.Hour + time.Minute)
	s.expireRule(joes)
	require.Len(t, s.replica("f", "TWO").Locks, 1, "the upload gets its rule although it is borrowed")
}

func TestRuleGivesAClaimBack(t *testing.T) {
	s := newCustody(t, kv.Level10)
	s.says("joe", scratch, fileF('A'))
	s.expireRule(s.ruleOf("eve", scratch, true))
	require.Equal(t, command.StateAvailable, s.replica("f", scratch).State)
	require.Equal(t, "kept", s.fate(scratch))
	require.Nil(t, s.request("f", scratch))
}

func TestOwnerKeepsAClaimThatAMoverHasReadFirst(t *testing.T) {
	for registers, want := range map[bool][]string{false: {scratch}, true: nil} {
		s := newCustody(t, kv.Level10)
		withMD5 := fileF('A')
		withMD5.Md5 = md5
		s.says("ann", "ONE", withMD5)
		s.says("eve", scratch, fileF('A'))
		r := s.ruleOf("eve", scratch, true)
		require.Empty(t, s.reads(scratch, md5))
		if registers {
			s.says("ann", scratch, fileF('A'))
		}
		s.expireRule(r)
		require.Equal(t, want, s.reaped())
	}
}

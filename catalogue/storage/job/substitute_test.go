package job_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

func TestRulesOnlyBorrowASubstitute(t *testing.T) {
	purging := func(s *store) []byte {
		return s.keep("f", &command.RuleOptions{RseExpression: "THERE", PurgeReplicas: true})
	}
	copied := func(s *store) []byte {
		id := purging(s)
		s.finishCopies()
		return id
	}
	rot := func(s *store) {
		bad := &command.DeclareBad{Reason: "rot", Replicas: []*command.ReplicaAt{{Scope: "s", Name: "f", Rse: "HERE"}}}
		s.as("root", func() { done(s, catalogue.DeclareBad, bad) })
	}
	for name, story := range map[string]func(*store){
		"its rule ends": func(s *store) {
			id := copied(s)
			rot(s)
			s.endNow(id)
		},
		"a later rule ends": func(s *store) {
			id := copied(s)
			rot(s)
			s.endNow(id)
			s.endNow(purging(s))
		},
		"it was an expiring original": func(s *store) {
			s.as("app", func() { s.mustRegister("THERE", &command.NewFile{Scope: "s", Name: "f", Bytes: 10, Md5: oldMD5}) })
			id := purging(s)
			rot(s)
			s.endNow(id)
		},
		"it gets new content": func(s *store) {
			id := copied(s)
			rot(s)
			s.as("root", func() { s.reportDeleted(command.JobDone, s.doomed(&command.LeaseDeletions{})...) })
			s.mustRegister("THERE", &command.NewFile{
				Scope: "s", Name: "f", Bytes: 11, Md5: newMD5, Replace: true, IfVersion: s.replica("f", "THERE").Revision,
			})
			s.endNow(id)
		},
	} {
		for _, level := range []uint64{kv.Level14, kv.Level15} {
			for _, issuer := range []string{"app", "root"} {
				s := newApplicationStore(t)
				kv.PutFeatureLevel(s.tx, level)
				s.as(issuer, func() { story(s) })
				require.Equal(t, level == kv.Level15, s.replica("f", "THERE").Tombstone == 0, "%s: %s at level %d", name, issuer, level)
			}
		}
	}
}

func TestSubstituteOutlivesARuleAtACache(t *testing.T) {
	s := newStore(t, "a")
	id := s.keep("a", &command.RuleOptions{RseExpression: "THERE"})
	s.finishCopies()
	s.declareBad("HERE")
	s.endNow(id)
	s.endNow(s.keep("a", &command.RuleOptions{RseExpression: "THERE", PurgeReplicas: true}))
	require.Zero(t, s.replica("a", "THERE").Tombstone)
}

func TestRestoredReplicaOutlivesRulesUntilItIsGivenUp(t *testing.T) {
	s := newTrashStore(t, "a")
	s.cache("THERE", "a")
	here := func() []byte { return s.keep("a", &command.RuleOptions{RseExpression: "HERE"}) }
	entry, waiting := s.trashFile("a"), here()
	s.restore(entry)
	s.endNow(waiting)
	s.endNow(here())
	require.Zero(t, s.replica("a", "HERE").Tombstone)

	s.obsolete("HERE", "a")
	s.endNow(here())
	require.NotZero(t, s.replica("a", "HERE").Tombstone)
}

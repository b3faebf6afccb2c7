package job_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/limit"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/catalogue/txtest"
	"github.com/dapple-catalogue/dapple/command"
)

// newApplicationStore returns a catalogue in which the application app owns the scope s, and has registered the file f
// at HERE. Like joe, it has a quota of 1,000 bytes at HERE and THERE. It issues the following commands.
func newApplicationStore(t *testing.T) *store {
	s := newStore(t)
	done(s, account.Add, &command.AddAccount{Name: "app", Type: "SERVICE"})
	done(s, account.SetScopeOwner, &command.SetScopeOwner{Name: "s", Account: "app"})
	for _, name := range []string{"HERE", "THERE"} {
		done(s, rse.SetAttribute, &command.SetRSEAttribute{Rse: name, Key: account.AttributeApplicationAccounts, Value: "app"})
		for _, holder := range []string{"app", "joe"} {
			done(s, limit.Set, &command.SetAccountLimit{Account: holder, Rse: name, Bytes: 1000})
		}
	}
	s.issuer = "app"
	done(s, catalogue.AddReplicas, &command.AddReplicas{Rse: "HERE", Files: []*command.NewFile{{Scope: "s", Name: "f", Bytes: 10, Md5: oldMD5}}})
	return s
}

const oldMD5 = "00000000000000000000000000000001"

// keep adds a rule of the issuer, and returns its id.
func (s *store) keep(name string, options *command.RuleOptions) []byte {
	s.t.Helper()
	s.ids++
	options.Account, options.Copies = s.issuer, max(options.Copies, 1)
	done(s, rule.Add, &command.AddRules{Dids: []*command.DIDName{{Scope: "s", Name: name}}, Ids: txtest.UUID(s.ids), Options: options})
	return txtest.UUID(s.ids)
}

func (s *store) as(issuer string, do func()) {
	was := s.issuer
	s.issuer = issuer
	do()
	s.issuer = was
}

// endNow deletes a rule, and waits for the hour in which that can be undone.
func (s *store) endNow(id []byte) {
	s.t.Helper()
	s.as("root", func() { done(s, rule.Delete, &command.DeleteRule{Id: id}) })
	s.now += 3601 * second
	done(s, rule.CarryOut, &command.CarryOutRules{Limit: 100})
}

func (s *store) finishCopies() { s.as("root", func() { s.report(command.JobDone, s.lease(100)...) }) }

func TestOriginalOutlivesItsRule(t *testing.T) {
	here := func() *command.RuleOptions { return &command.RuleOptions{RseExpression: "HERE"} }
	move := func(s *store, id []byte, to string) []byte {
		return done(s, rule.Move, &command.MoveRule{Id: id, RseExpression: to, NewId: txtest.UUID(99)})
	}
	reduce := func(s *store, exclude string) []byte {
		id := s.keep("f", &command.RuleOptions{RseExpression: "HERE|THERE", Copies: 2})
		s.finishCopies()
		return done(s, rule.Reduce, &command.ReduceRule{Id: id, Copies: 1, ExcludeExpression: exclude, NewId: txtest.UUID(99)})
	}
	for name, c := range map[string]struct {
		story func(*store)
		stays bool
	}{
		"the rule ends": {func(s *store) { s.endNow(s.keep("f", here())) }, true},
		"two rules in turn": {func(s *store) {
			s.endNow(s.keep("f", here()))
			s.endNow(s.keep("f", here()))
		}, true},
		"an older rule of a dataset": {func(s *store) {
			id := s.keepDataset(here())
			s.attach("f")
			s.endNow(id)
		}, true},
		"a stranger's rule ends last": {func(s *store) {
			own := s.keep("f", here())
			var strangers []byte
			s.as("joe", func() { strangers = s.keep("f", here()) })
			s.endNow(own)
			s.endNow(strangers)
		}, true},
		"a stranger's rule comes and ends first": {func(s *store) {
			var strangers []byte
			s.as("joe", func() { strangers = s.keep("f", here()) })
			own := s.keep("f", here())
			s.endNow(strangers)
			s.endNow(own)
		}, true},
		"a move is given up": {func(s *store) {
			id := s.keep("f", here())
			s.endNow(move(s, id, "THERE"))
			s.endNow(id)
		}, true},
		"the successor keeps it, and ends": {func(s *store) { s.endNow(reduce(s, "THERE")) }, true},
		"an administrator's rule ends":     {func(s *store) { s.as("root", func() { s.endNow(s.keep("f", here())) }) }, true},
		"an administrator's rule ends between its own": {func(s *store) {
			own := s.keep("f", here())
			var roots []byte
			s.as("root", func() { roots = s.keep("f", here()) })
			s.endNow(own)
			s.endNow(roots)
			s.endNow(s.keep("f", here()))
		}, true},
		"its dataset is deleted": {func(s *store) {
			s.keepDataset(here())
			s.attach("f")
			s.expire("set")
		}, true},
		"moved to an RSE of no application": {func(s *store) {
			s.as("root", func() {
				done(s, rse.DeleteAttribute, &command.DeleteRSEAttribute{Rse: "THERE", Key: account.AttributeApplicationAccounts})
				move(s, s.keep("f", here()), "THERE")
			})
			s.finishCopies()
		}, true},
		"a stranger's rule is moved": {func(s *store) {
			var strangers []byte
			s.as("joe", func() { strangers = s.keep("f", here()) })
			s.as("root", func() { move(s, strangers, "THERE") })
			s.finishCopies()
		}, true},

		"reduced": {func(s *store) { reduce(s, "HERE") }, false},
		"moved": {func(s *store) {
			move(s, s.keep("f", here()), "THERE")
			s.finishCopies()
		}, false},
		"purged": {func(s *store) {
			s.endNow(s.keep("f", &command.RuleOptions{RseExpression: "HERE", PurgeReplicas: true}))
		}, false},
		"an administrator's rule purges": {func(s *store) {
			s.as("root", func() { s.endNow(s.keep("f", &command.RuleOptions{RseExpression: "HERE", PurgeReplicas: true})) })
		}, false},
		"the dataset of a rule that purges is deleted": {func(s *store) {
			s.keepDataset(&command.RuleOptions{RseExpression: "HERE", PurgeReplicas: true})
			s.attach("f")
			s.expire("set")
		}, false},
		"an administrator's rule ends at level 13": {func(s *store) {
			kv.PutFeatureLevel(s.tx, kv.Level13)
			s.as("root", func() { s.endNow(s.keep("f", here())) })
		}, false},
		"its dataset is deleted at level 13": {func(s *store) {
			kv.PutFeatureLevel(s.tx, kv.Level13)
			s.keepDataset(here())
			s.attach("f")
			s.expire("set")
		}, false},
		"locked at level 12": {func(s *store) {
			kv.PutFeatureLevel(s.tx, kv.Level12)
			id := s.keep("f", here())
			kv.PutFeatureLevel(s.tx, kv.Level13)
			s.endNow(id)
		}, false},
	} {
		t.Run(name, func(t *testing.T) {
			s := newApplicationStore(t)
			c.story(s)
			r := s.replica("f", "HERE")
			require.Empty(t, r.Locks)
			require.Equal(t, c.stays, r.Tombstone == 0)
			require.Equal(t, c.stays, r.Registrant != 0, "an original counts against the application's quota")
		})
	}
}

func TestMovedRulePassesTheOriginalOn(t *testing.T) {
	for _, holder := range []string{"app", "root"} {
		t.Run(holder, func(t *testing.T) {
			s := newApplicationStore(t)
			s.issuer = holder
			id := s.keep("f", &command.RuleOptions{RseExpression: "HERE"})
			for i, way := range [][2]string{{"HERE", "THERE"}, {"THERE", "HERE"}, {"HERE", "THERE"}} {
				id = done(s, rule.Move, &command.MoveRule{Id: id, RseExpression: way[1], NewId: txtest.UUID(byte(90 + i))})
				s.finishCopies()
				require.NotZero(t, s.replica("f", way[0]).Tombstone)
				require.True(t, s.replica("f", way[1]).Original)
			}
			s.endNow(id)
			require.Zero(t, s.replica("f", "THERE").Tombstone)
			require.NotZero(t, s.replica("f", "THERE").Registrant)
		})
	}
}

func TestBadOriginalIsSucceededByACopy(t *testing.T) {
	s := newApplicationStore(t)
	s.issuer = "root"
	id := s.keep("f", &command.RuleOptions{RseExpression: "THERE"})
	s.finishCopies()
	done(s, catalogue.DeclareBad, &command.DeclareBad{Reason: "x", Replicas: []*command.ReplicaAt{{Scope: "s", Name: "f", Rse: "HERE"}}})
	done(s, rule.CarryOut, &command.CarryOutRules{Limit: 100})
	s.endNow(id)
	require.Empty(t, s.replica("f", "THERE").Locks)
	require.Zero(t, s.replica("f", "THERE").Tombstone)
}

// The rules' other copies go with the dataset, also if the leader needs several commands for that.
func TestDeletedDatasetPurgesOnlyCopies(t *testing.T) {
	s := newApplicationStore(t)
	s.keepDataset(&command.RuleOptions{RseExpression: "HERE|THERE", Copies: 2})
	s.attach("f")
	s.finishCopies()
	s.expire("set")
	require.Zero(t, s.replica("f", "HERE").Tombstone)
	require.EqualValues(t, did.Obsolete, s.replica("f", "THERE").Tombstone)

	stored, err := rule.ParseRecord(1, rule.AppendRecord(nil, &rule.Rule{PurgeReplicas: true, SparesOriginals: true}))
	require.NoError(t, err)
	require.True(t, stored.SparesOriginals)
}

// expire ends the lifetime of a DID, and removes the DID.
func (s *store) expire(name string) {
	s.t.Helper()
	done(s, catalogue.SetMetadata, &command.SetMetadata{Dids: []*command.DIDMetadata{{Scope: "s", Name: name, Set: map[string]string{"lifetime": "0"}}}})
	s.now += second
	s.as("", func() { done(s, catalogue.ExpireDIDs, &command.ExpireDIDs{Limit: 100}) })
}

func TestApplicationKeepsItsRightsUnderItsOwnRule(t *testing.T) {
	s := newApplicationStore(t)
	s.keep("f", &command.RuleOptions{RseExpression: "HERE"})
	pause := &command.UpdateReplicaStates{Rse: "HERE", Files: []*command.ReplicaChange{{Scope: "s", Name: "f", State: uint32(command.StateTemporarilyUnavailable)}}}
	done(s, catalogue.UpdateReplicaStates, pause)
	var strangers []byte
	s.as("joe", func() { strangers = s.keep("f", &command.RuleOptions{RseExpression: "HERE"}) })
	_, err := try(s, catalogue.UpdateReplicaStates, pause)
	require.Equal(t, command.CodeAccessDenied, command.CodeOf(err))
	s.as("root", func() { s.keep("f", &command.RuleOptions{RseExpression: "HERE"}) })
	s.endNow(strangers)
	done(s, catalogue.UpdateReplicaStates, pause)
}

func TestApplicationKeepsItsRightsUnderAnAdministratorsRule(t *testing.T) {
	s := newApplicationStore(t)
	s.as("root", func() { s.keep("f", &command.RuleOptions{RseExpression: "HERE"}) })
	done(s, catalogue.UpdateReplicaStates, &command.UpdateReplicaStates{
		Rse: "HERE", Files: []*command.ReplicaChange{{Scope: "s", Name: "f", State: uint32(command.StateTemporarilyUnavailable)}},
	})
}

// keepDataset adds the empty dataset s:set with a rule of the issuer, and returns the rule's id.
func (s *store) keepDataset(options *command.RuleOptions) []byte {
	s.t.Helper()
	done(s, catalogue.AddDIDs, &command.AddDIDs{Dids: []*command.NewCollection{{Scope: "s", Name: "set", Type: uint32(command.TypeDataset)}}})
	return s.keep("set", options)
}

func (s *store) attach(name string) {
	s.t.Helper()
	done(s, catalogue.AttachDIDs, &command.AttachDIDs{Attachments: []*command.Attachment{{
		Scope: "s", Name: "set", Children: []*command.Child{{File: &command.NewFile{Scope: "s", Name: name}}},
	}}})
}

func (s *store) file(name string) *did.DID {
	s.t.Helper()
	d, err := did.Get(s.tx, "s", name)
	require.NoError(s.t, err)
	return d
}

package job_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/limit"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/job"
	"github.com/dapple-catalogue/dapple/command"
)

func (s *store) setAvailability(name, value string) ([]byte, error) {
	set := map[string]string{"availability": `"` + value + `"`}
	return try(s, catalogue.SetMetadata, &command.SetMetadata{Dids: []*command.DIDMetadata{{Scope: "s", Name: name, Set: set}}})
}

func (s *store) mustSetAvailability(name, value string) {
	s.t.Helper()
	_, err := s.setAvailability(name, value)
	require.NoError(s.t, err)
}

func (s *store) registerAt(element, name string) {
	s.t.Helper()
	done(s, catalogue.AddReplicas, &command.AddReplicas{Rse: element, Files: []*command.NewFile{{Scope: "s", Name: name, Bytes: 10}}})
}

// expireTrash lets a month pass, and returns the entries that a mover then purges.
func (s *store) expireTrash() []uint64 {
	s.t.Helper()
	s.now += 30 * day
	leased := s.leaseTrash(s.now)
	s.reportTrash(leased, command.JobDone)
	return leased.Ids
}

func TestWithdrawnFileIsKeptFromLevel18(t *testing.T) {
	for level, keeps := range map[uint64]bool{kv.Level17: false, kv.Level18: true} {
		s := newTrashStore(t, "trashed", "marked")
		kv.PutFeatureLevel(s.tx, level)

		s.mustSetAvailability("trashed", did.Withdrawn)
		s.trashFile("trashed")
		require.Equal(t, keeps, len(s.expireTrash()) == 0, level)

		s.cache("HERE", "cached")
		s.mustSetAvailability("cached", did.Withdrawn)
		require.Equal(t, keeps, len(s.doomed(&command.LeaseDeletions{Greedy: true})) == 0, level)

		s.mustSetAvailability("marked", did.Withdrawn)
		s.obsolete("HERE", "marked")
		s.mustSetAvailability("marked", "AVAILABLE")
		require.Equal(t, keeps, len(s.doomed(&command.LeaseDeletions{})) == 0, level)
	}
}

func TestWithdrawalLastsWhileTheLastCopyIsLeased(t *testing.T) {
	s := newTrashStore(t, "a")
	s.mustSetAvailability("a", did.Withdrawn)
	s.obsolete("HERE", "a")
	deletion := s.doomed(&command.LeaseDeletions{})[0]
	refusedWith(t, command.CodeUnsupportedOperation, "stays withdrawn")(s.setAvailability("a", "AVAILABLE"))

	id := s.discard(deletion)
	require.Empty(t, s.expireTrash())
	s.restore(id)
	require.NotNil(t, s.replica("a", "HERE"))
}

func TestAvailabilityCancelsADeletionThatWasLeased(t *testing.T) {
	s := newTrashStore(t, "a")
	s.mustSetAvailability("a", did.Withdrawn)
	s.obsolete("HERE", "a")
	s.doomed(&command.LeaseDeletions{})
	s.now += day
	available := &command.ReplicaChange{Scope: "s", Name: "a", State: uint32(command.StateAvailable)}
	done(s, catalogue.UpdateReplicaStates, &command.UpdateReplicaStates{Rse: "HERE", Files: []*command.ReplicaChange{available}})

	s.mustSetAvailability("a", "AVAILABLE")
	require.Empty(t, s.doomed(&command.LeaseDeletions{Greedy: true}))
}

func TestRestoreOfAHeldCopyEndsTheWithdrawal(t *testing.T) {
	for issuer, ends := range map[string]bool{"root": true, "joe": false} {
		s, _ := newJoesTrash(t)
		s.registerAt("HERE", "f")
		s.registerAt("THERE", "f")
		s.mustSetAvailability("f", did.Withdrawn)
		s.obsolete("THERE", "f")
		s.obsolete("HERE", "f")
		var id uint64
		for _, deletion := range s.doomed(&command.LeaseDeletions{RseExpression: "HERE"}) {
			id = s.discard(deletion)
		}

		s.as(issuer, func() { done(s, job.RestoreTrash, &command.RestoreTrash{Ids: []uint64{id}}) })
		s.reportTrash(s.leaseTrash(s.now), command.JobDone)
		d, err := did.Get(s.tx, "s", "f")
		require.NoError(t, err)
		require.Equal(t, ends, !d.Withdrawn, issuer)
		require.Equal(t, ends, s.replica("f", "THERE").Tombstone == 0, issuer)
	}
}

func TestRestoreOfAnEarlierFileEndsTheHoldOnlyAtLevel18(t *testing.T) {
	for level, ends := range map[uint64]bool{kv.Level18: true, kv.Level19: false} {
		s := newTrashStore(t)
		kv.PutFeatureLevel(s.tx, level)
		var earliest uint64
		for i := range 25 {
			s.registerAt("HERE", "a")
			if id := s.trashFile("a"); i == 0 {
				earliest = id
			}
		}
		s.registerAt("HERE", "a")
		s.mustSetAvailability("a", did.Withdrawn)
		held := s.trashFile("a")

		s.now += 5 * day
		s.restore(earliest)
		require.Equal(t, !ends, s.entry(held).IsWithdrawn(), level)
		if ends {
			require.Equal(t, s.now+7*day, s.entry(held).Expires(), "the days in the trash count from the restore")
		}
	}
}

func TestWithdrawnFileStaysInItsFolderFromLevel19(t *testing.T) {
	for level, stays := range map[uint64]bool{kv.Level18: false, kv.Level19: true} {
		s := newTrashStore(t, "a")
		kv.PutFeatureLevel(s.tx, level)
		s.mark("HERE", "in_place", "true")

		s.mustSetAvailability("a", did.Withdrawn)
		s.obsolete("HERE", "a")
		require.Equal(t, stays, len(s.doomed(&command.LeaseDeletions{})) == 0, level)
	}
}

// In any order of these steps, a file that only a withdrawal has marked for deletion keeps its content.
func TestWithdrawnContentSurvivesAnyOrder(t *testing.T) {
	base := newTrashStore(t, "a")
	rapid.Check(t, func(t *rapid.T) {
		s := new(*base)
		s.t, s.tx = t, base.tx.Clone()
		s.mustSetAvailability("a", did.Withdrawn)
		var entries []uint64
		isPresent := func() bool {
			_, err := did.Get(s.tx, "s", "a")
			return err == nil
		}
		t.Repeat(map[string]func(*rapid.T){
			"mark": func(*rapid.T) {
				if d, err := did.Get(s.tx, "s", "a"); err == nil && d.Withdrawn {
					s.obsolete("HERE", "a")
				}
			},
			"availability": func(t *rapid.T) {
				_, _ = s.setAvailability("a", rapid.SampledFrom([]string{did.Withdrawn, "AVAILABLE"}).Draw(t, "value"))
			},
			"lease": func(*rapid.T) { s.doomed(&command.LeaseDeletions{Greedy: true}) },
			"delete": func(*rapid.T) {
				for _, deletion := range s.doomed(&command.LeaseDeletions{Greedy: true}) {
					entries = append(entries, s.discard(deletion))
				}
			},
			"expire": func(*rapid.T) { s.expireTrash() },
			"restore": func(*rapid.T) {
				if !isPresent() {
					s.restore(entries[len(entries)-1])
				}
			},
			"": func(t *rapid.T) {
				require.True(t, isPresent() || s.entry(entries[len(entries)-1]) != nil)
			},
		})
	})
}

func TestAdministratorsRestoreKeepsTheApplication(t *testing.T) {
	for level, keeps := range map[uint64]bool{kv.Level17: false, kv.Level18: true} {
		s := newTrashStore(t)
		kv.PutFeatureLevel(s.tx, level)
		done(s, account.SetScopeOwner, &command.SetScopeOwner{Name: "s", Account: "joe"})
		done(s, limit.Set, &command.SetAccountLimit{Account: "joe", Rse: "HERE", Bytes: 10})
		s.mark("HERE", account.AttributeApplicationAccounts, "joe")
		s.as("joe", func() { s.registerAt("HERE", "a") })
		id := s.trashFile("a")

		done(s, limit.Set, &command.SetAccountLimit{Account: "joe", Rse: "HERE", Bytes: 1})
		s.limit(rse.LimitTotal, 1)
		s.restore(id)
		require.NotNil(t, s.replica("a", "HERE"), "no quota refuses the restore")

		s.limit(rse.LimitTotal, 1000)
		done(s, limit.Set, &command.SetAccountLimit{Account: "joe", Rse: "HERE", Bytes: 15})
		s.issuer = "joe"
		_, err := try(s, catalogue.AddReplicas, &command.AddReplicas{Rse: "HERE", Files: []*command.NewFile{{Scope: "s", Name: "b", Bytes: 10}}})
		require.Equal(t, keeps, command.CodeOf(err) == command.CodeInsufficientAccountLimit, "level %d: %v", level, err)
	}
}

func TestPresentNameIsFoundAmongManyEntries(t *testing.T) {
	for _, namesakes := range [][2]int{{25, 0}, {25, 25}} {
		s := newTrashStore(t)
		addNamesakes := func(n int) {
			for range n {
				s.registerAt("HERE", "a")
				s.trashFile("a")
			}
		}
		addNamesakes(namesakes[0])

		s.registerAt("HERE", "a")
		s.registerAt("THERE", "renamed")
		guid := map[string]string{"guid": `"0123456789abcdef0123456789abcdef"`}
		done(s, catalogue.SetMetadata, &command.SetMetadata{Dids: []*command.DIDMetadata{
			{Scope: "s", Name: "a", Set: guid}, {Scope: "s", Name: "renamed", Set: guid},
		}})
		s.mark("HERE", "trash_days", "1")
		s.trashFile("a")
		s.mark("HERE", "trash_days", "7")
		addNamesakes(namesakes[1])

		s.now += 2 * day
		terms := s.termsOf(s.leaseAsKeeper(10))
		require.NotNil(t, terms, fmt.Sprint(namesakes))
		require.Equal(t, "renamed", terms.Name.Name)
	}
}

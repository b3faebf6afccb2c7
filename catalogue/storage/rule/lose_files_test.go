package rule_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/limit"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/command"
)

// day is longer than the grace time, and most of it is shorter.
const day, mostOfADay = 25 * time.Hour, 23 * time.Hour

// graceStore returns a dataset d of the files a and b at ONE, with the rules set and file for d and a.
func graceStore(t *testing.T) (s *store, set, file *rule.Rule) {
	t.Helper()
	s = newStore(t)
	s.files("ONE", "a", "b")
	s.dataset("d", "a", "b")
	s.meta("a", map[string]string{"own": "7"})
	set = s.must("d", &command.RuleOptions{RseExpression: "ONE", SourceExpression: "THREE"})
	return s, set, s.must("a", at("ONE"))
}

// told returns what clients see of a file and its dataset, and of rules, without times and versions.
func (s *store) told(rules ...*rule.Rule) (all []string) {
	s.t.Helper()
	d := s.file("a")
	for i := range d.Replicas {
		r := &d.Replicas[i]
		all = append(all, fmt.Sprintf("%d %s %v tombstone %d", r.RSE, r.State, r.Locks, r.Tombstone))
	}
	ref, _, err := did.Find(s.tx, "s", "a")
	require.NoError(s.t, err)
	meta, err := did.LoadMetadata(s.tx, ref, d)
	require.NoError(s.t, err)
	parents, err := did.ListParents(s.tx, ref, d)
	require.NoError(s.t, err)
	all = append(all, fmt.Sprint(d.Lost, d.BadSince, meta, parents, s.file("d").Length, s.file("d").Size))
	for _, r := range rules {
		r = s.reload(r)
		all = append(all, fmt.Sprint(r.State, r.OK, r.Replicating, r.Stuck, r.Unmet, r.Error, r.SourceExpression, r.Held, r.Expires, r.Wake, r.Retries))
	}
	for u, err := range limit.AllUsage(s.tx) {
		require.NoError(s.t, err)
		all = append(all, fmt.Sprint(u.Account, u.RSE, u.Tally))
	}
	return all
}

func TestWrongBadDeclarationIsUndone(t *testing.T) {
	s, set, file := graceStore(t)
	before := s.told(set, file)
	for range 2 { // the second time has a grace time of its own
		s.bad("a", "ONE")
		require.False(t, s.file("a").Lost)
		require.Equal(t, command.RuleReplicating, s.reload(set).State)
		require.Equal(t, command.RuleReplicating, s.reload(file).State)
		require.Nil(t, s.request("a", "ONE"), "no copy overwrites a replica that may be good")
		require.Equal(t, uint64(2), s.file("d").Length)
		s.carryOut(mostOfADay)
		s.setState("ONE", "a", command.StateAvailable)
		require.Equal(t, before, s.told(set, file))
	}
	s.carryOut(2 * day)
	require.Equal(t, before, s.told(set, file))
}

func TestANewCopyEndsTheWait(t *testing.T) {
	for name, appear := range map[string]func(s *store){
		"registered": func(s *store) { s.files("TWO", "a") },
		"uploaded": func(s *store) {
			s.register("TWO", "a", command.StateCopying)
			s.setState("TWO", "a", command.StateAvailable)
		},
	} {
		t.Run(name, func(t *testing.T) {
			s, set, file := graceStore(t)
			s.bad("a", "ONE")
			appear(s)
			require.Equal(t, 1, s.move(), "from TWO, although the rule prefers THREE")
			require.Equal(t, command.RuleOK, s.reload(set).State)
			require.Equal(t, command.RuleOK, s.reload(file).State)
			s.carryOut(2 * day)
			require.Equal(t, command.StateAvailable, s.replica("a", "ONE").State)
			require.Equal(t, uint64(2), s.file("d").Length)
		})
	}
}

func TestAfterTheGraceTimeTheFileIsLost(t *testing.T) {
	s, set, file := graceStore(t)
	s.bad("a", "ONE")
	s.carryOut(mostOfADay)
	s.bad("a", "ONE") // again: the grace time is not extended
	require.False(t, s.file("a").Lost)
	s.carryOut(2 * time.Hour)
	require.True(t, s.file("a").Lost)
	require.Equal(t, uint64(1), s.file("d").Length)
	require.Equal(t, uint64(10), s.file("d").Size)
	require.Equal(t, command.RuleOK, s.reload(set).State)
	require.Equal(t, uint64(1), s.reload(set).OK)
	require.Zero(t, s.reload(file).Locks())
	require.Equal(t, []string{"a at ONE"}, s.leaseDeletions(false))
}

func TestTheGraceTimeIsASetting(t *testing.T) {
	s, _, _ := graceStore(t)
	s.set(catalogue.SettingLostGrace, "0s")
	s.bad("a", "ONE")
	s.carryOut(0)
	require.True(t, s.file("a").Lost)
	s.set(catalogue.SettingLostGrace, "72h")
	s.bad("b", "ONE")
	s.carryOut(2 * day)
	require.False(t, s.file("b").Lost)
	s.carryOut(day)
	require.True(t, s.file("b").Lost)
}

func (s *store) set(name, value string) {
	s.t.Helper()
	done(s, catalogue.SetSetting, &command.SetSetting{Setting: &command.Setting{Name: name, Value: value}})
}

// A reaper gets no replica of a file that may be good, even if no rule needs the replica any more.
func TestTheLastCopyIsNotDeletedWhileTheFileWaits(t *testing.T) {
	for name, free := range map[string]func(s *store, set, file *rule.Rule){
		"rules end": func(s *store, set, file *rule.Rule) { s.endNow(set); s.endNow(file) },
		"rules end and purge": func(s *store, set, file *rule.Rule) {
			for _, r := range []*rule.Rule{set, file} {
				done(s, rule.Update, &command.UpdateRule{Id: r.ID[:], PurgeReplicas: new(true)})
				s.endNow(r)
			}
		},
		"it is marked as obsolete": func(s *store, set, file *rule.Rule) {
			s.endNow(set)
			s.endNow(file)
			done(s, catalogue.SetTombstones, &command.SetTombstones{Replicas: []*command.ReplicaAt{{Scope: "s", Name: "a", Rse: "ONE"}}})
		},
		"its lifetime ends": func(s *store, set, file *rule.Rule) {
			s.endNow(set)
			s.meta("a", map[string]string{"lifetime": "-1"})
			s.expire()
		},
		"its dataset ends": func(s *store, _, file *rule.Rule) {
			s.endNow(file)
			s.meta("d", map[string]string{"lifetime": "-1"})
			s.expire()
		},
		"it leaves its dataset": func(s *store, _, file *rule.Rule) { s.endNow(file); s.detach("d", "a") },
	} {
		t.Run(name, func(t *testing.T) {
			s, set, file := graceStore(t)
			s.bad("a", "ONE")
			free(s, set, file)
			require.Empty(t, s.replica("a", "ONE").Locks)
			require.Equal(t, command.StateBad, s.replica("a", "ONE").State)
			require.NotContains(t, s.leaseDeletions(true), "a at ONE")
			s.carryOut(day)
			require.Contains(t, s.leaseDeletions(false), "a at ONE")
		})
	}
}

func (s *store) detach(parent, child string) {
	s.t.Helper()
	done(s, catalogue.DetachDIDs, &command.DetachDIDs{Scope: "s", Name: parent, Children: []*command.DIDName{{Scope: "s", Name: child}}})
}

// Changes to a file during the grace time have the same effect as they would have without the declaration.
func TestChangesDuringTheGraceTimeCount(t *testing.T) {
	for name, change := range map[string]func(s *store, set, file *rule.Rule){
		"the rule of the file ends": func(s *store, set, file *rule.Rule) { s.endNow(file) },
		"both end":                  func(s *store, set, file *rule.Rule) { s.endNow(set); s.endNow(file) },
		"the dataset is closed":     func(s *store, set, file *rule.Rule) { s.closeDID("d") },
		"detached":                  func(s *store, set, file *rule.Rule) { s.detach("d", "a") },
		"detached and attached":     func(s *store, set, file *rule.Rule) { s.detach("d", "a"); s.attach("d", "a") },
		"attached to another one":   func(s *store, set, file *rule.Rule) { s.dataset("e", "a") },
		"its lifetime ends":         func(s *store, set, file *rule.Rule) { s.meta("a", map[string]string{"lifetime": "-1"}); s.expire() },
		"a rule with a choice": func(s *store, set, file *rule.Rule) {
			s.must("a", &command.RuleOptions{RseExpression: "*", Grouping: uint32(command.GroupNone)})
		},
		"a rule suspended": func(s *store, set, file *rule.Rule) {
			done(s, rule.Update, &command.UpdateRule{Id: set.ID[:], State: of(uint32(command.RuleSuspended))})
		},
	} {
		t.Run(name, func(t *testing.T) {
			var results [2][]string
			for i := range results {
				s, set, file := graceStore(t)
				if i == 1 {
					s.bad("a", "ONE")
				}
				change(s, set, file)
				if i == 1 {
					s.setState("ONE", "a", command.StateAvailable)
				}
				s.carryOut(0)
				var left []*rule.Rule
				for _, r := range []*rule.Rule{set, file} {
					if _, found, err := rule.Load(s.tx, r.Number); err == nil && found {
						left = append(left, r)
					}
				}
				results[i] = s.told(left...)
			}
			require.Equal(t, results[0], results[1])
		})
	}
}

// A dataset that expires while a file of it waits has the file when it comes back, unless it is lost by then.
func TestADatasetComesBackWithTheFileThatWaited(t *testing.T) {
	for _, lost := range []bool{false, true} {
		s, _, _ := graceStore(t)
		s.bad("a", "ONE")
		s.meta("d", map[string]string{"lifetime": "-1"})
		s.expire()
		require.False(t, s.exists("d"))
		if lost {
			s.carryOut(day)
		}
		done(s, catalogue.ResurrectDIDs, &command.ResurrectDIDs{Dids: []*command.DIDName{{Scope: "s", Name: "d"}}, Limit: 100})
		require.Equal(t, lost, s.file("d").Length == 1)
	}
}

func TestCopiesDeclaredBadOneAfterTheOther(t *testing.T) {
	s := newStore(t)
	s.files("ONE", "a")
	s.files("TWO", "a")
	s.files("THREE", "a")
	two, one := s.must("a", at("TWO")), s.must("a", at("ONE"))
	for _, element := range []string{"THREE", "ONE", "TWO"} {
		s.bad("a", element)
	}
	require.NotZero(t, s.file("a").BadSince)
	require.Empty(t, s.leaseDeletions(true), "each may be the one that is good")
	require.Zero(t, s.move())
	s.setState("THREE", "a", command.StateAvailable)
	require.Equal(t, 2, s.move())
	for _, r := range []*rule.Rule{one, two} {
		require.Equal(t, command.RuleOK, s.reload(r).State)
	}
}

// Once a file is found, its bad copies that no rule locks may be deleted.
func TestAnUnlockedBadCopyGoesWhenTheFileIsFound(t *testing.T) {
	s := newStore(t)
	s.files("ONE", "a")
	s.files("TWO", "a")
	r := s.must("a", at("TWO"))
	s.bad("a", "TWO")
	s.bad("a", "ONE")
	require.Empty(t, s.leaseDeletions(true))
	s.setState("TWO", "a", command.StateAvailable)
	require.Equal(t, command.RuleOK, s.reload(r).State)
	require.Equal(t, []string{"a at ONE"}, s.leaseDeletions(false))
}

// While the good copies of a file are out of reach, one that was declared bad may be the only one.
func TestABadCopyStaysWhileTheOthersAreOutOfReach(t *testing.T) {
	s := newStore(t)
	s.files("ONE", "a")
	s.files("TWO", "a")
	s.must("a", at("ONE"))
	s.setState("ONE", "a", command.StateTemporarilyUnavailable)
	s.bad("a", "TWO")
	require.Equal(t, int64(1), s.replica("a", "TWO").Tombstone)
	require.Empty(t, s.leaseDeletions(true))
	s.setState("ONE", "a", command.StateAvailable)
	require.Equal(t, []string{"a at TWO"}, s.leaseDeletions(false))
}

func TestAFileWithoutRulesIsLostToo(t *testing.T) {
	s := newStore(t)
	s.files("ONE", "a")
	s.dataset("d", "a")
	s.bad("a", "ONE")
	require.Equal(t, command.StateBad, s.replica("a", "ONE").State)
	s.carryOut(day)
	require.True(t, s.file("a").Lost)
	require.Zero(t, s.file("d").Length)
	require.Equal(t, command.StateUnavailable, s.replica("a", "ONE").State)
	require.True(t, s.declared(command.BadStateLost))
}

func (s *store) declared(state command.BadState) bool {
	s.t.Helper()
	found, err := kv.HasPrefix(s.tx, did.BadStatePrefix(byte(state), 1))
	require.NoError(s.t, err)
	return found
}

// In Rucio, a LOST file stays lost. Here, a good copy makes the file usable again, and its datasets
// must change too.
func TestALostFileIsFound(t *testing.T) {
	for name, found := range map[string]func(s *store){
		"good after all": func(s *store) { s.setState("ONE", "a", command.StateAvailable) },
		"a new copy":     func(s *store) { s.files("TWO", "a") },
	} {
		t.Run(name, func(t *testing.T) {
			s, set, file := graceStore(t)
			s.bad("a", "ONE")
			s.carryOut(day)
			require.True(t, s.file("a").Lost)
			found(s)
			s.move()
			require.False(t, s.file("a").Lost)
			require.Equal(t, command.RuleOK, s.reload(file).State)
			require.Equal(t, uint64(1), s.reload(file).OK, "the rule on the file itself has been there all the time")
			require.Equal(t, uint64(1), s.file("d").Length)
			s.attach("d", "a")
			require.Equal(t, uint64(2), s.reload(set).OK)
		})
	}
}

func TestALostFileWithoutRulesThatIsFoundStays(t *testing.T) {
	s := newStore(t)
	s.files("ONE", "a")
	s.bad("a", "ONE")
	s.carryOut(day)
	s.setState("ONE", "a", command.StateAvailable)
	require.Empty(t, s.leaseDeletions(true))
	s.must("a", at("ONE"))
}

// A file that can be read from an archive is not lost with its own copy.
func TestAFileInAGoodArchiveIsNotLost(t *testing.T) {
	s, _, _ := graceStore(t)
	s.files("TWO", "x.zip")
	s.attach("x.zip", "a")
	s.bad("a", "ONE")
	s.carryOut(2 * day)
	require.False(t, s.file("a").Lost)
	require.Equal(t, uint64(2), s.file("d").Length)
	require.Empty(t, s.leaseDeletions(true))

	s.bad("x.zip", "TWO")
	s.carryOut(2 * day)
	require.True(t, s.file("x.zip").Lost)
	require.True(t, s.file("a").Lost)
}

// Without a grace time, the leader has nothing more to do for such a file until the next day.
func TestAFileInAGoodArchiveWaitsWithoutAGraceTime(t *testing.T) {
	s, _, _ := graceStore(t)
	s.set(catalogue.SettingLostGrace, "0s")
	s.files("TWO", "x.zip")
	s.attach("x.zip", "a")
	s.bad("a", "ONE")
	s.carryOut(0)
	require.False(t, s.file("a").Lost)
	s.bad("x.zip", "TWO")
	s.carryOut(day)
	require.True(t, s.file("a").Lost)
}

// Level 8 lost such files at once, and left others BAD that no rule protected.
func TestFilesThatWereLostBeforeTheGraceTime(t *testing.T) {
	s := newStoreAt(t, kv.Level8)
	s.files("ONE", "a", "free")
	s.dataset("d", "a")
	file := s.must("a", at("ONE"))
	s.bad("a", "ONE")
	s.bad("free", "ONE")
	require.True(t, s.file("a").Lost)
	s.files("TWO", "a")
	require.True(t, s.file("a").Lost, "the file stays lost")
	done(s, catalogue.RaiseFeatures, &command.RaiseFeatures{Level: kv.Level9})
	s.carryOut(2 * day)
	require.Equal(t, command.StateBad, s.replica("free", "ONE").State)
	require.True(t, s.file("a").Lost)
	s.setState("TWO", "a", command.StateAvailable)
	require.False(t, s.file("a").Lost)
	s.move()
	require.Equal(t, uint64(1), s.reload(file).OK)
}

func TestOnlyTheClusterGivesFilesUp(t *testing.T) {
	s := newStore(t)
	_, err := rule.LoseFiles(s.tx, kv.Stamp{Issuer: "root"}, &command.LoseFiles{Limit: 1})
	require.Equal(t, command.CodeAccessDenied, command.CodeOf(err))
}

// A disk with very many files whose only copies were there is given up in steps.
func TestManyFilesAreLostInSteps(t *testing.T) {
	s := newStore(t)
	names := make([]string, 50)
	for i := range names {
		names[i] = fmt.Sprintf("f%02d", i)
	}
	s.files("ONE", names...)
	s.dataset("d", names...)
	s.dataset("e", names...)
	r := s.must("d", at("ONE"))
	for _, name := range names {
		s.bad(name, "ONE")
	}
	s.now += day.Microseconds()
	done(s, rule.LoseFiles, &command.LoseFiles{Limit: 10})
	require.GreaterOrEqual(t, s.file("d").Length, uint64(40))
	s.carryOut(0)
	require.Zero(t, s.file("d").Length)
	require.Zero(t, s.file("e").Length)
	require.Zero(t, s.reload(r).Locks())
	element, err := rse.Get(s.tx, "ONE")
	require.NoError(t, err)
	counters, err := rse.GetCounters(s.tx, element.ID)
	require.NoError(t, err)
	require.Equal(t, uint64(50), counters.Total().Files)
}

package job_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"
	"pgregory.net/rapid"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/job"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/catalogue/txtest"
	"github.com/dapple-catalogue/dapple/command"
)

const day = 24 * 3600 * second

// suspect reports a replica as suspicious.
func (s *store) suspect(name, element, reason string) {
	s.t.Helper()
	done(s, catalogue.DeclareSuspicious, &command.DeclareSuspicious{Reason: reason, Replicas: []*command.ReplicaAt{{Scope: "s", Name: name, Rse: element}}})
}

func (s *store) setReadable(element string, is bool) {
	s.t.Helper()
	done(s, rse.Update, &command.UpdateRSE{Name: element, Settings: &command.RSESettings{AvailabilityRead: &is}})
}

// newKept returns a catalogue with a file at HERE that no rule locks, and a copy at THERE that a rule locks.
func newKept(t *testing.T) *store {
	t.Helper()
	s := newStore(t)
	s.cache("HERE", "a")
	s.want("a", 3)
	s.report(command.JobDone, s.lease(1)...)
	return s
}

// Whatever chooses a replica for deletion, a file keeps a copy that can be read and that no client has reported.
func TestLastGoodCopyStays(t *testing.T) {
	ways := map[string]func(s *store) []*command.Job{
		"obsolete": func(s *store) []*command.Job {
			s.obsolete("HERE", "a")
			return s.doomed(&command.LeaseDeletions{})
		},
		"greedy mover": func(s *store) []*command.Job { return s.doomed(&command.LeaseDeletions{Greedy: true}) },
		"greedy RSE": func(s *store) []*command.Job {
			done(s, rse.SetAttribute, &command.SetRSEAttribute{Rse: "HERE", Key: "greedyDeletion", Value: "true"})
			return s.doomed(&command.LeaseDeletions{})
		},
		"no space": func(s *store) []*command.Job {
			s.limit("MinFreeSpace", 100)
			s.say(900, 75)
			return s.doomed(&command.LeaseDeletions{})
		},
	}
	for name, deletion := range ways {
		t.Run(name, func(t *testing.T) {
			s := newKept(t)
			s.suspect("a", "THERE", "odd")
			require.Empty(t, deletion(s), "the other one is suspicious")
			s.suspect("a", "HERE", "odd")
			require.Empty(t, deletion(s), "both are: either may be good")

			s.now += 6 * day
			s.setReadable("THERE", false)
			require.Empty(t, deletion(s), "the other one cannot be read")
			s.setReadable("THERE", true)
			require.Equal(t, []string{"a"}, names(deletion(s)))
		})
	}
}

// A copy that a mover has found damaged does not become a good one by time alone.
func TestDamagedCopyIsNeverGood(t *testing.T) {
	s := newKept(t)
	s.suspect("a", "THERE", did.OnlyCopy+"9 bytes")
	s.obsolete("HERE", "a")
	for range 3 {
		s.now += 100 * day
		s.suspect("a", "HERE", "odd") // old declarations are forgotten meanwhile
		require.Empty(t, s.doomed(&command.LeaseDeletions{}))
	}
}

// The copy that has stayed replaces the damaged one, and then it may go.
func TestSuspiciousCopyIsDeclaredBad(t *testing.T) {
	s := newKept(t)
	s.suspect("a", "THERE", "odd")
	s.obsolete("HERE", "a")
	require.Empty(t, s.doomed(&command.LeaseDeletions{}))
	done(s, catalogue.DeclareBad, &command.DeclareBad{Replicas: []*command.ReplicaAt{{Scope: "s", Name: "a", Rse: "THERE"}}, Reason: "broken"})
	require.Empty(t, s.doomed(&command.LeaseDeletions{}), "it is the source of the new copy")
	copies := s.lease(1)
	require.Equal(t, []string{"a"}, names(copies))
	s.report(command.JobDone, copies...)
	require.Equal(t, []string{"a"}, names(s.doomed(&command.LeaseDeletions{})))
}

// A file that no rule wants goes with all its copies, whatever was reported about them.
func TestSuspiciousFilesGo(t *testing.T) {
	s := newStore(t)
	s.cache("HERE", "a", "b", "c")
	s.cache("THERE", "a", "b")
	done(s, catalogue.AddReplicas, &command.AddReplicas{Rse: "THERE", Files: []*command.NewFile{{Scope: "s", Name: "c", Bytes: 10}}})
	s.suspect("a", "HERE", did.OnlyCopy)
	s.suspect("a", "THERE", did.OnlyCopy)
	s.setReadable("THERE", false)
	s.reportDeleted(command.JobDone, s.doomed(&command.LeaseDeletions{RseExpression: "HERE", Greedy: true, Limit: 3})...)
	require.Nil(t, s.replica("a", "HERE"), "both are damaged")
	require.Nil(t, s.replica("b", "HERE"), "the other one is a cache as well")
	require.NotNil(t, s.replica("c", "HERE"), "the other one has no tombstone")
	s.reportDeleted(command.JobDone, s.doomed(&command.LeaseDeletions{Greedy: true, Limit: 3})...)
	for _, name := range []string{"a", "b"} {
		_, err := did.Get(s.tx, "s", name)
		require.Equal(t, command.CodeDIDNotFound, command.CodeOf(err))
	}
}

// A file that is in an archive keeps its name, so it keeps its own copy while that of the archive is bad.
func TestArchivedFileKeepsACopy(t *testing.T) {
	s := newStore(t)
	s.cache("HERE", "a", "b.zip")
	inside := &command.Attachment{Scope: "s", Name: "b.zip", Children: []*command.Child{{File: &command.NewFile{Scope: "s", Name: "a", Bytes: 10}, HasBytes: true}}}
	done(s, catalogue.AttachDIDs, &command.AttachDIDs{Attachments: []*command.Attachment{inside}})
	s.obsolete("HERE", "a")
	state := func(state command.ReplicaState) {
		done(s, catalogue.UpdateReplicaStates, &command.UpdateReplicaStates{Rse: "HERE", Files: []*command.ReplicaChange{{Scope: "s", Name: "b.zip", State: uint32(state)}}})
	}
	state(command.StateBad)
	require.Empty(t, s.doomed(&command.LeaseDeletions{}))
	state(command.StateAvailable)
	require.Equal(t, []string{"a"}, names(s.doomed(&command.LeaseDeletions{})))
}

// A command looks for other copies of a part of the files. It says so, and the next one goes on behind them.
func TestSearchesForOtherCopiesHideNoReplicas(t *testing.T) {
	s := newStore(t, "b.zip", "z")
	inside := &command.Attachment{Scope: "s", Name: "b.zip"}
	var files []string
	for i := range 510 {
		files = append(files, fmt.Sprintf("f%03d", i))
		inside.Children = append(inside.Children, &command.Child{File: &command.NewFile{Scope: "s", Name: files[i], Bytes: 10}, HasBytes: true})
	}
	s.cache("HERE", files...)
	done(s, catalogue.AttachDIDs, &command.AttachDIDs{Attachments: []*command.Attachment{inside}})
	done(s, catalogue.UpdateReplicaStates, &command.UpdateReplicaStates{Rse: "HERE", Files: []*command.ReplicaChange{{Scope: "s", Name: "b.zip", State: uint32(command.StateBad)}}})
	s.obsolete("HERE", append(files, "z")...)
	lease := func() *command.Leased {
		leased := &command.Leased{}
		require.NoError(t, proto.Unmarshal(done(s, job.LeaseDeletions, &command.LeaseDeletions{Limit: 10, Seconds: 60, KeepsLastCopies: true}), leased))
		return leased
	}
	first := lease()
	require.Empty(t, first.Jobs)
	require.True(t, first.More)
	require.Equal(t, []string{"z"}, names(lease().Jobs))
}

// Clients do not see that the copy of a rule may be damaged, so they cannot give up the good one by mistake.
func TestClientsKeepTheLastGoodCopy(t *testing.T) {
	s := newKept(t)
	deletion := &command.DeleteReplicas{Rse: "HERE", Files: []*command.ReplicaName{{Scope: "s", Name: "a"}}}
	dying := &command.UpdateReplicaStates{Rse: "HERE", Files: []*command.ReplicaChange{{Scope: "s", Name: "a", State: uint32(command.StateBeingDeleted)}}}
	s.suspect("a", "THERE", "odd")
	_, err := try(s, catalogue.DeleteReplicas, deletion)
	require.Equal(t, command.CodeReplicaLocked, command.CodeOf(err))
	_, err = try(s, catalogue.UpdateReplicaStates, dying)
	require.Equal(t, command.CodeReplicaLocked, command.CodeOf(err))
	done(s, catalogue.DeclareBad, &command.DeclareBad{Replicas: []*command.ReplicaAt{{Scope: "s", Name: "a", Rse: "HERE"}}, Reason: "gone"})
	done(s, catalogue.DeleteReplicas, deletion)
}

// Many reports about one copy do not hide that another one is good.
func TestClientsMayDeleteWhileAnotherCopyIsGood(t *testing.T) {
	s := newKept(t)
	done(s, rse.Add, &command.AddRSE{Name: "THIRD", Uuid: txtest.UUID(3)})
	for range 100 {
		s.suspect("a", "THERE", "odd")
	}
	deletion := &command.DeleteReplicas{Rse: "HERE", Files: []*command.ReplicaName{{Scope: "s", Name: "a"}}}
	_, err := try(s, catalogue.DeleteReplicas, deletion)
	require.Equal(t, command.CodeReplicaLocked, command.CodeOf(err))
	s.cache("THIRD", "a")
	done(s, catalogue.DeleteReplicas, deletion)
}

func TestEarlierLevelsTrustAllCopies(t *testing.T) {
	s := newKept(t)
	kv.PutFeatureLevel(s.tx, kv.Level8)
	s.suspect("a", "THERE", "odd")
	s.obsolete("HERE", "a")
	require.Equal(t, []string{"a"}, names(s.doomed(&command.LeaseDeletions{})))
}

// Other copies with very many reports cost a command a bounded time, and do not keep others from being deleted.
func TestManyReportsDelayNoDeletions(t *testing.T) {
	s := newKept(t)
	scope, _, err := new(did.ScopeIDs).Find(s.tx, "s")
	require.NoError(t, err)
	s.suspect("a", "THERE", "odd") // it is no longer verified
	there := s.replica("a", "THERE").RSE
	for i := range uint64(20_001) {
		key := did.BadKey{RSE: there, Ref: kv.Ref{Scope: scope, Name: "a"}, Revision: s.revision + i}
		did.PutBadReplica(s.tx, key, &did.BadReplica{State: command.BadStateSuspicious, Reason: "odd", Created: s.now, Updated: s.now, Account: 1})
	}
	s.cache("HERE", "b")
	s.obsolete("HERE", "a", "b")
	require.Empty(t, s.doomed(&command.LeaseDeletions{}))
	require.Equal(t, []string{"b"}, names(s.doomed(&command.LeaseDeletions{})))
}

// TestGoodCopiesSurvive does what may happen to two files at three RSEs in any order. A lease never takes the last good copy
// of a file of which any replica is kept.
func TestGoodCopiesSurvive(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := newStore(t)
		done(s, rse.Add, &command.AddRSE{Name: "FAR", Uuid: txtest.UUID(3)})
		elements, files := []string{"HERE", "THERE", "FAR"}, []string{"a", "b"}
		for _, file := range files {
			s.cache("HERE", file)
		}
		for range rapid.IntRange(5, 40).Draw(t, "steps") {
			s.now += int64(rapid.SampledFrom([]int{1, 60, 6 * 86400}).Draw(t, "seconds")) * second
			element, file := rapid.SampledFrom(elements).Draw(t, "RSE"), rapid.SampledFrom(files).Draw(t, "file")
			at := []*command.ReplicaAt{{Scope: "s", Name: file, Rse: element}}
			switch rapid.SampledFrom([]string{"add", "want", "end", "copy", "suspicious", "damaged", "bad", "read", "obsolete", "delete", "delete"}).Draw(t, "step") {
			case "add":
				tombstone := rapid.SampledFrom([]int64{0, 1, s.now}).Draw(t, "tombstone")
				_, _ = try(s, catalogue.AddReplicas, &command.AddReplicas{Rse: element, Files: []*command.NewFile{{Scope: "s", Name: file, Bytes: 10, Tombstone: tombstone}}})
			case "want":
				s.ids++
				_, _ = try(s, rule.Add, &command.AddRules{
					Dids: []*command.DIDName{{Scope: "s", Name: file}}, Ids: txtest.UUID(s.ids), Options: &command.RuleOptions{RseExpression: element, Copies: 1},
				})
			case "end":
				if s.ids > 0 {
					_, _ = try(s, rule.Delete, &command.DeleteRule{Id: txtest.UUID(byte(rapid.IntRange(1, int(s.ids)).Draw(t, "rule")))})
					s.issuer = ""
					done(s, rule.CarryOut, &command.CarryOutRules{Limit: 100})
					s.issuer = "root"
				}
			case "copy":
				s.report(command.JobDone, s.lease(2)...)
			case "suspicious":
				_, _ = try(s, catalogue.DeclareSuspicious, &command.DeclareSuspicious{Reason: "odd", Replicas: at})
			case "damaged":
				_, _ = try(s, catalogue.DeclareSuspicious, &command.DeclareSuspicious{Reason: did.OnlyCopy, Replicas: at})
			case "bad":
				_, _ = try(s, catalogue.DeclareBad, &command.DeclareBad{Reason: "broken", Replicas: at})
			case "read":
				s.setReadable(element, rapid.Bool().Draw(t, "readable"))
			case "obsolete":
				_, _ = try(s, catalogue.SetTombstones, &command.SetTombstones{Replicas: at})
			case "delete":
				s.deleteSome(t, files)
			}
		}
	})
}

// deleteSome leases deletions, and reports some of them.
func (s *store) deleteSome(rt *rapid.T, files []string) {
	had := map[string]bool{}
	for _, file := range files {
		had[file], _ = s.standing(file)
	}
	c := &command.LeaseDeletions{Greedy: rapid.Bool().Draw(rt, "greedy"), Limit: uint32(rapid.IntRange(1, 4).Draw(rt, "limit")), Seconds: 60}
	c.KeepsLastCopies = true
	jobs := s.jobs(done(s, job.LeaseDeletions, c))
	for _, file := range files {
		good, kept := s.standing(file)
		if had[file] && kept && !good {
			rt.Fatalf("%s has lost its last good copy: %s", file, fmt.Sprint(names(jobs)))
		}
	}
	if rapid.Bool().Draw(rt, "reported") {
		s.reportDeleted(command.JobDone, jobs...)
	}
}

// standing reports whether a file has a good copy, and whether it has any that may not be deleted.
func (s *store) standing(file string) (good, kept bool) {
	s.t.Helper()
	d, err := did.Get(s.tx, "s", file)
	if command.CodeOf(err) == command.CodeDIDNotFound {
		return false, false
	}
	require.NoError(s.t, err)
	for _, r := range d.Replicas {
		kept = kept || !r.MustGo() && (r.Tombstone == 0 || len(r.Locks) > 0)
		element, err := rse.ByID(s.tx, r.RSE)
		require.NoError(s.t, err)
		doubted := false
		for declared, err := range did.Declarations(s.tx, kv.IDKey(kv.TableBadReplica, r.RSE)) {
			require.NoError(s.t, err)
			if declared.Ref.Name != file || declared.Created < max(r.Created, r.Verified) { // a mover has written the file since
				continue
			}
			counts := declared.Created >= s.now-5*day || strings.HasPrefix(declared.Reason, did.OnlyCopy)
			doubted = declared.State == command.BadStateSuspicious && (doubted || counts)
		}
		good = good || r.State == command.StateAvailable && element.AvailableRead && !doubted
	}
	return good, kept
}

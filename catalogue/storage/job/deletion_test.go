package job_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/job"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/catalogue/txtest"
	"github.com/dapple-catalogue/dapple/command"
)

func (s *store) obsolete(element string, names ...string) {
	s.t.Helper()
	c := &command.SetTombstones{}
	for _, name := range names {
		c.Replicas = append(c.Replicas, &command.ReplicaAt{Scope: "s", Name: name, Rse: element})
	}
	done(s, catalogue.SetTombstones, c)
}

func (s *store) doomed(c *command.LeaseDeletions) []*command.Job {
	s.t.Helper()
	c.KeepsLastCopies = true
	return s.doomedForEarlierMover(c)
}

// doomedForEarlierMover is doomed for a mover that does not know keep_last_copies.
func (s *store) doomedForEarlierMover(c *command.LeaseDeletions) []*command.Job {
	s.t.Helper()
	c.Limit, c.Seconds = max(c.Limit, 1), 60
	return s.jobs(done(s, job.LeaseDeletions, c))
}

func (s *store) reportDeleted(outcome command.JobOutcome, jobs ...*command.Job) {
	s.t.Helper()
	c := &command.ReportDeletions{}
	for _, job := range jobs {
		c.Reports = append(c.Reports, &command.JobReport{Job: job, Outcome: uint32(outcome)})
	}
	done(s, job.ReportDeletions, c)
}

func TestObsoleteReplicasAreDeleted(t *testing.T) {
	s := newStore(t, "a", "b", "c")
	s.obsolete("HERE", "a", "b")
	jobs := s.doomed(&command.LeaseDeletions{Limit: 10})
	require.Equal(t, []string{"a", "b"}, names(jobs))
	require.Equal(t, command.StateBeingDeleted, s.replica("a", "HERE").State, "no client reads it any more")
	require.Empty(t, s.doomed(&command.LeaseDeletions{}))

	s.reportDeleted(command.JobDone, jobs[0], jobs[0])
	s.reportDeleted(command.JobDone, jobs[0])
	_, err := did.Get(s.tx, "s", "a")
	require.Equal(t, command.CodeDIDNotFound, command.CodeOf(err), "a file without replicas goes")

	s.reportDeleted(command.JobFailed, jobs[1])
	require.Empty(t, s.doomed(&command.LeaseDeletions{}), "it waits before it is tried again")
	s.now += 600 * second
	again := s.doomed(&command.LeaseDeletions{})
	require.Equal(t, []string{"b"}, names(again))
	s.reportDeleted(command.JobReturned, jobs[1])
	require.Empty(t, s.doomed(&command.LeaseDeletions{}), "only the reaper with the lease can return it")
	s.reportDeleted(command.JobReturned, again...)
	require.Len(t, s.doomed(&command.LeaseDeletions{}), 1)
	s.now += 60 * second
	last := s.doomed(&command.LeaseDeletions{})
	require.Len(t, last, 1, "the reaper has died")
	s.reportDeleted(command.JobDone, jobs[1])
	require.NotNil(t, s.replica("b", "HERE"), "another reaper is about to delete it")
	s.now += 60 * second
	s.reportDeleted(command.JobDone, last...)
	_, err = did.Get(s.tx, "s", "b")
	require.Equal(t, command.CodeDIDNotFound, command.CodeOf(err), "no other mover has leased it since")
}

func TestReplicaThatIsLockedStays(t *testing.T) {
	s := newStore(t, "a")
	s.obsolete("HERE", "a")
	s.want("a", 3)
	require.Empty(t, s.doomed(&command.LeaseDeletions{}), "it is the last one to copy from")
	s.report(command.JobDone, s.lease(1)...)
	s.obsolete("HERE", "a")
	require.Equal(t, []string{"a"}, names(s.doomed(&command.LeaseDeletions{Limit: 10})), "the one THERE is locked")
}

func TestCachedReplicasStayWhileThereIsSpace(t *testing.T) {
	s := newStore(t, "a")
	done(s, catalogue.AddReplicas, &command.AddReplicas{Rse: "HERE", Files: []*command.NewFile{
		{Scope: "s", Name: "b", Bytes: 1, Tombstone: s.now - 5}, {Scope: "s", Name: "c", Bytes: 1, Tombstone: s.now + 60*second},
	}})
	require.Empty(t, s.doomed(&command.LeaseDeletions{}))
	greedy := &command.LeaseDeletions{Greedy: true, Limit: 10}
	require.Equal(t, []string{"b"}, names(s.doomed(greedy)))
	s.now += 60 * second
	require.Equal(t, []string{"b", "c"}, names(s.doomed(greedy)))
}

// Replicas that must stay, here because copies are to be made from them, do not hold up the others.
func TestLockedReplicasDoNotDelayDeletions(t *testing.T) {
	files := make([]string, 2100)
	for i := range files {
		files[i] = fmt.Sprintf("f%04d", i)
	}
	s := newStore(t, append(files, "last")...)
	s.obsolete("HERE", append(files, "last")...)
	set := &command.NewCollection{Scope: "s", Name: "d", Type: uint32(command.TypeDataset)}
	done(s, catalogue.AddDIDs, &command.AddDIDs{Dids: []*command.NewCollection{set}})
	attached := &command.Attachment{Scope: "s", Name: "d"}
	for _, name := range files {
		attached.Children = append(attached.Children, &command.Child{File: &command.NewFile{Scope: "s", Name: name}})
	}
	done(s, catalogue.AttachDIDs, &command.AttachDIDs{Attachments: []*command.Attachment{attached}})
	s.want("d", 3)
	require.Empty(t, s.doomed(&command.LeaseDeletions{Limit: 10}), "the rule has not come to all of them yet")
	done(s, rule.CarryOut, &command.CarryOutRules{Limit: 10_000})
	var doomed []string
	for range 2 {
		doomed = append(doomed, names(s.doomed(&command.LeaseDeletions{Limit: 10}))...)
	}
	require.Equal(t, []string{"last"}, doomed)
	s.obsolete("HERE", files[5])
	s.report(command.JobDone, s.lease(1000)...)
	require.NotEmpty(t, s.doomed(&command.LeaseDeletions{Limit: 10}), "it begins again at the end")
}

// Two files may have had one path before the catalogue refused that, or share one since the path algorithm has changed. The
// stored file goes with the last of them.
func TestSharedFileGoesWithTheLastReplica(t *testing.T) {
	s := newStore(t)
	off, scheme, host, impl, port, prefix, one := false, "davs", "nd.example", "rucio.rse.protocols.gfal.Default", int32(443), "/dav", int32(1)
	done(s, rse.Add, &command.AddRSE{Name: "ND", Uuid: txtest.UUID(9), Settings: &command.RSESettings{Deterministic: &off}})
	done(s, rse.AddProtocol, &command.AddProtocol{Rse: "ND", Protocol: &command.ProtocolSettings{
		Scheme: &scheme, Hostname: &host, Port: &port, Prefix: &prefix, Impl: &impl, Wan: &command.ProtocolPriorities{Read: &one, Write: &one, Delete: &one},
	}})
	kv.PutFeatureLevel(s.tx, kv.Level8)
	add := &command.AddReplicas{Rse: "ND"}
	for name, path := range map[string]string{"a": "/data/f", "b": "/data//f", "c": "/d%61ta/f", "d": "/data/d"} {
		add.Files = append(add.Files, &command.NewFile{Scope: "s", Name: name, Bytes: 10, Pfn: "davs://nd.example:443/dav" + path})
	}
	done(s, catalogue.AddReplicas, add)
	kv.PutFeatureLevel(s.tx, kv.Level9)
	for range 2 {
		s.now++
		_, err := catalogue.BackfillIndexes(s.tx, kv.Stamp{Revision: s.revision, Time: s.now}, &command.IndexLifetimes{Limit: 1000})
		require.NoError(t, err)
	}
	s.obsolete("ND", "b", "d")
	require.Equal(t, []string{"d"}, names(s.doomed(&command.LeaseDeletions{Limit: 10})), "the file of b is that of a")
	_, err := did.Get(s.tx, "s", "b")
	require.Equal(t, command.CodeDIDNotFound, command.CodeOf(err))
	s.obsolete("ND", "a", "c")
	var doomed []*command.Job
	for range 2 {
		doomed = append(doomed, s.doomed(&command.LeaseDeletions{Limit: 10})...)
	}
	require.Equal(t, []string{"c"}, names(doomed))
}

// A replica that is forgotten is no source any more, so the other one stays for the copy that a rule waits for.
func TestForgottenReplicaIsNoSource(t *testing.T) {
	s := newStore(t)
	done(s, rse.SetAttribute, &command.SetRSEAttribute{Rse: "HERE", Key: "lfn2pfn_algorithm", Value: "identity"})
	done(s, rse.Add, &command.AddRSE{Name: "ELSEWHERE", Uuid: txtest.UUID(9)})
	kv.PutFeatureLevel(s.tx, kv.Level8)
	for _, scope := range []string{"user.a", "user.a.b"} {
		done(s, account.AddScope, &command.AddScope{Name: scope, Account: "root"})
	}
	file, twin := &command.NewFile{Scope: "user.a", Name: "b/f", Bytes: 10}, &command.NewFile{Scope: "user.a.b", Name: "f", Bytes: 10}
	done(s, catalogue.AddReplicas, &command.AddReplicas{Rse: "HERE", Files: []*command.NewFile{file, twin}})
	done(s, catalogue.AddReplicas, &command.AddReplicas{Rse: "ELSEWHERE", Files: []*command.NewFile{file}})
	kv.PutFeatureLevel(s.tx, kv.Level9)
	done(s, rule.Add, &command.AddRules{
		Dids: []*command.DIDName{{Scope: file.Scope, Name: file.Name}}, Ids: txtest.UUID(1), Options: &command.RuleOptions{RseExpression: "THERE", Copies: 1},
	})
	c := &command.SetTombstones{}
	for _, element := range []string{"HERE", "ELSEWHERE"} {
		c.Replicas = append(c.Replicas, &command.ReplicaAt{Scope: file.Scope, Name: file.Name, Rse: element})
	}
	done(s, catalogue.SetTombstones, c)
	for range 3 { // each begins at another RSE
		s.doomed(&command.LeaseDeletions{Limit: 10})
		d, err := did.Get(s.tx, file.Scope, file.Name)
		require.NoError(t, err)
		require.True(t, d.HasGoodCopy())
	}
}

// A command looks at a part of the replicas. It says so, and the next one goes on behind them.
func TestReplicasThatStayHideNoOthers(t *testing.T) {
	var files []string
	for i := range 2500 {
		files = append(files, fmt.Sprintf("f%04d", i))
	}
	s := newStore(t, files...)
	s.obsolete("HERE", files...)
	last := files[len(files)-1]
	stay := &command.UpdateReplicaStates{Rse: "HERE"}
	for _, name := range files[:len(files)-1] {
		stay.Files = append(stay.Files, &command.ReplicaChange{Scope: "s", Name: name, State: uint32(command.StateTemporarilyUnavailable)})
	}
	done(s, catalogue.UpdateReplicaStates, stay)
	lease := func() *command.Leased {
		leased := &command.Leased{}
		require.NoError(t, proto.Unmarshal(done(s, job.LeaseDeletions, &command.LeaseDeletions{Limit: 10, Seconds: 60, KeepsLastCopies: true}), leased))
		return leased
	}
	first := lease()
	require.Empty(t, first.Jobs)
	require.True(t, first.More)
	require.Equal(t, []string{last}, names(lease().Jobs))
}

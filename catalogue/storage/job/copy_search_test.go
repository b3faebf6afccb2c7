package job_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/job"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/catalogue/storage/transfer"
	"github.com/dapple-catalogue/dapple/catalogue/txtest"
	"github.com/dapple-catalogue/dapple/command"
)

// protocol lets an RSE be used by a scheme below a prefix.
func (s *store) protocol(element, scheme, host, prefix string) {
	s.t.Helper()
	on := func() *command.ProtocolPriorities {
		return &command.ProtocolPriorities{Read: new(int32(1)), Write: new(int32(1)), Delete: new(int32(1))}
	}
	done(s, rse.AddProtocol, &command.AddProtocol{Rse: element, Protocol: &command.ProtocolSettings{
		Scheme: &scheme, Hostname: &host, Port: new(int32(0)), Prefix: &prefix, Impl: new("rucio.rse.protocols.posix.Default"), Lan: on(), Wan: on(),
	}})
}

// leaseFor leases copies for a mover, and reports whether there may be more.
func (s *store) leaseFor(limit uint32, m *command.Mover) (jobs []*command.Job, more bool) {
	s.t.Helper()
	var leased command.Leased
	require.NoError(s.t, proto.Unmarshal(done(s, job.LeaseCopies, &command.LeaseTransfers{Limit: limit, Seconds: 60, Mover: m}), &leased))
	return leased.Jobs, leased.More
}

// twoSites returns a catalogue with files at HERE that are wanted THERE. Both are folders.
func twoSites(t *testing.T, files ...string) *store {
	s := newStore(t, files...)
	s.protocol("HERE", "file", "localhost", "/here")
	s.protocol("THERE", "file", "localhost", "/there")
	for _, name := range files {
		s.want(name, 3)
	}
	return s
}

func TestMoversGetOnlyWhatTheyCanDo(t *testing.T) {
	s := twoSites(t, "a")
	s.protocol("THERE", "davs", "there.example", "/x")
	for name, m := range map[string]*command.Mover{
		"nothing":           {},
		"only the source":   {Folders: []string{"/here"}},
		"only the copy":     {Folders: []string{"/there"}},
		"a similar name":    {Folders: []string{"/her", "/there"}},
		"another scheme":    {Folders: []string{"/here"}, Schemes: []string{"https"}},
		"another host":      {Folders: []string{"/here"}, Schemes: []string{"davs"}, Hosts: []string{"here.example", "e"}},
		"folders of others": {Folders: []string{"/here", "/there"}, FolderExpression: "HERE"},
	} {
		jobs, more := s.leaseFor(9, m)
		require.Empty(t, jobs, name)
		require.False(t, more)
	}
	for name, m := range map[string]*command.Mover{
		"does not say it": nil,
		"both folders":    {Folders: []string{"/here/", "/there"}},
		"a folder above":  {Folders: []string{"/"}},
		"its RSEs":        {Folders: []string{"/here", "/there"}, FolderExpression: "HERE|THERE"},
		"a server":        {Folders: []string{"/here"}, Schemes: []string{"davs"}, Hosts: []string{".example"}},
		"all servers":     {Folders: []string{"/here"}, Schemes: []string{"davs"}},
	} {
		s.now += 3600 * second
		jobs, _ := s.leaseFor(9, m)
		require.Len(t, jobs, 1, name)
		copies, err := job.Copies(s.tx, jobs, m)
		require.NoError(t, err)
		require.Len(t, copies[0].Sources, 1)
		require.NotEmpty(t, copies[0].PFNs)
		s.report(command.JobReturned, jobs...)
	}
}

// A mover may have only a part of an RSE in its folders.
func TestFoldersWithinAnRSE(t *testing.T) {
	s := newStore(t)
	done(s, rse.SetAttribute, &command.SetRSEAttribute{Rse: "THERE", Key: "lfn2pfn_algorithm", Value: "identity"})
	done(s, rse.SetAttribute, &command.SetRSEAttribute{Rse: "HERE", Key: "lfn2pfn_algorithm", Value: "identity"})
	done(s, catalogue.AddReplicas, &command.AddReplicas{Rse: "HERE", Files: []*command.NewFile{
		{Scope: "s", Name: "one/a", Bytes: 1}, {Scope: "s", Name: "two/b", Bytes: 1},
	}})
	s.protocol("HERE", "file", "localhost", "/")
	s.protocol("THERE", "file", "localhost", "/there")
	s.want("one/a", 3)
	s.want("two/b", 3)
	jobs, _ := s.leaseFor(9, &command.Mover{Folders: []string{"/there", "/s/two"}})
	require.Equal(t, []string{"two/b"}, names(jobs))
}

// Jobs that a mover cannot do never keep it from finding the others, however many there are.
func TestSearchGoesOnBehindWhatDoesNotFit(t *testing.T) {
	s := newStore(t)
	done(s, rse.Add, &command.AddRSE{Name: "FAR", Uuid: txtest.UUID(3)})
	s.protocol("HERE", "file", "localhost", "/here")
	s.protocol("THERE", "file", "localhost", "/there")
	s.protocol("FAR", "file", "localhost", "/far")
	add := func(element string, first, n int) {
		c := &command.AddReplicas{Rse: element}
		var files []*command.DIDName
		for i := first; i < first+n; i++ {
			name := fmt.Sprintf("%s%04d", element, i)
			c.Files = append(c.Files, &command.NewFile{Scope: "s", Name: name, Bytes: 1})
			files = append(files, &command.DIDName{Scope: "s", Name: name})
		}
		done(s, catalogue.AddReplicas, c)
		var ids []byte
		for i := first; i < first+n; i++ {
			ids = fmt.Appendf(ids, "%-5s%011d", element, i)
		}
		done(s, rule.Add, &command.AddRules{Dids: files, Ids: ids, Options: &command.RuleOptions{RseExpression: "THERE", Copies: 1}})
	}
	for part := range 3 { // more than that, and the leader would do the rest
		add("FAR", 400*part, 400)
	}
	s.now += second
	add("HERE", 0, 3)
	m := &command.Mover{Folders: []string{"/here", "/there"}}
	var found []string
	commands := 0
	for more := true; more; commands++ {
		jobs, searching := s.leaseFor(2, m)
		found = append(found, names(jobs)...)
		more = searching || len(jobs) > 0
		require.Less(t, commands, 10)
	}
	require.Equal(t, []string{"HERE0000", "HERE0001", "HERE0002"}, found)
	require.Greater(t, commands, 3, "a command looks at a part")
	jobs, _ := s.leaseFor(1000, &command.Mover{Folders: []string{"/far", "/there"}})
	require.True(t, len(jobs) == 1000, "the others can be had by another mover")
}

// A copy waits for a mover that has its source or destination in a folder, if there is one, but not for long.
func TestNearestMoverGoesFirst(t *testing.T) {
	s := twoSites(t)
	s.protocol("HERE", "davs", "here.example", "/x")
	s.protocol("THERE", "davs", "there.example", "/x")
	near := &command.Mover{Folders: []string{"/here"}, Schemes: []string{"davs"}}
	far := &command.Mover{Schemes: []string{"davs"}}
	add := func(name string) {
		done(s, catalogue.AddReplicas, &command.AddReplicas{Rse: "HERE", Files: []*command.NewFile{{Scope: "s", Name: name, Bytes: 1}}})
		s.want(name, 3)
	}
	count := func(m *command.Mover) int {
		jobs, _ := s.leaseFor(9, m)
		return len(jobs)
	}
	add("a")
	require.Equal(t, 1, count(far), "no mover is nearer")
	require.Zero(t, count(near))
	add("b")
	require.Zero(t, count(far), "it is left to the other one")
	require.Equal(t, 1, count(near))
	add("c")
	s.now += 30 * second
	require.Equal(t, 1, count(far), "the other one is busy")
	s.now += 600 * second
	add("d")
	require.Equal(t, 4, count(far), "the other one has not asked for long, and its leases have ended")
}

func TestReapersGetOnlyWhatTheyCanDo(t *testing.T) {
	s := twoSites(t)
	done(s, catalogue.AddReplicas, &command.AddReplicas{Rse: "HERE", Files: []*command.NewFile{{Scope: "s", Name: "old", Bytes: 1, Tombstone: did.Obsolete}}})
	require.Empty(t, s.doomed(&command.LeaseDeletions{Mover: &command.Mover{Folders: []string{"/there"}, Schemes: []string{"davs"}}}))
	jobs := s.doomed(&command.LeaseDeletions{Mover: &command.Mover{Folders: []string{"/here"}}})
	require.Equal(t, []string{"old"}, names(jobs))
	deletions, err := job.GuardedDeletions(s.tx, jobs, nil)
	require.NoError(t, err)
	require.Len(t, deletions, 1)
}

func TestMoversThatSayTooMuch(t *testing.T) {
	s := newStore(t)
	for code, m := range map[command.Code]*command.Mover{
		command.CodeTooManyItems:         {Folders: make([]string, 101)},
		command.CodeInvalidObject:        {Hosts: []string{"a\nb"}},
		command.CodeInvalidRSEExpression: {FolderExpression: "(("},
	} {
		_, err := try(s, job.LeaseCopies, &command.LeaseTransfers{Mover: m})
		require.Equal(t, code, command.CodeOf(err))
		_, err = try(s, job.LeaseDeletions, &command.LeaseDeletions{Mover: m})
		require.Equal(t, code, command.CodeOf(err))
	}
}

// clock stores the log time, as the state machine does after each entry.
func (s *store) clock() { kv.PutClock(s.tx, s.revision, s.now) }

// obstacle returns why no mover makes the copy of a file.
func (s *store) obstacle(name string) string {
	s.t.Helper()
	o, err := transfer.NewObstacles(s.tx)
	require.NoError(s.t, err)
	d, err := did.Get(s.tx, "s", name)
	require.NoError(s.t, err)
	r, err := transfer.MustLoad(s.tx, s.rule(1).DID, s.replica(name, "THERE").RSE)
	require.NoError(s.t, err)
	route, err := r.Route(s.tx, d, &command.Job{Scope: "s", Name: name})
	require.NoError(s.t, err)
	return o.Of(route)
}

func TestWhatNoMoverCanDo(t *testing.T) {
	s := twoSites(t, "a")
	s.clock()
	require.Equal(t, "no mover has asked for work yet: start one with `dapple mover`", s.obstacle("a"))
	s.leaseFor(9, &command.Mover{Folders: []string{"/here"}, Schemes: []string{"davs"}})
	s.clock()
	require.Equal(t, "no mover can copy from HERE to THERE: none has the folder /there of THERE", s.obstacle("a"))
	s.leaseFor(9, &command.Mover{Folders: []string{"/there"}})
	s.clock()
	require.Equal(t, "no mover can copy from HERE to THERE: none that can write there has the folder /here of HERE", s.obstacle("a"))
	jobs, _ := s.leaseFor(9, &command.Mover{Folders: []string{"/there", "/here"}})
	require.Len(t, jobs, 1)
	s.report(command.JobReturned, jobs...)
	s.clock()
	require.Empty(t, s.obstacle("a"))
	s.now += 3600 * second
	s.clock()
	require.Contains(t, s.obstacle("a"), "no mover has asked for work since 1970-01-01 00:16 UTC")
	s.leaseFor(9, &command.Mover{Folders: []string{"/there"}})
	s.clock()
	require.Contains(t, s.obstacle("a"), "no mover that can copy from HERE to THERE has asked for work since 1970-01-01 00:16 UTC")
	jobs, _ = s.leaseFor(9, nil)
	require.Len(t, jobs, 1)
	s.report(command.JobReturned, jobs...)
	s.clock()
	require.Empty(t, s.obstacle("a"), "a mover that does not say what it can do may be able to")
}

// The records of movers are bounded, and an idle mover writes one a minute at most.
func TestMoversAreRemembered(t *testing.T) {
	s := newStore(t)
	m := &command.Mover{Folders: []string{"/here"}}
	all := func() []*transfer.Mover {
		movers, err := transfer.Movers(s.tx)
		require.NoError(t, err)
		return movers
	}
	s.leaseFor(9, m)
	first := all()[0].Asked
	s.now += 50 * second
	s.leaseFor(9, m)
	require.Equal(t, first, all()[0].Asked)
	s.now += 10 * second
	s.leaseFor(9, m)
	require.Greater(t, all()[0].Asked, first)
	for i := range 120 {
		s.leaseFor(9, &command.Mover{Folders: []string{fmt.Sprint("/", i)}})
	}
	require.Len(t, all(), 100)
	s.now += 3600 * second
	s.leaseFor(9, &command.Mover{Folders: []string{"/new"}})
	require.Len(t, all(), 100)
	newest := 0
	for _, one := range all() {
		if one.Asked > s.now-10*second {
			newest++
			require.Equal(t, []string{"/new"}, one.Folders)
		}
	}
	require.Equal(t, 1, newest)
}

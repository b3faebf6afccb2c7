package job_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/job"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/catalogue/storage/transfer"
	"github.com/dapple-catalogue/dapple/catalogue/txtest"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// limitCopies sets a limit of copies at a time.
func (s *store) limitCopies(direction transfer.Direction, expression, activity string, copies int64) {
	s.t.Helper()
	done(s, transfer.SetLimit, &command.SetTransferLimit{
		RseExpression: expression, Activity: activity, Direction: uint32(direction), MaxTransfers: &copies,
	})
}

// wantMany makes a rule for copies of files at an RSE, for an activity.
func (s *store) wantMany(element, activity string, names ...string) {
	s.t.Helper()
	c := &command.AddRules{Options: &command.RuleOptions{RseExpression: element, Copies: 1, Activity: activity}}
	for _, name := range names {
		s.ids++
		c.Dids = append(c.Dids, &command.DIDName{Scope: "s", Name: name})
		c.Ids = append(c.Ids, txtest.UUID(s.ids)...)
	}
	done(s, rule.Add, c)
}

// many returns so many names.
func many(prefix string, n int) (names []string) {
	for i := range n {
		names = append(names, fmt.Sprintf("%s%02d", prefix, i))
	}
	return names
}

func TestLimitOfCopiesToAnRSE(t *testing.T) {
	s := newStore(t, many("f", 6)...)
	s.wantMany("THERE", "", many("f", 6)...)
	s.limitCopies(transfer.ToRSE, "THERE", "", 2)
	first := s.lease(10)
	require.Equal(t, []string{"f00", "f01"}, names(first))
	require.Empty(t, s.lease(10))

	s.report(command.JobDone, first[0])
	require.Equal(t, []string{"f02"}, names(s.lease(10)), "a copy has ended")
	s.now += 60 * second
	require.Len(t, s.lease(10), 2, "the mover has died")
	s.report(command.JobDone, first[1])

	s.limitCopies(transfer.ToRSE, "THERE", "", 0)
	require.Empty(t, s.lease(10), "none may run")
	done(s, transfer.DeleteLimit, &command.DeleteTransferLimit{RseExpression: "THERE", Direction: uint32(transfer.ToRSE)})
	require.NotEmpty(t, s.lease(10))
}

func TestLimitOfAnActivity(t *testing.T) {
	s := newStore(t, append(many("a", 5), many("b", 5)...)...)
	s.wantMany("THERE", "Analysis", many("a", 5)...)
	s.wantMany("THERE", "Production", many("b", 5)...)
	s.limitCopies(transfer.ToRSE, "*", "Analysis", 1)
	s.limitCopies(transfer.ToRSE, "THERE", "", 4)
	jobs := s.lease(10)
	require.Equal(t, []string{"a00", "b00", "b01", "b02"}, names(jobs), "others do not wait for the activity")
	s.report(command.JobReturned, jobs...)
	require.Len(t, s.lease(10), 4)
}

// A copy comes from the next RSE if the nearest one may send no more.
func TestLimitOfCopiesFromAnRSE(t *testing.T) {
	s := newStore(t, "a", "b", "c", "d")
	for i, name := range []string{"OTHER", "THIRD"} {
		done(s, rse.Add, &command.AddRSE{Name: name, Uuid: txtest.UUID(byte(i + 3))})
	}
	for _, name := range []string{"HERE", "OTHER"} {
		s.readableAt(name)
	}
	done(s, catalogue.AddReplicas, &command.AddReplicas{Rse: "OTHER", Files: []*command.NewFile{{Scope: "s", Name: "d", Bytes: 10}}})
	s.limitCopies(transfer.FromRSE, "HERE", "", 1)
	s.wantMany("THERE", "", "a", "b", "c", "d")
	jobs := s.lease(10)
	require.Equal(t, []string{"a", "d"}, names(jobs))
	copies, err := job.Copies(s.tx, jobs, nil)
	require.NoError(t, err)
	require.Equal(t, "HERE", copies[0].Sources[0].RSE)
	require.Equal(t, "OTHER", copies[1].Sources[0].RSE)
	s.report(command.JobDone, jobs...)
	jobs = s.lease(10)
	require.Equal(t, []string{"b"}, names(jobs))

	s.now += 61 * second
	done(s, job.LeaseCopies, &command.LeaseTransfers{RseExpression: "HERE"})
	done(s, job.RenewLeases, &command.RenewLeases{Jobs: jobs, Seconds: 60})
	require.Empty(t, s.lease(10), "the copy of b goes on")
}

// A limit of links counts the copies from one RSE to another. The others of both RSEs go on.
func TestLimitOfALink(t *testing.T) {
	s := newStore(t, "a", "b", "c", "d")
	for i, name := range []string{"OTHER", "THIRD"} {
		done(s, rse.Add, &command.AddRSE{Name: name, Uuid: txtest.UUID(byte(i + 3))})
	}
	s.readableAt("HERE")
	s.readableAt("OTHER")
	done(s, catalogue.AddReplicas, &command.AddReplicas{Rse: "OTHER", Files: []*command.NewFile{{Scope: "s", Name: "d", Bytes: 10}}})
	s.wantMany("THERE", "", "a", "b", "d")
	s.wantMany("THIRD", "", "c")
	one, speed := int64(1), uint64(1)
	link := &command.SetTransferLimit{RseExpression: "THERE|THIRD", SourceExpression: "HERE", Direction: uint32(transfer.ToRSE), MaxTransfers: &one}
	done(s, transfer.SetLimit, link)
	jobs := s.lease(10)
	require.ElementsMatch(t, []string{"a", "c", "d"}, names(jobs), "d comes from OTHER")
	limits, err := kv.Collect(transfer.Limits(s.tx))
	require.NoError(t, err)
	use, err := transfer.ReadUse(s.tx)
	require.NoError(t, err)
	all, err := kv.Collect(rse.All(s.tx))
	require.NoError(t, err)
	here, err := rse.Get(s.tx, "HERE")
	require.NoError(t, err)
	running, waiting := use.Of(limits[0], all, []*rse.RSE{here})
	require.Equal(t, []uint64{2, 0}, []uint64{running, waiting})

	s.report(command.JobDone, jobs...)
	jobs = s.lease(10)
	require.Equal(t, []string{"b"}, names(jobs))
	s.report(command.JobReturned, jobs...)
	link.MaxTransfers, link.BytesPerSecond = nil, &speed
	done(s, transfer.SetLimit, link)
	s.wantMany("THIRD", "", "a", "b")
	require.Len(t, s.lease(10), 2, "one on each link")
	s.now += 61 * second
	require.Len(t, s.lease(10), 2, "the mover has died")
	done(s, transfer.DeleteLimit, &command.DeleteTransferLimit{RseExpression: link.RseExpression, SourceExpression: "HERE", Direction: link.Direction})
	require.Len(t, s.lease(10), 1)
}

// An RSE that a mover cannot read is no source for it, however near.
func TestLimitOfTheSourcesOfAMover(t *testing.T) {
	s := newStore(t, "a", "b")
	done(s, rse.Add, &command.AddRSE{Name: "OTHER", Uuid: txtest.UUID(3)})
	s.protocol("HERE", "file", "localhost", "/here")
	s.readableAt("OTHER")
	s.readableAt("THERE")
	done(s, catalogue.AddReplicas, &command.AddReplicas{Rse: "OTHER", Files: []*command.NewFile{
		{Scope: "s", Name: "a", Bytes: 10}, {Scope: "s", Name: "b", Bytes: 10},
	}})
	s.limitCopies(transfer.FromRSE, "OTHER", "", 1)
	s.wantMany("THERE", "", "a", "b")
	jobs, _ := s.leaseFor(10, &command.Mover{Schemes: []string{"davs"}})
	require.Equal(t, []string{"a"}, names(jobs))
}

// readableAt adds a protocol to an RSE.
func (s *store) readableAt(name string) {
	s.t.Helper()
	scheme, host, prefix, impl, port, first := "davs", "dav.example", "/x", "rucio.rse.protocols.gfal.Default", int32(443), int32(1)
	all := &command.ProtocolPriorities{Read: &first, Write: &first, Delete: &first}
	done(s, rse.AddProtocol, &command.AddProtocol{Rse: name, Protocol: &command.ProtocolSettings{
		Scheme: &scheme, Hostname: &host, Port: &port, Prefix: &prefix, Impl: &impl, Wan: all, Lan: all,
	}})
}

// Copies that may not run yet are skipped, however many there are.
func TestCopiesBehindManyThatWaitForASource(t *testing.T) {
	s := newStore(t, many("a", 40)...)
	done(s, rse.Add, &command.AddRSE{Name: "OTHER", Uuid: txtest.UUID(3)})
	s.readableAt("HERE")
	s.readableAt("OTHER")
	done(s, catalogue.AddReplicas, &command.AddReplicas{Rse: "OTHER", Files: []*command.NewFile{{Scope: "s", Name: "z", Bytes: 10}}})
	s.wantMany("THERE", "", append(many("a", 40), "z")...)
	s.limitCopies(transfer.FromRSE, "HERE", "", 0)
	require.Equal(t, []string{"z"}, names(s.lease(10)))
}

// Many copies that wait for their source do not keep those to another RSE. Once they may run, they do not wait for all others.
func TestCopiesThatWereManyToPass(t *testing.T) {
	testrun.Slow(t)
	waiting, others := many("a", 1200), many("z", 20)
	s := newStore(t, waiting...)
	for i, name := range []string{"OTHER", "WEST"} {
		done(s, rse.Add, &command.AddRSE{Name: name, Uuid: txtest.UUID(byte(i + 3))})
	}
	s.readableAt("HERE")
	s.readableAt("OTHER")
	c := &command.AddReplicas{Rse: "OTHER"}
	for _, name := range others {
		c.Files = append(c.Files, &command.NewFile{Scope: "s", Name: name, Bytes: 10})
	}
	done(s, catalogue.AddReplicas, c)
	s.wantAll("THERE", waiting[:600]...)
	s.wantAll("THERE", waiting[600:]...)
	s.wantAll("THERE", others...)
	s.wantAll("WEST", "z00")
	s.limitCopies(transfer.FromRSE, "HERE", "", 0)
	require.Equal(t, []string{"z00"}, names(s.lease(10)), "the one to WEST")

	var first []*command.Job
	for range 3 {
		first = append(first, s.lease(1)...)
	}
	require.NotEmpty(t, first)
	s.limitCopies(transfer.ToRSE, "THERE", "", 1)
	require.Empty(t, s.lease(1))
	s.report(command.JobDone, first...)
	require.Len(t, s.lease(1), 1, "the search goes on where it was")
	done(s, transfer.DeleteLimit, &command.DeleteTransferLimit{RseExpression: "HERE", Direction: uint32(transfer.FromRSE)})
	s.now += 11 * 60 * second
	require.Equal(t, byte('a'), s.lease(1)[0].Name[0])
}

// A link that may carry few copies at a time does not stand idle because another activity is at its limit.
func TestLinkIsBusyWhileAnotherActivityWaits(t *testing.T) {
	testrun.Slow(t)
	waiting := many("a", 960) // a few more than a command passes
	s := newStore(t, append(waiting, "b")...)
	s.readableAt("HERE")
	s.wantAll("THERE", waiting[:480]...)
	s.wantAll("THERE", waiting[480:]...)
	s.wantMany("THERE", "Analysis", "b")
	s.limitCopies(transfer.ToRSE, "THERE", "Analysis", 0)
	five := int64(5)
	done(s, transfer.SetLimit, &command.SetTransferLimit{RseExpression: "THERE", SourceExpression: "HERE", Direction: uint32(transfer.ToRSE), MaxTransfers: &five})
	idle := 0 // commands in a row
	for range 15 {
		jobs := s.lease(100)
		if idle++; len(jobs) > 0 {
			idle = 0
			s.report(command.JobDone, jobs...)
		}
		require.Less(t, idle, 2)
	}
}

// Limits with long expressions count for more than the number of sources, once for each RSE.
func TestLongLimitsOfSourcesCount(t *testing.T) {
	s := newStore(t, "a", "b")
	s.readableAt("HERE")
	s.wantMany("THERE", "", "a", "b")
	long, endless := strings.Repeat("|key=value", 24), int64(transfer.Endless)
	for i := range 10 { // 4,890 bytes
		done(s, transfer.SetLimit, &command.SetTransferLimit{
			RseExpression: "THERE" + long, SourceExpression: "HERE" + long, Activity: fmt.Sprint(i), Direction: uint32(transfer.ToRSE), MaxTransfers: &endless,
		})
	}
	mover, err := transfer.NewMover(nil, "")
	require.NoError(t, err)
	leases, err := transfer.NewLeases(s.tx, kv.Stamp{Revision: s.revision + 1, Time: s.now, Issuer: "root"}, s.now+60*second, mover)
	require.NoError(t, err)
	there, err := rse.Get(s.tx, "THERE")
	require.NoError(t, err)
	waiting, err := leases.WaitingFrom(there, nil)
	require.NoError(t, err)
	for i, compared := range []int{1 + 4, 1 + 4 + 1} {
		file, found, err := waiting.Next()
		require.NoError(t, err)
		require.True(t, found)
		given, err := waiting.Give(file, &command.Job{Scope: "s", Name: []string{"a", "b"}[i], Rse: "THERE"})
		require.NoError(t, err)
		require.True(t, given)
		require.Equal(t, compared, leases.Compared)
	}
}

// wantAll makes a rule for each of many files.
func (s *store) wantAll(element string, names ...string) {
	s.t.Helper()
	s.ids++
	c := &command.AddRules{Options: &command.RuleOptions{RseExpression: element, Copies: 1}}
	for i, name := range names {
		c.Dids = append(c.Dids, &command.DIDName{Scope: "s", Name: name})
		c.Ids = append(append(c.Ids, make([]byte, 13)...), s.ids, byte(i>>8), byte(i))
	}
	done(s, rule.Add, c)
}

// 10 bytes per second are 60 files of 10 bytes in a minute.
func TestLimitOfSpeed(t *testing.T) {
	files := many("f", 99)
	s := newStore(t, files...)
	s.wantMany("THERE", "", files...)
	s.limitSpeed(10)
	first := s.lease(1000)
	require.Len(t, first, 61)
	s.report(command.JobDone, first...)
	require.Empty(t, s.lease(1000))
	s.now += 10 * second
	require.Len(t, s.lease(1000), 10)
}

// limitSpeed sets a limit in bytes per second for copies to THERE.
func (s *store) limitSpeed(speed uint64) {
	s.t.Helper()
	done(s, transfer.SetLimit, &command.SetTransferLimit{RseExpression: "THERE", Direction: uint32(transfer.ToRSE), BytesPerSecond: &speed})
}

// Bytes that were not copied do not count, and a new speed limit also applies to jobs that movers already hold.
func TestLimitOfSpeedThatWasTooLow(t *testing.T) {
	files := many("f", 99)
	s := newStore(t, files...)
	s.wantMany("THERE", "", files...)
	s.limitSpeed(1)
	first := s.lease(1000)
	require.Len(t, first, 7)
	require.Empty(t, s.lease(1000))
	s.report(command.JobReturned, first...)
	require.Len(t, s.lease(1000), 7)
	s.now += 61 * second
	require.Len(t, s.lease(1000), 7, "the mover has died")
	require.Empty(t, s.lease(1000))
	s.limitSpeed(10)
	require.NotEmpty(t, s.lease(1000))
}

func TestActivitiesGetTheirShares(t *testing.T) {
	for _, shared := range []bool{false, true} {
		s := newStore(t, append(many("a", 90), many("b", 90)...)...)
		s.wantMany("THERE", "Analysis", many("a", 90)...)
		s.wantMany("THERE", "Production", many("b", 90)...)
		if shared {
			for activity, share := range map[string]string{"Production": "3", "Elsewhere": "100"} {
				done(s, catalogue.SetSetting, &command.SetSetting{Setting: &command.Setting{Name: transfer.SettingActivityShare + activity, Value: share}})
			}
		}
		count := map[byte]int{}
		for range 10 {
			for _, job := range s.lease(8) {
				count[job.Name[0]]++
			}
		}
		if shared {
			require.InDelta(t, 60, count['b'], 6)
			require.Len(t, s.lease(1000), 100, "without others, an activity gets everything")
		} else {
			require.Equal(t, map[byte]int{'a': 80}, count, "the oldest come first")
		}
	}
}

// Requests from before kv.Level9 stand in one queue for all activities.
func TestOldRequestsKeepTheirTurn(t *testing.T) {
	s := newStore(t, "a", "b", "c", "d")
	kv.PutFeatureLevel(s.tx, kv.Level8)
	s.wantMany("THERE", "Analysis", "a", "b", "c")
	old := s.lease(1)
	require.Equal(t, []string{"a"}, names(old))
	kv.PutFeatureLevel(s.tx, kv.Level9)
	s.wantMany("THERE", "Production", "d")
	s.limitCopies(transfer.ToRSE, "THERE", "Analysis", 1)
	require.Equal(t, []string{"b", "d"}, names(s.lease(10)))
	s.report(command.JobDone, old...)
	require.Equal(t, command.StateAvailable, s.replica("a", "THERE").State)
	s.now += 60 * second
	require.Equal(t, []string{"c", "d"}, names(s.lease(10)), "b was tried later")
}

func TestLimitsNeedSenseAndPermission(t *testing.T) {
	s := newStore(t)
	copies := int64(-2)
	for name, c := range map[string]*command.SetTransferLimit{
		"no expression": {Direction: 'D'}, "no RSE": {RseExpression: "NOWHERE", Direction: 'D'},
		"no direction": {RseExpression: "HERE"}, "a wide direction": {RseExpression: "HERE", Direction: 'D' + 256},
		"no number": {RseExpression: "HERE", Direction: 'D', MaxTransfers: &copies}, "no source": {RseExpression: "HERE", Direction: 'D', SourceExpression: "NOWHERE"},
		"links from a source": {RseExpression: "HERE", Direction: 'S', SourceExpression: "THERE"}, "no text": {RseExpression: "HERE", Direction: 'D', Activity: "a\x00b"},
	} {
		_, err := try(s, transfer.SetLimit, c)
		require.NotEqual(t, command.CodeOK, command.CodeOf(err), name)
	}
	s.issuer = "joe"
	_, err := try(s, transfer.SetLimit, &command.SetTransferLimit{RseExpression: "HERE", Direction: 'D'})
	require.Equal(t, command.CodeAccessDenied, command.CodeOf(err))
	_, err = try(s, transfer.DeleteLimit, &command.DeleteTransferLimit{RseExpression: "HERE", Direction: 'D'})
	require.Equal(t, command.CodeAccessDenied, command.CodeOf(err))
}

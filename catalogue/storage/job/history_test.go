package job_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/job"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/catalogue/storage/transfer"
	"github.com/dapple-catalogue/dapple/catalogue/txtest"
	"github.com/dapple-catalogue/dapple/command"
)

// tries returns what the history of an RSE has, the last one first.
func (s *store) tries(element string, done bool) []*transfer.Try {
	s.t.Helper()
	at, err := rse.Get(s.tx, element)
	require.NoError(s.t, err)
	all, err := kv.Collect(transfer.Tries(s.tx, at.ID, done))
	require.NoError(s.t, err)
	return all
}

// readable gives HERE a protocol, so that copies have a source.
func (s *store) readable() uint32 {
	s.t.Helper()
	done(s, rse.AddProtocol, &command.AddProtocol{Rse: "HERE", Protocol: &command.ProtocolSettings{
		Scheme: proto.String("davs"), Hostname: proto.String("here"), Port: proto.Int32(443), Prefix: proto.String("/"),
		Impl: proto.String("x"), Wan: &command.ProtocolPriorities{Read: proto.Int32(1)},
	}})
	here, err := rse.Get(s.tx, "HERE")
	require.NoError(s.t, err)
	return here.ID
}

func TestHistoryHasEveryTry(t *testing.T) {
	s := newStore(t, "a", "b")
	here := s.readable()
	s.want("a", 3)
	asker := s.rule(1)
	s.report(command.JobFailed, s.lease(1)...)
	s.now += 60 * second
	s.report(command.JobReturned, s.lease(1)...)
	s.report(command.JobDone, s.lease(1)...)

	failed, copied := s.tries("THERE", false), s.tries("THERE", true)
	require.Len(t, failed, 1, "what was returned has not been tried")
	require.Len(t, copied, 1)
	require.Equal(t, "disk full", failed[0].Error)
	require.Zero(t, failed[0].Attempts)
	require.Empty(t, copied[0].Error, "the copy is there")
	require.EqualValues(t, 1, copied[0].Attempts)
	require.Equal(t, failed[0].ID(), copied[0].PreviousID())
	require.NotEqual(t, failed[0].ID(), copied[0].ID())
	for _, try := range append(failed, copied...) {
		require.Equal(t, "a", try.File.Name)
		require.Equal(t, here, try.Source)
		require.Equal(t, asker.ID, try.RuleID)
		require.EqualValues(t, 10, try.Bytes)
	}
	last, err := transfer.LastTry(s.tx, copied[0].File, copied[0].RSE)
	require.NoError(t, err)
	require.True(t, last.Done)
	last, err = transfer.LastTry(s.tx, kv.Ref{Scope: copied[0].File.Scope, Name: "b"}, copied[0].RSE)
	require.NoError(t, err)
	require.Nil(t, last)
}

// A file that is registered costs the history nothing, and neither does a rule that is taken back.
func TestHistoryHasOnlyTries(t *testing.T) {
	s := newStore(t, "a")
	s.want("a", 3)
	done(s, rule.Update, &command.UpdateRule{Id: txtest.UUID(1), Lifetime: proto.Int64(0)})
	require.Empty(t, s.tries("THERE", false))
	require.Empty(t, s.tries("THERE", true))
}

func TestClustersOfLevel8KeepNoHistory(t *testing.T) {
	s := newStore(t, "a", "b")
	s.readable()
	kv.PutFeatureLevel(s.tx, kv.Level8)
	s.want("a", 3)
	s.want("b", 3)
	s.report(command.JobFailed, s.lease(1)...)
	s.report(command.JobDone, s.lease(1)...)
	require.Empty(t, s.tries("THERE", false))
	require.Empty(t, s.tries("THERE", true))
}

func TestLoadOfLinks(t *testing.T) {
	s := newStore(t, "a", "b", "c")
	here := s.readable()
	const activity = "User Subscriptions"
	load := func() *transfer.LinkLoad {
		v := s.tx.Clone()
		kv.PutClock(v, 1, s.now+1)
		all, err := kv.Collect(transfer.LinkLoads(v))
		require.NoError(t, err)
		if len(all) == 0 {
			return nil
		}
		require.Len(t, all, 1)
		return all[0]
	}
	s.want("a", 3)
	s.want("b", 3)
	s.report(command.JobFailed, s.lease(1)...)
	s.report(command.JobDone, s.lease(1)...)
	expected := []transfer.ActivityLoad{{Activity: activity, Done: 1, Bytes: 10, Failed: 1}}
	require.Equal(t, here, load().Source)
	require.Equal(t, expected, load().Hour)
	require.Equal(t, expected, load().SixHours)

	s.now += 2 * 3600 * second
	s.report(command.JobDone, s.lease(1)...)
	require.Equal(t, []transfer.ActivityLoad{{Activity: activity, Done: 1, Bytes: 10}}, load().Hour)
	require.Equal(t, []transfer.ActivityLoad{{Activity: activity, Done: 2, Bytes: 20, Failed: 1}}, load().SixHours)
	s.now += 7 * 3600 * second
	require.Nil(t, load())
}

// The oldest tries make room for later ones, and failures are kept apart from what is done.
func TestHistoryIsBounded(t *testing.T) {
	s := newStore(t)
	for i := range 5003 {
		require.NoError(t, transfer.KeepTry(s.tx, &transfer.Try{
			Request: transfer.Request{File: kv.Ref{Scope: 1, Name: fmt.Sprint(i)}, RSE: 2, Activity: fmt.Sprint(i)},
			Source:  1, Done: i > 0, Ended: 1,
		}))
	}
	copied := s.tries("THERE", true)
	require.Len(t, copied, 5000)
	require.Equal(t, "5002", copied[0].File.Name)
	require.Equal(t, "3", copied[4999].File.Name)
	require.Len(t, s.tries("THERE", false), 1)
	loads, err := kv.Collect(transfer.LinkLoads(s.tx))
	require.NoError(t, err)
	require.Len(t, loads[0].Hour, 33, "the rest counts as one activity")
}

// The queue tells since when a copy waits for a mover. Leased copies and those in a pause after a failure do not wait.
func TestStateOfAQueue(t *testing.T) {
	s := newStore(t, "a", "b", "c")
	s.readable()
	there, err := rse.Get(s.tx, "THERE")
	require.NoError(t, err)
	state := func() transfer.QueueState {
		t.Helper()
		q, err := transfer.LoadQueueState(s.tx, there.ID, s.now)
		require.NoError(t, err)
		return q
	}
	require.Zero(t, state())
	s.want("a", 3)
	first := s.now
	s.now += 10 * second
	s.want("b", 5)
	require.Equal(t, transfer.QueueState{Counts: transfer.Counts{Waiting: 2}, ReadySince: first}, state(), "b is more urgent, a waits for longer")

	jobs := s.lease(2)
	require.Zero(t, state().ReadySince)
	require.EqualValues(t, 2, state().Leased)
	s.now += 100 * second
	require.Equal(t, s.now-40*second, state().ReadySince, "the leases have ended")

	done(s, job.ReportCopies, &command.ReportTransfers{Reports: []*command.JobReport{
		{Job: jobs[0], Outcome: uint32(command.JobDone)},
		{Job: jobs[1], Outcome: uint32(command.JobFailed), Cause: uint32(command.CauseNoRoom), Reason: "no space"},
	}})
	q := state()
	require.Zero(t, q.ReadySince)
	require.Equal(t, transfer.Counts{Failed: 1}, q.Counts)
	require.Equal(t, transfer.Totals{Tries: 1, Bytes: 10}, q.Copied)
	require.Equal(t, transfer.Totals{Tries: 1, Failed: transfer.Failures{command.CauseNoRoom: 1}}, q.Failures)
	require.Equal(t, command.CauseNoRoom, s.tries("THERE", false)[0].Cause)

	all := s.lastDays()
	require.Len(t, all, 2, "the mover did not name the source of the copy; that of a failure is the nearest")
	require.Equal(t, transfer.Failures{command.CauseNoRoom: 1}, all[1].Failed)
}

// lastDays returns what movers did on all links.
func (s *store) lastDays() []transfer.Day {
	s.t.Helper()
	all, err := kv.Collect(transfer.LastDays(s.tx, s.now))
	require.NoError(s.t, err)
	return all
}

package replication

import (
	"runtime"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
	"weak"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"
)

// Entries for a peer whose heartbeats fail do not fail too, which would lengthen Raft's pause. They wait for its return.
func TestEntriesWaitForAnAbsentPeer(t *testing.T) {
	r := startLone(t, nil)
	r.lead()
	gone := tcpTransport(t)
	require.NoError(t, gone.Close())
	heartbeat := func(at raft.ServerAddress) error {
		return r.own.AppendEntries("b", at, &raft.AppendEntriesRequest{Term: r.CurrentTerm()}, &raft.AppendEntriesResponse{})
	}
	for _, end := range []func(){
		func() { require.NoError(t, heartbeat(r.peer.LocalAddr())) },
		func() { require.NoError(t, r.RemoveServer("b", 0, time.Minute).Error()) },
	} {
		require.Error(t, heartbeat(gone.LocalAddr()))
		sent, began := make(chan error, 1), time.Now()
		go func() {
			q := &raft.AppendEntriesRequest{Term: r.CurrentTerm(), PrevLogEntry: 1}
			sent <- r.own.AppendEntries("b", r.peer.LocalAddr(), q, &raft.AppendEntriesResponse{})
		}()
		require.Never(t, func() bool { return len(sent) > 0 }, 4*absencePoll, absencePoll)
		require.Eventually(t, func() bool { return r.own.progress.Get("b").Answered.After(began) }, time.Minute, absencePoll)
		end()
		require.NoError(t, <-sent)
	}
}

func TestRefusalsHaveAFixedPause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		pause := func(r raft.AppendEntriesResponse) (time.Duration, bool) {
			began := time.Now()
			paceRefusal(&raft.AppendEntriesRequest{Term: 2}, &r)
			return time.Since(began), r.NoRetryBackoff
		}
		took, withoutOwn := pause(raft.AppendEntriesResponse{Term: 2})
		require.Equal(t, refusalPause, took)
		require.True(t, withoutOwn)
		for _, r := range []raft.AppendEntriesResponse{{Term: 2, Success: true}, {Term: 2, NoRetryBackoff: true}, {Term: 3}} {
			took, _ = pause(r)
			require.Zero(t, took, "%+v", r)
		}
	})
}

func TestServerWhoseLogFailsLetsOthersLead(t *testing.T) {
	r := startLone(t, nil)
	cache, err := raft.NewLogCache(1, refusingLog{raft.NewInmemStore()})
	require.NoError(t, err)
	granted := func() bool {
		var answer raft.RequestPreVoteResponse
		require.NoError(t, r.own.RequestPreVote("b", r.peer.LocalAddr(), &raft.RequestPreVoteRequest{Term: 2}, &answer))
		return answer.Granted
	}
	require.True(t, granted())
	began := time.Now()
	require.Error(t, r.own.Notifying(cache, func(error) {}).StoreLogs([]*raft.Log{{Index: 1}}))
	require.Eventually(t, granted, time.Minute, 50*time.Millisecond, "it may be the only one with the whole log")
	require.GreaterOrEqual(t, time.Since(began), standBack)
}

// A leader's entry is a field of the future that later holds its results, which can have megabytes.
func TestCachedEntriesKeepNoResults(t *testing.T) {
	type future struct {
		entry   raft.Log
		results []byte
	}
	cache, err := raft.NewLogCache(1, raft.NewInmemStore())
	require.NoError(t, err)
	log := startLone(t, nil).own.Notifying(cache, func(error) {})
	f := &future{raft.Log{Index: 1, Data: []byte("command")}, make([]byte, 1<<20)}
	results := weak.Make(&f.results[0])
	require.NoError(t, log.StoreLogs([]*raft.Log{&f.entry}))
	runtime.GC()
	require.Nil(t, results.Value())
	var cached raft.Log
	require.NoError(t, log.GetLog(1, &cached))
	require.Equal(t, "command", string(cached.Data))
}

type refusingLog struct{ raft.LogStore }

func (refusingLog) StoreLogs([]*raft.Log) error { return syscall.EROFS }

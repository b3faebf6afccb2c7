package watch

import (
	"errors"
	"log/slog"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cluster/alarm"
	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/cluster/health"
	"github.com/dapple-catalogue/dapple/cluster/replication"
)

// laggingMember returns a leader's watcher, whose member b answers polls and has 10 of 100 entries.
// look checks that member, and returns its alarm or "".
func laggingMember(t *testing.T) (w *Watcher, look func(at time.Time) string) {
	t.Helper()
	w = New(&core.Core{Progress: replication.NewProgress(), Alarms: alarm.NewList(slog.New(slog.DiscardHandler))}, nil)
	w.Config.ReplicationStall = time.Hour
	w.Polls.Heard("b", health.Poll{}, 100, 100)
	w.Progress.Ended("b", replication.Mark{Term: 1, Index: 10}, true)
	stalls := NewStalls(w, 1)
	return w, func(at time.Time) string {
		stalls.LookAt(t.Context(), at, raft.Server{ID: "b"}, 100)
		if alarms := w.Alarms.Of("b"); len(alarms) > 0 {
			return alarms[0].Message
		}
		return ""
	}
}

func TestSecondSnapshotRaisesAnAlarm(t *testing.T) {
	w, look := laggingMember(t)
	defer w.Progress.Installing("b")()
	require.Empty(t, look(time.Now()))

	defer w.Progress.Installing("b")()
	require.Contains(t, look(time.Now()), "--log-bytes")

	w.Progress.Ended("b", replication.Mark{Term: 1, Index: 100}, true)
	require.Empty(t, look(time.Now()), "the member has caught up")
}

func TestStallAlarmTellsATimeoutFromARefusal(t *testing.T) {
	w, look := laggingMember(t)
	require.Empty(t, look(time.Now().Add(-2*w.Config.ReplicationStall)))

	link := timingOut{responses: make(chan raft.AppendFuture, 1)}
	pipeline := w.Progress.Pipelined("b", link)
	defer pipeline.Close()
	_, err := pipeline.AppendEntries(&raft.AppendEntriesRequest{}, &raft.AppendEntriesResponse{})
	require.NoError(t, err)
	<-pipeline.Consumer()
	require.Contains(t, look(time.Now()), "check the network to it: i/o timeout")

	w.Progress.Ended("b", replication.Mark{Term: 1, Index: 11}, false)
	require.Contains(t, look(time.Now()), "b refuses log entries after 10")
}

// timingOut is a pipeline whose requests all time out.
type timingOut struct{ responses chan raft.AppendFuture }

func (p timingOut) AppendEntries(*raft.AppendEntriesRequest, *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	p.responses <- timedOut{}
	return timedOut{}, nil
}

func (p timingOut) Consumer() <-chan raft.AppendFuture { return p.responses }
func (timingOut) Close() error                         { return nil }

type timedOut struct{}

func (timedOut) Error() error                          { return errors.New("i/o timeout") }
func (timedOut) Start() time.Time                      { return time.Time{} }
func (timedOut) Request() *raft.AppendEntriesRequest   { return &raft.AppendEntriesRequest{} }
func (timedOut) Response() *raft.AppendEntriesResponse { return &raft.AppendEntriesResponse{} }

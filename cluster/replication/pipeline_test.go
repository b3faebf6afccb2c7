package replication

import (
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"
)

// tcpTransport is Raft's transport on a loopback port.
func tcpTransport(t *testing.T) *raft.NetworkTransport {
	t.Helper()
	trans, err := raft.NewTCPTransportWithLogger("127.0.0.1:0", nil, 1, time.Minute, hclog.NewNullLogger())
	require.NoError(t, err)
	t.Cleanup(func() {
		require.NoError(t, trans.Close())
		trans.CloseStreams()
	})
	return trans
}

// answerAll answers every request that a transport gets, until the test ends.
func answerAll(t *testing.T, trans *raft.NetworkTransport, answer func(rpc raft.RPC)) {
	done := make(chan struct{})
	t.Cleanup(func() { close(done) })
	go func() {
		for {
			select {
			case rpc := <-trans.Consumer():
				answer(rpc)
			case <-done:
				return
			}
		}
	}()
}

// Raft reads no answers after the first refusal, but its sender may still run. The sender must not
// block forever.
func TestPipelineEndsWithARefusal(t *testing.T) {
	from, to := tcpTransport(t), tcpTransport(t)
	answerAll(t, to, func(rpc raft.RPC) { rpc.Respond(&raft.AppendEntriesResponse{Term: 1}, nil) })
	inner, err := from.AppendEntriesPipeline("b", to.LocalAddr())
	require.NoError(t, err)
	seen := NewProgress()
	p := seen.Pipelined("b", inner)
	over := make(chan error, 1)
	go func() {
		var err error
		for err == nil {
			q := &raft.AppendEntriesRequest{Term: 1, PrevLogEntry: 1, PrevLogTerm: 1}
			_, err = p.AppendEntries(q, &raft.AppendEntriesResponse{})
		}
		over <- err
	}()
	wait := time.After(time.Minute)
	select {
	case f := <-p.Consumer(): // the only one that Raft takes
		require.False(t, f.Response().Success)
	case <-wait:
		require.Fail(t, "no answer")
	}
	select {
	case err := <-over:
		require.Error(t, err)
	case <-wait:
		require.Fail(t, "the sender is blocked")
	}
	require.NoError(t, p.Close())
	require.Empty(t, seen.Get("b").pipelines)
	require.NotZero(t, seen.Get("b").Answered)
	require.Zero(t, seen.Get("b").Match)
}

func TestTimeoutIsRecognisedBehindRaftsCodec(t *testing.T) {
	from, err := raft.NewTCPTransportWithLogger("127.0.0.1:0", nil, 1, 50*time.Millisecond, hclog.NewNullLogger())
	require.NoError(t, err)
	defer from.Close()
	send := func(to, by *raft.NetworkTransport) string {
		err := by.AppendEntries("b", to.LocalAddr(), &raft.AppendEntriesRequest{Term: 1, PrevLogEntry: 1}, &raft.AppendEntriesResponse{})
		require.Error(t, err)
		return err.Error()
	}
	silent, refusing := tcpTransport(t), tcpTransport(t)
	answerAll(t, refusing, func(rpc raft.RPC) { rpc.Respond(&raft.AppendEntriesResponse{}, raft.ErrRaftShutdown) })
	require.True(t, isTimeout(send(silent, from)))
	require.False(t, isTimeout(send(refusing, silent)))
}

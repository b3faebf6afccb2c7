package replication

import (
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"
)

// A snapshot may take any time while its leader is heard, and holds Raft up only briefly once it is not.
func TestSnapshotOfASilentLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := newRequests(nil)
		defer q.close()
		stream, leader := io.Pipe()
		answers := make(chan raft.RPCResponse, 1)
		go q.passToRaft(raft.RPC{Command: &raft.InstallSnapshotRequest{}, Reader: stream, RespChan: answers})
		for range 2 {
			probe := <-q.toRaft
			probe.Respond(&raft.AppendEntriesResponse{}, nil)
		}
		rpc, began := <-q.toRaft, time.Now()
		go func() {
			for range 10 {
				time.Sleep(3 * time.Second)
				_, _ = leader.Write([]byte("x"))
			}
			for range 10 {
				time.Sleep(3 * time.Second)
				q.heard.Store(true) // a heartbeat
			}
		}()
		read, err := io.ReadAll(rpc.Reader)
		require.ErrorIs(t, err, errSilent)
		require.Len(t, read, 10)
		require.InDelta(t, 60+silentChecks, time.Since(began).Seconds(), 1)

		rpc.Respond(nil, err)
		synctest.Wait()
		require.Empty(t, answers, "the connection would take the rest of the snapshot for a request")
		_, err = leader.Write([]byte("rest"))
		require.NoError(t, err)
		require.NoError(t, leader.Close())
		require.ErrorIs(t, (<-answers).Error, errSilent)
	})
}

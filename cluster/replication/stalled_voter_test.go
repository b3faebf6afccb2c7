package replication

import (
	"testing"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"
)

func TestVoterWhoseLogHangsGrantsNoPreVote(t *testing.T) {
	for _, hangs := range []bool{false, true} {
		q, responses := newRequests(nil), make(chan raft.RPCResponse, 1)
		q.toRaft, q.logHangs = make(chan raft.RPC, 1), func() bool { return hangs }

		q.passToRaft(raft.RPC{Command: &raft.RequestPreVoteRequest{Term: 2}, RespChan: responses})

		if hangs {
			require.Empty(t, q.toRaft)
			require.ErrorIs(t, (<-responses).Error, errLogHangs)
		} else {
			require.Len(t, q.toRaft, 1)
		}
	}
}

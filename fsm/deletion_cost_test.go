package fsm

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// The records in a deletion's events count against no limit that refuses a command, but they fill the log entry.
func TestDeletedRecordsRefuseNoDeletion(t *testing.T) {
	names := numbered("f", 0, 100)
	costs := map[uint32]cost{}
	for _, level := range []uint32{kv.Level19, kv.Level20} {
		s := fillWorstStoreAt(t, newMachine(t), level)
		s.filesWith(map[string]string{"k": `"` + strings.Repeat("v", 60_000) + `"`}, names...)

		deletion := &command.DeleteReplicas{Rse: "ONE"}
		for _, name := range names {
			deletion.Files = append(deletion.Files, &command.ReplicaName{Scope: "s", Name: name})
		}
		s.do(command.TypeDeleteReplicas, deletion)
		costs[level] = s.m.overlay.cost
		require.Equal(t, level == kv.Level20, s.m.state.entry.written > entryBytes)
	}

	described := costs[kv.Level20]
	require.Greater(t, described.deletions, 100*60_000)
	described.deletions = 0
	require.Equal(t, costs[kv.Level19], described)
}

package node_test

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
)

// A backup that a client took from any node counts, also after that node was started again.
func TestLastBackupIsRemembered(t *testing.T) {
	t.Parallel()
	cluster := testcluster.Start(t, 3)
	lastBackup := func(node int) string {
		c := &client{t: t, base: cluster.URLs()[node]}
		c.login()
		var status struct {
			LastBackup string `json:"last_backup"`
		}
		require.NoError(t, json.Unmarshal([]byte(c.must("GET", "/cluster/status", nil)), &status))
		return status.LastBackup
	}
	require.Empty(t, lastBackup(0))
	c := &client{t: t, base: cluster.URLs()[2]}
	c.login()
	c.must("GET", "/cluster/backup", nil)
	for node := range 3 {
		require.Eventually(t, func() bool { return lastBackup(node) != "" }, time.Minute, 20*time.Millisecond)
	}
	made := lastBackup(2)
	cluster.StopNode(2)
	cluster.StartNode(2)
	cluster.WaitReady()
	require.Eventually(t, func() bool { return lastBackup(2) == made }, time.Minute, 20*time.Millisecond)
}

package node_test

import (
	"bytes"
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
)

// A cluster has run with a wrong date under an earlier release. The alarm names that, and a recovery sets the
// log time back: logins, lifetimes and copies work again, and the catalogue is consistent.
func TestLogTimeIsSetBack(t *testing.T) {
	t.Parallel()
	var clocks wallClocks
	clocks.set(0, year)
	one := testcluster.Start(t, 1, clocks.configure)
	var dir string
	one.Configure(0, func(cfg *node.Config) { dir = cfg.DataDir })
	c := withScope(t, one.URLs()[0])
	c.addDataset("future", time.Hour)
	addFile := func(name string) {
		files := []map[string]any{{"scope": "data", "name": name, "bytes": 1, "adler32": "0cc737eb"}}
		c.must(http.MethodPost, "/replicas", map[string]any{"rse": "FROM", "files": files})
		c.must(http.MethodPost, "/rules", map[string]any{
			"dids": []map[string]string{{"scope": "data", "name": name}}, "account": "root", "copies": 1, "rse_expression": "TO",
		})
	}
	for _, rse := range []string{"FROM", "TO"} {
		c.must(http.MethodPost, "/rses/"+rse, map[string]any{})
		c.must(http.MethodPost, "/rses/"+rse+"/protocols/file", map[string]any{
			"hostname": "localhost", "port": 0, "prefix": "/" + rse, "impl": "rucio.rse.protocols.posix.Default",
			"domains": map[string]any{"wan": map[string]int{"read": 1, "write": 1, "delete": 1, "third_party_copy_read": 1, "third_party_copy_write": 1}},
		})
	}
	c.must(http.MethodPost, "/accounts/root/limits/local/TO", map[string]int{"bytes": -1})
	addFile("first")
	c.must(http.MethodPost, "/auth/revoke", map[string]string{"account": "root"})

	one.StopNode(0)
	require.NoError(t, os.Remove(filepath.Join(dir, "clock.json")))
	clocks.set(0, 0)
	one.StartNode(0)
	one.WaitReady()
	c.login()
	soon(t, "no alarm", func() bool { return c.hasAlarm("log_time_ahead") })
	c.requireRefusal("dapple cluster recover --reset-time")

	one.StopNode(0)
	_, err := node.RecoverAt(t.Context(), dir, false, time.Now())
	require.NoError(t, err)
	one.StartNode(0)
	one.WaitReady()
	c.login()
	require.False(t, c.hasAlarm("log_time_ahead"))
	require.Less(t, c.dateOf("future").Abs(), time.Hour)
	require.Less(t, c.addDataset("present", time.Hour).Abs(), time.Hour)
	addFile("second")
	c.requireExpiry("present")
	require.True(t, c.hasDataset("future"))
	jobs := c.must(http.MethodPost, "/transfers/lease", map[string]any{"limit": 10, "seconds": 60})
	require.Contains(t, jobs, "first", "a copy that was queued in the future")
	_, err = node.CheckBackup(t.Context(), bytes.NewReader([]byte(c.must(http.MethodGet, "/cluster/backup", nil))), t.TempDir())
	require.NoError(t, err)
}

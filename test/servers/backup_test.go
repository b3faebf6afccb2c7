//go:build linux

package servers

import (
	"maps"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/environ"
	"github.com/dapple-catalogue/dapple/test/kit/testnode"
)

// Swift refuses a body that is signed in chunks, which is the S3 library's default over plain HTTP.
func TestBackupsReachSwiftOverPlainHTTP(t *testing.T) {
	withServers(t)
	swift := site.PlainSwift(t)
	endpoint := "--s3-endpoint=http" + strings.TrimSuffix(strings.TrimPrefix(swift.URL, "s3"), "/data")
	c := startCatalogue(t, endpoint, "--backup-to", "s3://data/scheduled", "--backup-interval", "20s", "--archive", "--archive-interval", "200ms")
	run := func(args ...string) {
		command := exec.CommandContext(t.Context(), os.Getenv(programVariable), append(args, endpoint)...)
		command.Env = environ.Dapple("DAPPLE_PASSWORD="+testnode.Password, "XDG_CONFIG_HOME="+t.TempDir(), "XDG_CACHE_HOME="+t.TempDir())
		out, err := command.CombinedOutput()
		require.NoError(t, err, "%s", out)
	}
	stored := func(prefix, suffix string) bool {
		return slices.ContainsFunc(slices.Collect(maps.Keys(swift.Paths(t))), func(name string) bool {
			return strings.HasPrefix(name, prefix) && strings.HasSuffix(name, suffix)
		})
	}
	require.Eventually(t, func() bool { return stored("scheduled/", ".backup") && stored("scheduled/", ".log") }, patience, 100*time.Millisecond)
	run("cluster", "restore", "s3://data/scheduled", "--to-time", time.Now().Format(time.RFC3339Nano), "--data-dir", t.TempDir(), "--node-id", "n1")

	run("cluster", "backup", "s3://data/manual/now.backup", "--url", c.url, "--user", testnode.User)
	require.True(t, stored("manual/", "now.backup"))
	run("cluster", "verify", "s3://data/manual/now.backup")
}

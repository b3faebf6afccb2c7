package program

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestUnitsInFlagsVariablesAndFiles(t *testing.T) {
	t.Setenv("DAPPLE_SIGNING_KEY_AGE", "1y")
	t.Setenv("DAPPLE_MAX_BODY", "1MiB")
	c, err := parseServe(t, "--data-dir", "/d", "--changes-max-age", "7d", "--cache-bytes", "1GB", "--min-free-disk", "2 GiB", "--config", writeFile(t,
		"node-id: 01\ntoken-lifetime: 2w\nchanges-max-bytes: 1.5e9\nlog-bytes: 0x100000\nlogin-failures: 1e3\nstop-delay: 0\n"+
			"login-lifetime: 3600000000000\nwrite-timeout:\njoin: [&a a:1, *a]\n---\n"))
	require.NoError(t, err)
	const day = 24 * time.Hour
	require.Equal(t, "01", c.NodeID)
	require.Equal(t, []string{"a:1", "a:1"}, c.Join)
	require.Equal(t, []time.Duration{365 * day, 7 * day, 14 * day, 0, time.Hour},
		[]time.Duration{c.SigningKeyAge, c.ChangesMaxAge, c.Logins.TokenLifetime, c.StopDelay, c.Logins.LoginLifetime})
	require.Equal(t, []int64{1e9, 2 << 30, 15e8, 1000}, []int64{c.CacheBytes, c.ClusterLimits.MinFreeDisk, c.ChangesMaxBytes, int64(c.Logins.LoginFailures)})
}

// The releases read a number as nanoseconds, which programs in Go write.
func TestNanosecondsInAFile(t *testing.T) {
	c, err := parseServe(t, "--node-id", "a", "--data-dir", "/d", "--config", writeFile(t, "write-timeout: 2500000000\nstop-delay: -1\n"))
	require.NoError(t, err)
	require.Equal(t, []time.Duration{2500 * time.Millisecond, -1}, []time.Duration{c.Limits.Write, c.StopDelay})
}

func TestAmbiguousValuesInAFileAreRefused(t *testing.T) {
	for text, cause := range map[string]string{
		"token-lifetime: 3600": "--token-lifetime: \"3600\" is not a duration such as 12h, 3d or 2w: it has no unit", "write-timeout: 1.5": "no unit",
		"cache-bytes: 1.000": "ambiguous", "cache-bytes: 0,5GB": "ambiguous", "cache-bytes: 10EB": "too large", "login-failures: 1.5": `"1.5"`,
		"join: [a: 1]": "quotation marks", "stop-delay: 1s\n---\nstop-delay: 2s": "no effect",
	} {
		_, err := parseServe(t, "--node-id", "a", "--data-dir", "/d", "--config", writeFile(t, text+"\n"))
		require.ErrorContains(t, err, cause, text)
	}
}

func TestEmptyVariableThatCancelsASettingIsNamed(t *testing.T) {
	t.Setenv("DAPPLE_JOIN", "")
	t.Setenv("DAPPLE_BACKUP_TO", "") // the file lacks this setting
	t.Setenv("DAPPLE_DATA_DIR", "")  // the flag wins
	t.Setenv("DAPPLE_NODE_ID", "b")
	var c commandLine
	parser, err := newParser(&c)
	require.NoError(t, err)
	var said strings.Builder
	parser.Stderr = &said
	file := writeFile(t, "node-id: a\ndata-dir: /f\njoin: [\"127.0.0.1:7080\"]\n")
	_, err = parser.Parse([]string{"serve", "--data-dir", "/d", "--config", file})
	require.NoError(t, err)
	require.Empty(t, c.Serve.Join)
	require.Contains(t, said.String(), "DAPPLE_JOIN cancels join in "+file)
	require.Equal(t, 1, strings.Count(said.String(), "\n"), said.String())
}

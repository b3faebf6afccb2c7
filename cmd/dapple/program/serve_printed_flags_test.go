package program

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// localSettings are the flags of serve that belong to one node, its host or the forming of a cluster. For the
// traffic between nodes and for HTTPS, `dapple cluster join` derives the flags from the cluster.
var localSettings = strings.Fields(`
	config check node-id data-dir learner hold-feature-level allow-readable-secrets
	http-addr http-advertise cluster-addr cluster-advertise admin-addr debug-addr
	join join-token-file bootstrap-expect name-schema root-user root-password-file
	cluster-insecure cluster-key-file cluster-tls-ca cluster-tls-cert cluster-tls-key cluster-tls-names http-tls-cert http-tls-key
	cache-bytes log-bytes min-free-disk no-log-journal snapshot-interval write-log-first`)

func TestEveryFlagOfServeIsClassed(t *testing.T) {
	flags := flagsOf(t, "serve")
	for name, flag := range flags {
		classes := 0
		for _, isIn := range []bool{flag.Tag.Has("shared"), slices.Contains(printedSettings, name), slices.Contains(localSettings, name)} {
			if isIn {
				classes++
			}
		}
		assert.Equal(t, 1, classes, "--%s needs one of: the tag shared, a place in printedSettings, or one in localSettings", name)
	}

	for _, name := range slices.Concat(printedSettings, localSettings) {
		assert.Contains(t, flags, name)
	}
}

func TestPrintedFlags(t *testing.T) {
	printed := func(args ...string) []string {
		args = append([]string{"serve", "--node-id", "n", "--data-dir", "d"}, args...)
		parser, err := newParser(&commandLine{}, buildOnlyNamedCommand(args))
		require.NoError(t, err)
		parsed, err := parser.Parse(args)
		require.NoError(t, err)
		return printedFlags(parsed)
	}
	require.Empty(t, printed())
	require.Empty(t, printed("--body-timeout", "120s", "--max-body", "64MiB", "--console", "--cache-bytes", "1", "--token-lifetime", "2h"))

	t.Setenv("DAPPLE_STOP_DELAY", "0")
	want := []string{
		"--audit-log=/var/log/an audit", "--console=false", "--http2", "--log-level=warn", "--max-body=1048576",
		"--otlp-endpoint=https://collector.test/v1/traces", "--otlp-ratio=0", "--stop-delay=0s",
	}
	require.Equal(t, want, printed("--config", writeFile(t, "audit-log: /var/log/an audit\nlog-level: warn\n"),
		"--no-console", "--http2", "--max-body", "1MiB", "--otlp-endpoint", "https://user:secret@collector.test/v1/traces?key=secret", "--otlp-ratio", "0"))
	require.Equal(t, want, printed(want...))
	require.Contains(t, printed("--otlp-endpoint", "https://collector.test/in/secret"), "--otlp-endpoint=https://collector.test")
	require.Contains(t, printed("--config", writeFile(t, `console: "false"`)), "--console=false", "as the lines for dapple.yml spell it")
}

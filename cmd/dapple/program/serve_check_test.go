package program

import (
	"bytes"
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testcert"
	"github.com/dapple-catalogue/dapple/test/kit/testlog"
	"github.com/dapple-catalogue/dapple/test/kit/testnode"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// newNodeFlags returns the command line of a single server whose data folder is still missing in dir.
func newNodeFlags(t *testing.T, dir string) []string {
	t.Helper()
	return []string{
		"serve", "--node-id", "n1", "--data-dir", filepath.Join(dir, "data"), "--http-addr", "127.0.0.1:0", "--cluster-addr", "127.0.0.1:0",
		"--root-user", "ddmlab", "--root-password-file", writeFile(t, folderPassword), "--min-free-disk", "0", "--stop-delay", "0",
	}
}

func TestCheckAcceptsEveryKindOfFileAndCreatesNone(t *testing.T) {
	dir, files := t.TempDir(), testcert.Loopback(t)
	before := describeBelow(t, dir)
	code, out, messages := runQuietly(t, append(newNodeFlags(t, dir), "--check",
		"--http-tls-cert", files.Cert, "--http-tls-key", files.Key, "--http-client-ca", files.CA,
		"--cluster-tls-cert", files.Cert, "--cluster-tls-key", files.Key, "--cluster-tls-ca", files.CA,
		"--audit-log", filepath.Join(dir, "logs", "audit"), "--access-log", os.DevNull, "--trace-file", filepath.Join(dir, "data", "traces"),
		"--store-keys", writeFile(t, "{}"), "--backup-to", dir, "--archive", "--otlp-endpoint", "http://127.0.0.1:1",
	)...)

	require.Zero(t, code, messages)
	require.Equal(t, "The configuration of node n1 is valid.\n", out)
	require.Equal(t, before, describeBelow(t, dir))
}

func TestCheckWarnsOfMalformedAttributesOfSpans(t *testing.T) {
	t.Setenv("OTEL_RESOURCE_ATTRIBUTES", "site=north,production")
	code, _, messages := runQuietly(t, append(newNodeFlags(t, t.TempDir()), "--check", "--otlp-endpoint", "http://127.0.0.1:1")...)
	require.Zero(t, code, messages)
	require.Contains(t, messages, "OTEL_RESOURCE_ATTRIBUTES")
}

func TestCheckRefusesAnAuthorityForAPlainCollector(t *testing.T) {
	t.Setenv("OTEL_EXPORTER_OTLP_CERTIFICATE", testcert.Loopback(t).CA)
	code, _, messages := runQuietly(t, append(newNodeFlags(t, t.TempDir()), "--check", "--otlp-endpoint", "http://127.0.0.1:1")...)
	require.Equal(t, exitUsage, code, messages)
}

// Each mistake is refused by the check. A real start is the oracle: it fails too, unless the node reads the file later.
func TestCheckFindsMistakes(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	files, others, garbage := testcert.Loopback(t), testcert.Loopback(t), writeFile(t, "garbage")
	missing, certs := filepath.Join(t.TempDir(), "missing"), t.TempDir()
	for _, args := range [][]string{{"init"}, {"node", "old", "--host", "127.0.0.1", "--lifetime", "1ns"}} {
		code, _, messages := runQuietly(t, slices.Concat([]string{"tls"}, args, []string{"--dir", certs})...)
		require.Zero(t, code, messages)
	}
	brokenLink := filepath.Join(t.TempDir(), "link")
	require.NoError(t, os.Symlink(filepath.Join(missing, "disk"), brokenLink))
	between := []string{"--cluster-tls-cert", files.Cert, "--cluster-tls-key", files.Key, "--cluster-tls-ca"}

	for name, c := range map[string]struct {
		args   []string
		want   string
		starts bool
	}{
		"node id":        {args: []string{"--node-id", "a b"}, want: `"a b"`},
		"data folder":    {args: []string{"--data-dir", garbage}, want: "not a folder"},
		"broken link":    {args: []string{"--data-dir", brokenLink}, want: "whose target is missing"},
		"log below link": {args: []string{"--audit-log", filepath.Join(brokenLink, "audit")}, want: "whose target is missing"},
		"log is a link":  {args: []string{"--access-log", brokenLink}, want: "whose target is missing"},
		"log ends in /":  {args: []string{"--audit-log", t.TempDir() + "/logs/"}, want: "path of a folder"},
		"log is data":    {args: []string{"--data-dir", missing + "-data", "--audit-log", missing + "-data"}, want: "will be the data folder"},
		"log above data": {args: []string{"--data-dir", missing + "-too/a", "--access-log", missing + "-too"}, want: "will be the data folder"},
		"slow request":   {args: []string{"--slow-request=-1s"}, want: "slow-request"},
		"connections":    {args: []string{"--max-connections-per-source=-1"}, want: "max-connections-per-source"},
		"no port":        {args: []string{"--admin-addr", "127.0.0.1"}, want: "admin-addr"},
		"port too high":  {args: []string{"--admin-addr", "127.0.0.1:70000"}, want: "admin-addr"},
		"one port twice": {args: []string{"--admin-addr", "127.0.0.1:7", "--debug-addr", "127.0.0.1:7"}, want: "same port"},
		"open profiles":  {args: []string{"--debug-addr", ":0"}, want: "loopback"},
		"join":           {args: []string{"--join", "127.0.0.1"}, want: "cluster address"},
		"minority":       {args: []string{"--join", "127.0.0.1:1,127.0.0.1:2", "--bootstrap-expect", "1"}, want: "bootstrap-expect"},
		"timeouts":       {args: []string{"--heartbeat-timeout", "1s", "--election-timeout", "100ms"}, want: "election-timeout"},
		"cluster key":    {args: []string{"--cluster-key-file", missing}, want: missing},
		"authority":      {args: append(between, garbage), want: garbage},
		"HTTPS key":      {args: []string{"--http-tls-cert", files.Cert, "--http-tls-key", others.Key}, want: "does not match"},
		"client CA":      {args: []string{"--http-tls-cert", files.Cert, "--http-tls-key", files.Key, "--http-client-ca", garbage}, want: garbage},
		"proxy":          {args: []string{"--trusted-proxy", "balancer"}, want: "trusted-proxy"},
		"origin":         {args: []string{"--cors-origins", "https://*"}, want: "https://*"},
		"OIDC clients":   {args: []string{"--oidc-client-file", garbage}, want: garbage},
		"GeoIP":          {args: []string{"--geoip-database", garbage}, want: garbage},
		"audit log":      {args: []string{"--audit-log", t.TempDir()}, want: "is a folder"},
		"traces":         {args: []string{"--trace-file", filepath.Join(garbage, "traces")}, want: "trace-file"},
		"collector":      {args: []string{"--otlp-endpoint", "collector"}, want: "otlp-endpoint"},
		"bucket":         {args: []string{"--backup-to", "s3://"}, want: "backup-to"},
		"no root user":   {args: []string{"--root-user", ""}, want: "root's first identity"},
		"root password":  {args: []string{"--root-password-file", missing}, want: missing},

		"other authority": {args: append(between, others.CA), want: "refuse", starts: true},
		"other host":      {args: append(between, files.CA, "--cluster-advertise", "n1.invalid:1"), want: "not valid for the host", starts: true},
		"expired":         {args: []string{"--http-tls-cert", certs + "/old.pem", "--http-tls-key", certs + "/old-key.pem"}, want: "expired", starts: true},
		"URL's scheme":    {args: []string{"--http-advertise", "n1:8080"}, want: "http-advertise", starts: true},
		"URL's host":      {args: []string{"--http-advertise", "http://:8080"}, want: "http-advertise", starts: true},
		"URL's port":      {args: []string{"--http-advertise", "http://n1:80800"}, want: "http-advertise", starts: true},
		"URL's query":     {args: []string{"--http-advertise", "http://n1?a"}, want: "http-advertise", starts: true},
		"URL's syntax":    {args: []string{"--http-advertise", "http://n 1"}, want: "http-advertise", starts: true},
		"store keys":      {args: []string{"--store-keys", garbage}, want: "store-keys", starts: true},
		"backup folder":   {args: []string{"--backup-to", missing}, want: missing, starts: true},
		"join token":      {args: []string{"--join-token-file", missing}, want: missing, starts: true},
	} {
		t.Run(name, func(t *testing.T) {
			args := testnode.WithoutOverridden(append(newNodeFlags(t, t.TempDir()), c.args...))
			code, out, messages := runQuietly(t, append(args, "--check")...)
			require.Equal(t, exitUsage, code, messages)
			require.Empty(t, out)
			require.Contains(t, messages, c.want)
			if c.starts || name == "one port twice" {
				return
			}

			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			var log bytes.Buffer
			require.NotZero(t, run(ctx, args, &log, &log))
		})
	}
}

// A node creates a log's missing target, also in its new data folder, and takes a negative limit for the default.
func TestCheckAcceptsOddSettingsThatWork(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	dir := t.TempDir()
	links := map[string]string{"audit": "second link", "second link": "audit.log", "access": filepath.Join(dir, "data", "access.log")}
	for link, target := range links {
		require.NoError(t, os.Symlink(target, filepath.Join(dir, link)))
	}
	args := append(newNodeFlags(t, dir), "--audit-log", filepath.Join(dir, "audit"), "--access-log", filepath.Join(dir, "access"), "--write-timeout=-1s")
	code, _, messages := runQuietly(t, append(args, "--check", "--http-advertise", "https://[::1]/dapple/")...)
	require.Zero(t, code, messages)

	// Only the check refuses a URL that the node merely passes on.
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var log testlog.Buffer
	ended := make(chan int, 1)
	go func() { ended <- run(ctx, append(args, "--http-advertise", "n1:8080"), &log, &log) }()
	require.Eventually(t, func() bool {
		_, err := os.Stat(links["access"])
		return err == nil
	}, time.Minute, 20*time.Millisecond)
	cancel()
	require.Zero(t, <-ended, log.String())
	require.FileExists(t, filepath.Join(dir, "audit.log"))
	require.Contains(t, log.String(), "http-advertise is not a URL")
}

func TestCheckNamesAllProblems(t *testing.T) {
	code, _, messages := runQuietly(t, append(newNodeFlags(t, t.TempDir()), "--check", "--trusted-proxy", "x", "--otlp-endpoint", "y")...)
	require.Equal(t, exitUsage, code)
	require.Contains(t, messages, "trusted-proxy")
	require.Contains(t, messages, "otlp-endpoint")
}

// A member needs neither root's password nor its join token, and its ports and folder may be in use.
func TestCheckBesideARunningNode(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	n := serveScopes(t, 1)
	defer n.ends()
	gone := filepath.Join(t.TempDir(), "gone")
	args := []string{"serve", "--check", "--data-dir", n.dir, "--http-addr", n.http, "--root-password-file", gone, "--join-token-file", gone, "--node-id"}

	code, _, messages := runQuietly(t, append(args, "n1")...)
	require.Zero(t, code, messages)
	require.Equal(t, sandboxNote+"\n", messages)

	code, _, messages = runQuietly(t, append(args, "n2")...)
	require.Equal(t, exitUsage, code)
	require.Contains(t, messages, `belongs to node "n1"`)
}

// Otherwise a forgotten setting would make the service exit with 0 instead of serving.
func TestCheckIsOnlyAFlag(t *testing.T) {
	base := []string{"--node-id", "a", "--data-dir", "/d"}
	_, err := parseServe(t, append(base, "--config", writeFile(t, "check: true\n"))...)
	require.ErrorContains(t, err, "give --check on the command line")

	t.Setenv("DAPPLE_CHECK", "true")
	c, err := parseServe(t, base...)
	require.NoError(t, err)
	require.False(t, c.CheckOnly)
}

func TestJSONLogHasOnlyJSON(t *testing.T) {
	t.Setenv("DAPPLE_NO_SUCH_SETTING", "1")
	t.Setenv("DAPPLE_ROOT_USER", "")
	file := writeFile(t, "log-format: json\nroot-user: x\n")
	for want, args := range map[string][]string{
		"trusted-proxy": append(newNodeFlags(t, t.TempDir()), "--config", file, "--trusted-proxy", "x"),
		"--node-id":     {"serve", "--config", file},
	} {
		code, _, log := runQuietly(t, args...)
		require.NotZero(t, code)

		var last struct{ Level, Error string }
		for line := range strings.Lines(log) {
			require.NoError(t, json.Unmarshal([]byte(line), &last), log)
		}
		require.Equal(t, "ERROR", last.Level)
		require.Contains(t, last.Error, want)
		require.Contains(t, log, "DAPPLE_NO_SUCH_SETTING")
	}
}

// The key of an authority is often kept elsewhere. A new one must not appear beside the old certificate.
func TestRepeatedTLSInitChangesNothing(t *testing.T) {
	dir := t.TempDir()
	code, _, messages := runQuietly(t, "tls", "init", "--dir", dir)
	require.Zero(t, code, messages)

	for range 2 {
		before := describeBelow(t, dir)
		code, _, messages = runQuietly(t, "tls", "init", "--dir", dir)
		require.Equal(t, exitFailure, code)
		require.Contains(t, messages, "already has an authority")
		require.Equal(t, before, describeBelow(t, dir))
		require.NoError(t, os.RemoveAll(filepath.Join(dir, "ca-key.pem")))
	}
}

package program

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/dump"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// A catalogue is dumped, its storage is checked, and what is found is declared within the limits.
func TestDumpAndCheck(t *testing.T) {
	testrun.Slow(t)
	cluster := testcluster.Start(t, 1)
	folder := t.TempDir()
	t.Chdir(folder)
	do := func(code int, args ...string) string {
		t.Helper()
		var out bytes.Buffer
		login := []string{"--user", testcluster.User, "--password", testcluster.Password}
		require.Equal(t, code, run(t.Context(), append(args, login...), &out, &out), out.String())
		return out.String()
	}
	url := cluster.URLs()[0]
	files := writeFile(t, `{"scope":"s","name":"a","bytes":1,"replicas":[{"rse":"ONE"}],"dataset":{"scope":"s","name":"set"}}
{"scope":"s","name":"b","bytes":1,"replicas":[{"rse":"ONE"},{"rse":"TWO"}]}
`)
	do(0, "import", "--target", url, "--create", files)

	require.Contains(t, do(0, "dump", "--url", url, "all.ndjson.gz"), "all.ndjson.gz: the catalogue at index ")
	do(0, "dump", "--url", url, "--rse", "*", "{rse}.tsv")
	require.Contains(t, do(0, "dump", "--url", url, "--rse", "TWO", "-"), "TWO\ts\tb\t")
	require.Contains(t, do(exitUsage, "dump", "--url", url, "{rse}.tsv"), "--rse")
	require.Contains(t, do(exitFailure, "dump", "--url", url, "--rse", "NONE", "{rse}.tsv"), "no RSE matches the expression")
	do(0, "dump", "--url", url, "--rse", "*", "all.parquet")
	require.Contains(t, do(exitUsage, "dump", "--url", url, "more.parquet"), "--rse")
	require.Contains(t, do(exitUsage, "dump", "--url", url, "--rse", "*", "{rse}.parquet"), "leave out {rse}")
	one, err := os.ReadFile("ONE.tsv")
	require.NoError(t, err)
	first, _, _ := strings.Cut(string(one), "\n")
	replica, err := dump.ParseReplica(first)
	require.NoError(t, err)

	storage := filepath.Join(folder, "disk")
	for _, name := range []string{replica.Path, "s/dark"} {
		require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(storage, name)), 0o700))
		require.NoError(t, os.WriteFile(filepath.Join(storage, name), nil, 0o600))
	}
	check := []string{"check", "--url", url, "--rse", "ONE", "--storage", "file://" + storage, "--min-age", "0s"}
	require.Contains(t, do(0, append(check, "--no-fail-on-findings")...), "ONE: 2 replicas in the catalogue, 2 files in the storage\n1 lost: ONE.lost\n1 dark: ONE.dark\n")
	require.Contains(t, do(cli.ExitFindings, check...), "1 lost: ONE.lost")
	require.Contains(t, do(cli.ExitFindings, append(check, "--fail-on-findings")...), "1 files are lost and 1 are dark at ONE")
	require.Contains(t, do(exitUsage, "check", "--url", url, "--rse", "TWO"), "--storage-dump=FILE or --storage=URL")
	do(0, "rse", "set-protocol", "--url", url, "TWO", "file://"+storage)
	require.Contains(t, do(cli.ExitFindings, "check", "--url", url, "--rse", "TWO"), "TWO: 1 replicas in the catalogue, 2 files in the storage\n")
	dark, err := os.ReadFile("ONE.dark")
	require.NoError(t, err)
	require.Equal(t, "s/dark\n", string(dark))
	out := do(exitFailure, append(check, "--declare-lost", "--quarantine-dark", "--max-lost", "0", "--max-dark", "0")...)
	require.Contains(t, out, "nothing was declared bad: too many files: 1")
	require.Contains(t, out, "nothing was quarantined: too many files: 1")
	do(0, "rse", "attribute", "--url", url, "ONE", "in_place=true")
	out = do(cli.ExitFindings, append(check, "--declare-lost", "--quarantine-dark", "--output", "again", "--json", "--reason", "a disk is gone")...)
	api, err := client.New(client.Config{URLs: []string{url}, User: testcluster.User, Password: testcluster.Password, Account: "root"})
	require.NoError(t, err)
	defer api.Close()
	var reasons []string
	for bad, err := range api.ListDeclarations(t.Context(), client.DeclarationQuery{State: "B", RSE: "ONE", Details: true}) {
		require.NoError(t, err)
		require.True(t, command.IsAutomaticReason(*bad.Reason), "movers would take %q for a person's reason", *bad.Reason)
		reasons = append(reasons, *bad.Reason)
	}
	require.Equal(t, []string{"missing from the storage: a disk is gone"}, reasons)
	require.Contains(t, out, `"declared": 1`)
	require.Contains(t, out, `"quarantined": 1`)
	require.FileExists(t, "again.lost")
	out = do(0, "check", "--url", url, "--rse", "ONE", "--undo", "again.lost", "--datasets", "all.ndjson.gz")
	require.Contains(t, out, "1 replicas are available, 0 are gone\n")
	require.Contains(t, do(0, "rse", "quarantined", "--url", url, "ONE"), "\ns/dark  ")
	require.Contains(t, do(exitUsage, "rse", "release", "--url", url, "ONE"), "or give --all")
	do(0, "rse", "release", "--url", url, "ONE", "s/dark")
	do(0, "rse", "release", "--url", url, "ONE", "--all")
	require.NotContains(t, do(0, "rse", "quarantined", "--url", url, "ONE"), "s/dark")
	require.Contains(t, do(cli.ExitFindings, "check", "--url", url, "--rse", "ONE", "--storage", "file://"+folder, "--min-age", "0s"), "warning: all replicas look lost")
}

func TestCheckRefusesFlags(t *testing.T) {
	for want, args := range map[string][]string{
		"go together":                  {"--storage-dump", "x", "--before-dump", "x"},
		"or --listed-at":               {"--storage-dump", "x"},
		"goes with --undo":             {"--storage", "file:///x", "--datasets", "x"},
		"leave out":                    {"--storage", "file:///x", "--listed-at", "2026-01-01T00:00:00Z"},
		"is in the future":             {"--storage-dump", "x", "--listed-at", "2999-01-01T00:00:00Z"},
		"such as 2026-01-31T06:00:00Z": {"--storage-dump", "x", "--listed-at", "yesterday"},
		"begins with none of":          {"--storage", "root://x"},
		"neither a number":             {"--storage", "file:///x", "--max-lost", "many"},
	} {
		var out bytes.Buffer
		args = append([]string{"check", "--rse", "ONE", "--user", "u", "--password", "p"}, args...)
		require.Equal(t, exitUsage, run(t.Context(), args, &out, io.MultiWriter(&out)), out.String())
		require.Contains(t, out.String(), want)
	}
}

package program

import (
	"bytes"
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// verify runs `dapple cluster verify` and returns what it prints.
func verify(t *testing.T, args ...string) (code int, out, problem string) {
	t.Helper()
	var stdout, stderr bytes.Buffer
	code = run(t.Context(), append([]string{"cluster", "verify"}, args...), &stdout, &stderr)
	return code, stdout.String(), stderr.String()
}

// damage changes a file below a folder, or removes it if change is nil. It returns the file's path.
func damage(t *testing.T, dir, pattern string, change func([]byte) []byte) string {
	t.Helper()
	found, err := filepath.Glob(filepath.Join(dir, pattern))
	require.NoError(t, err)
	require.NotEmpty(t, found, pattern)
	path := found[len(found)-1]
	b, err := os.ReadFile(path)
	require.NoError(t, err)
	require.NoError(t, os.Remove(path))
	if change != nil {
		require.NoError(t, os.WriteFile(path, change(b), 0o600))
	}
	return path
}

func flipBit(b []byte) []byte { b[len(b)/3] ^= 1; return b }

// TestVerifyFolder verifies the folder of a node that has been stopped. Every damaged file is named, with
// the exit code and the way out that the node itself would tell.
func TestVerifyFolder(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	whole, _ := filledFolder(t)
	code, out, problem := verify(t, whole, "--invariants")
	require.Zero(t, code, problem)
	require.Contains(t, out, "node n1 of cluster ")
	require.Regexp(t, `digest [0-9a-f]{64}\nThe data folder is whole\.\n$`, out)

	half := func(b []byte) []byte { return b[:len(b)/2] }
	// In values, which no page of the file checks. Pages that are free now have some of them too.
	flipEntry := func(b []byte) []byte { return bytes.ReplaceAll(b, []byte("kept"), []byte("kepu")) }
	for name, tt := range map[string]struct {
		code    int
		damages map[string]func([]byte) []byte
	}{
		"a bit of a table":       {exitStoreDamaged, map[string]func([]byte) []byte{"state/store-1/*.sst": flipBit}},
		"a bit of an entry":      {exitLogDamaged, map[string]func([]byte) []byte{"raft.db": flipEntry}},
		"half of the log":        {exitLogDamaged, map[string]func([]byte) []byte{"raft.db": half}},
		"half of a table":        {exitStoreDamaged, map[string]func([]byte) []byte{"state/store-1/*.sst": half}},
		"no log":                 {exitIncomplete, map[string]func([]byte) []byte{"raft.db": nil}},
		"no table":               {exitStoreDamaged, map[string]func([]byte) []byte{"state/store-1/*.sst": nil}},
		"no manifest":            {exitStoreDamaged, map[string]func([]byte) []byte{"state/store-1/MANIFEST-*": nil}},
		"a bit of the node file": {exitIncomplete, map[string]func([]byte) []byte{"node.json": flipBit}},
		"several files": {exitLogDamaged, map[string]func([]byte) []byte{
			"raft.db": flipEntry, "state/store-1/*.sst": flipBit, "memory.json": half,
		}},
	} {
		t.Run(name, func(t *testing.T) {
			dir := filepath.Join(t.TempDir(), "data")
			require.NoError(t, os.CopyFS(dir, os.DirFS(whole)))
			var files []string
			for pattern, change := range tt.damages {
				files = append(files, damage(t, dir, pattern, change))
			}
			code, out, problem := verify(t, dir, "--json")
			require.Equal(t, tt.code, code, problem)
			require.Regexp(t, "Do not empty |or a part of it was moved", problem)
			require.NotContains(t, problem, "other node")
			var result verifyResult
			require.NoError(t, json.Unmarshal([]byte(out), &result), out)
			require.False(t, result.Whole)
			require.Len(t, result.Damage, len(files), out)
			for _, file := range files {
				require.Contains(t, problem, filepath.Base(file))
				require.Contains(t, strings.Join(result.Damage, "\n"), filepath.Base(file))
			}
		})
	}
}

// TestVerifyRestoredFolder verifies a state that came as a snapshot, before a node has run on it.
func TestVerifyRestoredFolder(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	n := serveFolder(t, filepath.Join(t.TempDir(), "data"))
	_, ended := n.readyOr()
	require.False(t, ended, "%s", &n.stderr)
	code, _, problem := verify(t, n.dir)
	require.Equal(t, exitInUse, code, problem)
	require.Contains(t, problem, "Stop the process that uses "+n.dir)
	n.login()
	status, content := n.do(http.MethodGet, "/cluster/backup", nil)
	require.Equal(t, http.StatusOK, status)
	require.Zero(t, n.ends(), "%s", &n.stderr)

	dir := t.TempDir()
	file, restored := filepath.Join(dir, "a.backup"), filepath.Join(dir, "restored")
	require.NoError(t, os.WriteFile(file, []byte(content), 0o600))
	code, out, problem := verify(t, file, "--json", "--state", filepath.Join(dir, "new", "scratch"))
	require.Zero(t, code, problem)
	var ofBackup, ofFolder verifyResult
	require.NoError(t, json.Unmarshal([]byte(out), &ofBackup))
	require.True(t, ofBackup.Whole)
	var output bytes.Buffer
	require.Zero(t, run(t.Context(), []string{"cluster", "restore", file, "--data-dir", restored, "--node-id", "n1"}, &output, &output), output.String())
	code, out, problem = verify(t, restored, "--json")
	require.Zero(t, code, problem)
	require.NoError(t, json.Unmarshal([]byte(out), &ofFolder))
	require.Equal(t, ofBackup.Index, ofFolder.Index)
	table := damage(t, restored, "state/store-*/*.sst", flipBit)
	require.NotContains(t, table, "store-1/")
	code, _, problem = verify(t, restored)
	require.Equal(t, exitStoreDamaged, code)
	require.Contains(t, problem, table)

	for want, args := range map[string][]string{
		"not the data folder of a node": {dir}, "for data folders": {file, "--invariants"}, "for backups": {restored, "--state", dir},
	} {
		code, _, problem = verify(t, args...)
		require.NotZero(t, code)
		require.Contains(t, problem, want)
	}
}

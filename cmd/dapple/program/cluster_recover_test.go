package program

import (
	"bytes"
	"fmt"
	"io/fs"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cluster/nodefile"
	"github.com/dapple-catalogue/dapple/cluster/raftlog"
	"github.com/dapple-catalogue/dapple/internal/pinned"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// serveScopes starts a single server, and gives it the scopes scope0 and following, each with a write of its own.
func serveScopes(t *testing.T, count int) *folderNode {
	t.Helper()
	n := serveFolder(t, filepath.Join(t.TempDir(), "data"))
	_, ended := n.readyOr()
	require.False(t, ended, "%s", &n.stderr)
	n.login()
	require.Eventually(t, func() bool {
		_, err := os.Stat(filepath.Join(n.dir, nodefile.MemoryName))
		return err == nil
	}, time.Minute, 10*time.Millisecond)
	for i := range count {
		status, text := n.do(http.MethodPost, fmt.Sprint("/accounts/root/scopes/scope", i), nil)
		require.Equal(t, http.StatusCreated, status, text)
	}
	return n
}

// requireScopes starts a node, and checks that it has exactly the first scopes.
func requireScopes(t *testing.T, dir string, count int) {
	t.Helper()
	n := serveFolder(t, dir)
	_, ended := n.readyOr()
	require.False(t, ended, "%s", &n.stderr)
	n.login()
	_, text := n.do(http.MethodGet, "/scopes/", nil)
	for i := range 10 {
		require.Equal(t, i < count, bytes.Contains([]byte(text), fmt.Append(nil, "scope", i)), "scope%d in %s", i, text)
	}
	require.Zero(t, n.ends(), "%s", &n.stderr)
}

// contentsBelow returns the content of each file in a folder.
func contentsBelow(t *testing.T, dir string) map[string]string {
	t.Helper()
	all := map[string]string{}
	require.NoError(t, filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		b, err := os.ReadFile(path)
		all[path] = string(b)
		return err
	}))
	return all
}

// copyRunning returns what a kill would leave of an idle node. It tries again if a small file is renamed meanwhile.
func copyRunning(t *testing.T, from string) (dir string) {
	t.Helper()
	require.Eventually(t, func() bool {
		dir = filepath.Join(t.TempDir(), "data")
		return os.CopyFS(dir, os.DirFS(from)) == nil
	}, time.Minute, time.Millisecond)
	return dir
}

// A single server is killed, and one of ten writes is damaged, in the journal or in raft.db.
func TestRecoverASingleServer(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	n := serveScopes(t, 10)
	killed, merged := copyRunning(t, n.dir), copyRunning(t, n.dir)
	require.Zero(t, n.ends(), "%s", &n.stderr)
	log, err := raftlog.Open(pinned.Unchecked(merged), nil)
	require.NoError(t, err)
	require.NoError(t, log.Close()) // moves the journal's entries into raft.db

	for dir, file := range map[string]string{killed: raftlog.JournalName, merged: raftlog.FileName} {
		damage(t, dir, file, func(b []byte) []byte { return bytes.ReplaceAll(b, []byte("scope6"), []byte("scopd6")) })
		refusing := serveFolder(t, dir)
		require.Equal(t, exitLogDamaged, <-refusing.code, file)
		require.Contains(t, refusing.stderr.String(), "dapple cluster recover --data-dir "+dir)

		before := contentsBelow(t, dir)
		var out bytes.Buffer
		require.Zero(t, run(t.Context(), []string{"cluster", "recover", "--data-dir", dir}, &out, &out), out.String())
		require.Contains(t, out.String(), "That is 4 writes at least")
		require.Contains(t, out.String(), file)
		require.True(t, maps.Equal(before, contentsBelow(t, dir)), "the dry run has changed a file")
		require.Zero(t, run(t.Context(), []string{"cluster", "recover", "--data-dir", dir, "--yes"}, &out, &out), out.String())
		require.NotContains(t, out.String()+refusing.stderr.String(), "other node")
		requireScopes(t, dir, 6)
	}
}

// The recovery names a missing file, even if nothing else shows that writes are lost.
func TestRecoveryNamesAMissingFile(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	n := serveScopes(t, 1)
	killed := copyRunning(t, n.dir)
	require.Zero(t, n.ends(), "%s", &n.stderr)
	for dir, file := range map[string]string{killed: raftlog.JournalName, n.dir: raftlog.FileName} {
		damage(t, dir, file, nil)
		damage(t, dir, nodefile.MemoryName, flipBit)
		before := contentsBelow(t, dir)
		var out bytes.Buffer
		require.Zero(t, run(t.Context(), []string{"cluster", "recover", "--data-dir", dir}, &out, &out), out.String())
		require.Regexp(t, "MAY BE LOST: .*"+file, out.String())
		require.NotRegexp(t, "other node|several nodes", out.String(), "the log or the state has the members too")
		require.True(t, maps.Equal(before, contentsBelow(t, dir)), "the dry run has changed a file")

		require.Equal(t, exitIncomplete, <-serveFolder(t, dir).code) // which creates an empty raft.db
		out.Reset()
		require.Zero(t, run(t.Context(), []string{"cluster", "recover", "--data-dir", dir}, &out, &out), out.String())
		require.Regexp(t, "MAY BE LOST: .*"+file, out.String())
	}
}

// An idle node stops too. After a deleted journal, it has all its writes at the next start.
func TestDeletedFilesStopTheNode(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	n := serveScopes(t, 3)
	require.NoError(t, os.Remove(filepath.Join(n.dir, raftlog.JournalName)))
	require.Equal(t, exitFailure, <-n.code, "%s", &n.stderr)
	require.Contains(t, n.stderr.String(), raftlog.JournalName+" was deleted")
	requireScopes(t, n.dir, 3)

	n = serveScopes(t, 0)
	require.NoError(t, os.Rename(n.dir, n.dir+".gone"))
	status, text := n.do(http.MethodPost, "/accounts/root/scopes/late", nil)
	require.NotEqual(t, http.StatusCreated, status, text)
	require.Equal(t, exitIncomplete, <-n.code, "%s", &n.stderr)
	require.NotContains(t, n.stderr.String(), "other node")
}

// A recovery needs neither the term nor the vote, so damage to them costs no write.
func TestRecoverFromADamagedTermOrVote(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	n := serveScopes(t, 10)
	killed := copyRunning(t, n.dir)
	require.Zero(t, n.ends(), "%s", &n.stderr)
	for _, c := range []struct {
		from, key string
		offset    int // of the damaged byte, from the end of the key
	}{
		{killed, "JournalTerm", 7}, {killed, "LastVoteTerm", 7}, {killed, "CurrentTerm", 0}, {killed, "CurrentTerm", -1}, {n.dir, "CurrentTerm", 7},
	} {
		dir := copyRunning(t, c.from)
		damage(t, dir, raftlog.FileName, func(b []byte) []byte {
			for _, at := range regexp.MustCompile(c.key).FindAllIndex(b, -1) { // old pages have the key too
				b[at[1]+c.offset] ^= 1
			}
			return b
		})
		refusing := serveFolder(t, dir)
		require.Contains(t, []int{exitLogDamaged, exitIncomplete}, <-refusing.code, "%+v", c)
		var out bytes.Buffer
		require.Zero(t, run(t.Context(), []string{"cluster", "recover", "--data-dir", dir, "--yes"}, &out, &out), out.String())
		require.NotContains(t, out.String(), "LOST", "%+v", c)
		requireScopes(t, dir, 10)
	}
}

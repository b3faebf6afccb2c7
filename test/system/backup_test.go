package system

import (
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/environ"
)

// runCommand runs a command of the binary to its end and returns what it prints.
func runCommand(t *testing.T, args ...string) (output string, exitCode int) {
	t.Helper()
	binary, err := buildBinary()
	require.NoError(t, err)
	cmd := exec.CommandContext(t.Context(), binary, args...)
	cmd.Env = environ.Dapple("DAPPLE_USER="+rootUser, "DAPPLE_PASSWORD="+rootPassword)
	out, _ := cmd.CombinedOutput()
	require.NotNil(t, cmd.ProcessState, "%v", args)
	return string(out), cmd.ProcessState.ExitCode()
}

// mustRun is runCommand for a command that has to succeed.
func mustRun(t *testing.T, args ...string) string {
	t.Helper()
	output, code := runCommand(t, args...)
	require.Zero(t, code, "%v: %s", args, output)
	return output
}

// acknowledged returns the files of a load that were acknowledged so far.
func (l *load) acknowledged() (names []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for name, done := range l.registered {
		if done {
			names = append(names, name)
		}
	}
	return names
}

var digestLine = regexp.MustCompile(`digest [0-9a-f]{64}`)

// A backup from a follower under load has everything that was acknowledged before. Restored
// elsewhere, its state has the same digest, and is the beginning of a cluster that others join. A
// truncated or flipped backup is refused by its name and leaves nothing behind.
func TestBackupUnderLoad(t *testing.T) {
	onlyLong(t)
	t.Parallel()
	c := newCluster(t, 3)
	c.start()
	root := login(t, c.nodes[0])
	l := startLoad(t, root, c.nodes)
	l.waitWrites(500)
	before := l.acknowledged()
	source := c.nodes[1]
	dir := t.TempDir()
	made := mustRun(t, "cluster", "backup", "--url", source.url(), dir)
	l.waitWrites(50)
	files, err := filepath.Glob(filepath.Join(dir, "dapple-*.backup"))
	require.NoError(t, err)
	require.Len(t, files, 1)
	file := files[0]
	digest := digestLine.FindString(made)
	require.NotEmpty(t, digest, made)
	require.Contains(t, mustRun(t, "cluster", "verify", file, "--state", dir), digest)

	whole, err := os.ReadFile(file)
	require.NoError(t, err)
	flipped := append([]byte(nil), whole...)
	flipped[len(flipped)/3] ^= 0x10
	for name, damaged := range map[string]struct {
		content []byte
		message string
	}{
		"short.backup":   {whole[:len(whole)*2/3], "the backup is truncated"},
		"flipped.backup": {flipped, "the backup is damaged"},
	} {
		path, target := filepath.Join(dir, name), filepath.Join(dir, "from-"+name)
		require.NoError(t, os.WriteFile(path, damaged.content, 0o600))
		for _, args := range [][]string{{"verify", path}, {"restore", path, "--data-dir", target, "--node-id", "n1"}} {
			output, code := runCommand(t, append([]string{"cluster"}, args...)...)
			require.Equal(t, 1, code, output)
			require.Contains(t, output, path+": "+damaged.message)
		}
		left, err := os.ReadDir(target)
		require.NoError(t, err)
		require.Empty(t, left)
	}

	other := newCluster(t, 2)
	first := other.nodes[0]
	require.Contains(t, mustRun(t, "cluster", "restore", file, "--data-dir", first.dir, "--node-id", first.name), digest)
	other.start()
	status, _, err := root.at(first).do(t.Context(), http.MethodGet, "/accounts/whoami", nil)
	require.NoError(t, err)
	require.Equal(t, http.StatusUnauthorized, status, "a token of the old cluster")
	again := login(t, first)
	other.promoteAtOnce(again)
	other.waitVoters(again, 2)
	held := again.existing(t, loadScope, before)
	for _, name := range before {
		require.True(t, held[name], "%s was acknowledged before the backup", name)
	}
	again.must(t, http.MethodPost, "/replicas", registration(loadRSE, loadScope, "after"), 201)
	other.requireEqualDigests(again)
	l.stop()
	c.requireEqualDigests(root)
}

// Two of three nodes are lost. The third becomes a cluster that others join, with everything that it
// had. A lost node that comes back with its folder is kept out.
func TestLostQuorum(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3)
	c.start()
	root := login(t, c.nodes[0])
	c.waitVoters(root, 3)
	l := startLoad(t, root, c.nodes)
	l.waitWrites(300)
	l.stop()
	names := l.acknowledged()
	survivor, back, gone := c.nodes[2], c.nodes[0], c.nodes[1]
	root.at(survivor).must(t, http.MethodGet, "/accounts/whoami", nil, 200) // afterwards it has applied them
	back.kill()
	gone.kill()
	gone.wipe()
	require.Eventually(t, func() bool { return !survivor.ready() }, patience, 50*time.Millisecond, "it still has a leader")
	mustRun(t, "cluster", "backup", "--consistency", "local", "--url", survivor.url(), filepath.Join(t.TempDir(), "last.backup"))
	survivor.kill()

	shown := mustRun(t, "cluster", "recover", "--data-dir", survivor.dir)
	require.Contains(t, shown, "MAY BE LOST")
	require.Contains(t, shown, "Nothing was changed")
	require.Contains(t, mustRun(t, "cluster", "recover", "--data-dir", survivor.dir, "--yes"), "the only member of the new cluster")
	survivor.start()
	c.waitReady(survivor)
	again := login(t, survivor)
	held := again.existing(t, loadScope, names)
	for _, name := range names {
		require.True(t, held[name], "%s is lost", name)
	}
	again.must(t, http.MethodPost, "/replicas", registration(loadRSE, loadScope, "after"), 201)

	back.start()
	require.Equal(t, 19, back.exitCode())
	log, err := os.ReadFile(back.dir + ".log")
	require.NoError(t, err)
	require.Contains(t, string(log), "the cluster was recovered without this node: the node at "+survivor.cluster)
	back.wipe()
	back.start()
	gone.start()
	c.promoteAtOnce(again)
	c.waitReady(back, gone)
	c.waitVoters(again, 3)
	c.requireEqualDigests(again)
}

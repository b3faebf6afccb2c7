package system

import (
	"cmp"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	api "github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/environ"
)

// startWithConfig starts a single server with a configuration file. hangUpWith replaces the file, sends SIGHUP, and
// waits until the log has one more line with a text.
func startWithConfig(t *testing.T, flags ...string) (p *process, hangUpWith func(config, want string)) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "dapple.yml")
	require.NoError(t, os.WriteFile(file, []byte("log-level: info\n"), 0o600))
	c := newCluster(t, 1, append(flags, "--config", file)...)
	c.start()

	p = c.nodes[0]
	return p, func(config, want string) {
		t.Helper()
		require.NoError(t, os.Remove(file))
		if config == "a pipe" {
			require.NoError(t, syscall.Mkfifo(file, 0o600))
		} else {
			require.NoError(t, os.WriteFile(file, []byte(config), 0o600))
		}

		count := func() int { return strings.Count(fileText(p.dir+".log")(), want) }
		before := count()
		require.NoError(t, p.cmd.Process.Signal(syscall.SIGHUP))
		require.Eventually(t, func() bool { return count() > before }, patience, 20*time.Millisecond, "no %q", want)
	}
}

func TestHangupRereadsTheLogLevel(t *testing.T) {
	t.Parallel()
	p, hangUpWith := startWithConfig(t)
	require.NotContains(t, fileText(p.dir+".log")(), "level=DEBUG")

	hangUpWith("log-level: debug\n", "from=INFO to=DEBUG")
	require.NoError(t, p.asRoot().AddScope(t.Context(), "root", "s"))
	awaitText(t, fileText(p.dir+".log"), "level=DEBUG")

	for _, broken := range []string{"log-level: [", "log-level: loud\n", "log-level: error\nno-such-key: 1\n", "a pipe"} {
		hangUpWith(broken, "so the log level stays")
	}
	hangUpWith("# log-level: debug\nhttp2: false\n", "from=DEBUG to=INFO")
	p.stopInOrder()
}

func TestFlagWinsOverTheRereadLogLevel(t *testing.T) {
	t.Parallel()
	p, hangUpWith := startWithConfig(t, "--log-level", "info")
	hangUpWith("log-level: debug\n", "received SIGHUP")
	p.stopInOrder() // waits for the handler of the signal

	require.NotContains(t, fileText(p.dir+".log")(), "level=DEBUG")
	require.NotContains(t, fileText(p.dir+".log")(), "the log level has changed")
}

// The steps of the manual, with the folder of a killed member.
func TestLostRootPassword(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3)
	c.start()
	binary, err := buildBinary()
	require.NoError(t, err)
	home := t.TempDir()
	dapple := func(wantCode int, args ...string) []byte {
		t.Helper()
		var messages strings.Builder
		command := exec.CommandContext(t.Context(), binary, args...)
		command.Env, command.Dir, command.Stderr = environ.Dapple("XDG_CONFIG_HOME="+home, "HOME="+home), home, &messages
		out, _ := command.Output()
		require.Equal(t, wantCode, command.ProcessState.ExitCode(), "%v: %s", args, &messages)
		return out
	}

	member, other := c.nodes[2], c.nodes[0]
	require.Empty(t, dapple(11, "cluster", "root-token", "--data-dir", member.dir))
	member.kill()
	token := dapple(0, "cluster", "root-token", "--data-dir", member.dir)
	require.NoError(t, os.WriteFile(filepath.Join(home, "root.token"), token, 0o600))
	require.NoError(t, os.WriteFile(filepath.Join(home, "password"), []byte("a new password\n"), 0o600))
	member.start()
	c.waitReady(c.nodes...)

	dapple(0, "login", "--url", other.url(), "--token-file", "root.token")
	dapple(0, "account", "set-password", "--identity", rootUser, "--new-password-file", "password")
	dapple(0, "login", "--url", other.url(), "--user", rootUser, "--password-file", "password")
}

// Sorted by index, the lines of all nodes have the order of the requests.
func TestAuditLinesOfMemberChangesSortByIndex(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3)
	for _, p := range c.nodes {
		p.extra = []string{"--audit-log", p.dir + ".audit"}
	}
	c.start()

	var want []string
	for _, p := range c.nodes { // at the leader and at both followers
		root := p.asRoot()
		require.NoError(t, root.AddScope(t.Context(), "root", p.name))
		for _, role := range []string{"learner", "voter"} {
			require.Eventually(t, func() bool {
				return root.SetMemberRole(t.Context(), "n3", role, api.MemberChange{Force: true}) == nil
			}, patience, 100*time.Millisecond)
		}
		want = append(want, "AddScope", "ChangeMember", "ChangeMember")
	}
	require.Error(t, c.nodes[0].asRoot().RemoveMember(t.Context(), "nobody", api.MemberChange{}))

	type auditLine struct {
		Action, Outcome string
		Index           uint64
	}
	var done []auditLine
	for _, p := range slices.Backward(c.nodes) {
		for text := range strings.Lines(fileText(p.dir + ".audit")()) {
			var line auditLine
			require.NoError(t, json.Unmarshal([]byte(text), &line))
			require.NotZero(t, line.Index, text)
			if line.Outcome == "ok" {
				done = append(done, line)
			}
		}
	}
	slices.SortStableFunc(done, func(a, b auditLine) int { return cmp.Compare(a.Index, b.Index) })
	var got []string
	for _, line := range done {
		got = append(got, line.Action)
	}
	require.Equal(t, want, got)
}

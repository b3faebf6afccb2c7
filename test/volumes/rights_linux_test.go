package volumes

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/dapple-catalogue/dapple/test/kit/testnode"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// nobody runs the program if the test runs as root, who may write everywhere.
const nobody = 65534

// asOrdinaryUser returns the id of the user who will run a command.
func asOrdinaryUser(cmd *exec.Cmd) int {
	if os.Geteuid() != 0 {
		return os.Geteuid()
	}
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: nobody}}
	return nobody
}

// publicFolder returns a new folder that every user can reach.
func publicFolder(t *testing.T, mode os.FileMode) string {
	folder, err := os.MkdirTemp(shared, "") //nolint:usetesting // only the test's user can enter t.TempDir
	require.NoError(t, err)
	require.NoError(t, os.Chmod(folder, mode))
	t.Cleanup(func() { require.NoError(t, os.Chmod(folder, 0o700)) })
	return folder
}

func readOnlyFolder(t *testing.T, files ...string) string {
	folder := t.TempDir()
	mount(t, "tmpfs", folder, "tmpfs", 0, "mode=0700")
	for _, name := range files {
		require.NoError(t, os.WriteFile(filepath.Join(folder, name), nil, 0o600))
	}
	require.NoError(t, unix.Mount("", folder, "", unix.MS_REMOUNT|unix.MS_RDONLY, ""))
	return folder
}

func TestReadOnlyPathNamesTheOptionOfSystemd(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	folder := readOnlyFolder(t, "old.log")

	for _, c := range []struct {
		flag, path string
		code       int
	}{
		{"--data-dir", "", 12},
		{"--data-dir", "new", 12},
		{"--access-log", "new.log", 1},
		{"--audit-log", "old.log", 1},
		{"--trace-file", "new/new.log", 1},
	} {
		args := newCluster(t, 1).Members[0].Args(c.flag, filepath.Join(folder, c.path))
		for code, args := range map[int][]string{c.code: args, 2: append(args, "--check")} {
			cmd := command(t, args...)
			said, _ := cmd.CombinedOutput()
			assert.Equal(t, code, cmd.ProcessState.ExitCode(), "%s", said)
			assert.Contains(t, string(said), "ReadWritePaths=")
			assert.NotRegexp(t, `to the user|this user`, string(said))
		}
	}
}

func TestFailedBackupNamesTheOptionOfSystemd(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	c := newCluster(t, 1, "--backup-to", readOnlyFolder(t), "--backup-interval", "1s")
	require.NoError(t, c.Start(patient(t)))
	awaitLog(t, c.Members[0].Log(), "ReadWritePaths=")
}

func awaitLog(t *testing.T, log, want string) {
	require.Eventually(t, func() bool { return strings.Contains(testnode.Tail(log), want) }, patience/4, poll, "the log lacks %q", want)
}

func TestForeignFolderNamesTheUserID(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	args := newCluster(t, 1).Members[0].Args("--data-dir", filepath.Join(publicFolder(t, 0o555), "node"))

	for code, args := range map[int][]string{12: args, 2: append(args, "--check")} {
		cmd := command(t, args...)
		id := asOrdinaryUser(cmd)
		said, _ := cmd.CombinedOutput()
		assert.Equal(t, code, cmd.ProcessState.ExitCode(), "%s", said)
		assert.Contains(t, string(said), fmt.Sprint("user id ", id))
	}
}

// The manual deletes root's password file, so an error must not send the operator after that file.
func TestMistakenDataFolderIsNotBlamedOnThePassword(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	own := publicFolder(t, 0o777)

	for folder, want := range map[string]string{own + "/typo": "no data in " + own + "/typo", publicFolder(t, 0o000): "user id"} {
		cmd := command(t, "serve", "--node-id", "n1", "--data-dir", folder, "--root-password-file", own+"/deleted")
		asOrdinaryUser(cmd)
		said, err := cmd.CombinedOutput()
		assert.Error(t, err)
		assert.Contains(t, string(said), want)
	}
}

func TestLogThatCannotBeRotatedCausesAWarning(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	const warning = "cannot be rotated"
	own, foreign := publicFolder(t, 0o777), publicFolder(t, 0o755)
	for _, log := range []string{own + "/access", foreign + "/audit"} {
		require.NoError(t, os.WriteFile(log, nil, 0o600))
		require.NoError(t, os.Chmod(log, 0o666))
	}
	require.NoError(t, os.Chmod(foreign, 0o555))
	require.NoError(t, os.Symlink(foreign+"/audit", own+"/audit"))
	m := newCluster(t, 1).Members[0]
	args := m.Args("--data-dir", own+"/node", "--audit-log", own+"/audit", "--access-log", own+"/access", "--trace-file", os.DevNull)

	var messages bytes.Buffer
	check := command(t, append(args, "--check")...)
	check.Stderr = &messages
	asOrdinaryUser(check)
	out, err := check.Output()
	require.NoError(t, err, "%s", &messages)
	assert.Equal(t, "The configuration of node n1 is valid.\n", string(out))
	assert.Equal(t, 1, strings.Count(messages.String(), warning), "%s", &messages)
	assert.Contains(t, messages.String(), "outside the sandbox")

	serve := command(t, args...)
	asOrdinaryUser(serve)
	m.Running, err = testnode.Start(serve, m.Log())
	require.NoError(t, err)
	require.NoError(t, m.AwaitReady(patient(t)))
	awaitLog(t, m.Log(), warning)
}

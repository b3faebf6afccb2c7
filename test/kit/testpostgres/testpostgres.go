// Package testpostgres runs a PostgreSQL for tests. Only tests import it.
package testpostgres

import (
	"context"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"
)

// startTime bounds the wait for the server, which takes seconds.
const startTime = 5 * time.Minute

// Start starts a server with an empty database and ends it with the test. It listens to no network. The
// test is skipped if no PostgreSQL is installed.
func Start(t *testing.T) (url string) {
	t.Helper()
	binaries := folder(t)
	dir, err := os.MkdirTemp("", "postgres-") //nolint:usetesting // the path of a socket is short, and the server may be another user
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, os.RemoveAll(dir)) })
	attributes := &syscall.SysProcAttr{}
	if os.Geteuid() == 0 { // as which it refuses to run
		attributes.Credential = credential(t)
		require.NoError(t, os.Chown(dir, int(attributes.Credential.Uid), int(attributes.Credential.Gid)))
	}
	command := func(name string, args ...string) *exec.Cmd {
		cmd := exec.Command(filepath.Join(binaries, name), args...)
		cmd.Dir, cmd.SysProcAttr = dir, attributes
		return cmd
	}
	data := filepath.Join(dir, "data")
	output, err := command("initdb", "--no-sync", "--pgdata", data, "--username", "postgres", "--auth", "trust", "--encoding", "UTF8").CombinedOutput()
	require.NoError(t, err, string(output))
	server := command("postgres", "-D", data, "-k", dir, "-c", "listen_addresses=", "-c", "fsync=off")
	require.NoError(t, server.Start())
	t.Cleanup(func() {
		require.NoError(t, server.Process.Signal(syscall.SIGINT))
		require.NoError(t, server.Wait())
	})
	url = "postgres://postgres@/postgres?host=" + dir
	require.Eventually(t, func() bool {
		conn, err := pgx.Connect(t.Context(), url)
		return err == nil && conn.Close(context.WithoutCancel(t.Context())) == nil
	}, startTime, 20*time.Millisecond)
	return url
}

// folder returns where the programs of the newest server are.
func folder(t *testing.T) string {
	t.Helper()
	found, err := filepath.Glob("/usr/lib/postgresql/*/bin") // Debian's are not in the path
	require.NoError(t, err)
	if path, err := exec.LookPath("initdb"); err == nil {
		found = append(found, filepath.Dir(path))
	}
	if len(found) == 0 {
		t.Skip("no PostgreSQL is installed (Debian's postgresql)")
	}
	return found[len(found)-1]
}

// credential returns the user that a server runs as if the test is root.
func credential(t *testing.T) *syscall.Credential {
	t.Helper()
	account, err := user.Lookup("postgres")
	require.NoError(t, err)
	uid, err := strconv.ParseUint(account.Uid, 10, 32)
	require.NoError(t, err)
	gid, err := strconv.ParseUint(account.Gid, 10, 32)
	require.NoError(t, err)
	return &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}
}

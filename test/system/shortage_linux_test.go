package system

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

// requireNoHarmfulAdvice checks that a process has ended in a way that systemd restarts, and has not reported damage.
func requireNoHarmfulAdvice(t *testing.T, p *process) {
	t.Helper()
	log := fileText(p.dir + ".log")()
	require.Equal(t, 1, p.cmd.ProcessState.ExitCode(), log)
	require.NotRegexp(t, `(?i)restore a backup|aside|cluster recover|skip-entry`, log)
}

// A node loses its descriptors while it runs, and then lacks them at each step of its start. It keeps all writes.
func TestLackOfDescriptorsIsNotDamage(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1, "--stop-delay", "0", "--min-free-disk", "0")
	c.start()
	p := c.nodes[0]
	root := p.asRoot()
	require.NoError(t, root.AddScope(t.Context(), "root", "kept"))

	require.NoError(t, unix.Prlimit(p.cmd.Process.Pid, unix.RLIMIT_NOFILE, &unix.Rlimit{Cur: 3, Max: 3}, nil))
	if backup, err := root.Backup(t.Context()); err == nil { // on the open connection; its flush needs a new file
		backup.Close()
	}
	awaitText(t, fileText(p.dir+".log"), "the node stops")
	<-p.exited
	requireNoHarmfulAdvice(t, p)
	require.Contains(t, fileText(p.dir+".log")(), "Nothing is damaged")

	binary, err := buildBinary()
	require.NoError(t, err)
	p.program = filepath.Join(t.TempDir(), "dapple")
	const lowestLimit = 7
	for limit, hasEnded := lowestLimit, true; hasEnded; limit++ {
		script := fmt.Sprintf("#!/bin/sh\nulimit -n %d\nexec %s \"$@\"\n", limit, binary)
		require.NoError(t, os.WriteFile(p.program, []byte(script), 0o700))
		require.NoError(t, os.Remove(p.dir+".log"))
		p.start()
		require.Eventually(t, func() bool {
			select {
			case <-p.exited:
				hasEnded = true
				return true
			default:
				hasEnded = false
				return listensForClients(p)
			}
		}, patience, 10*time.Millisecond)
		isTooLowForGo := strings.Contains(fileText(p.dir+".log")(), "fatal error: runtime:")
		if hasEnded && !isTooLowForGo {
			requireNoHarmfulAdvice(t, p)
		}
		p.kill()
	}

	p.program = ""
	c.start()
	require.ErrorContains(t, p.asRoot().AddScope(t.Context(), "root", "kept"), "already exists")
}

// listensForClients reports whether the node has opened its folder, and then its port for clients.
func listensForClients(p *process) bool {
	conn, err := net.Dial("tcp", p.http)
	return err == nil && conn.Close() == nil
}

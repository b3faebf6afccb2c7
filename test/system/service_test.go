package system

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/environ"
)

// Go ends a program that has a fault with status 2, which is also that of wrong settings. A node that
// systemd runs must end in a way after which it is started again.
func TestFaultRestartsTheService(t *testing.T) {
	t.Parallel()
	unit, err := os.ReadFile("../../deploy/systemd/dapple.service")
	require.NoError(t, err)
	require.Contains(t, string(unit), "\nRestart=on-failure\n")
	setting := func(name string) []string {
		found := regexp.MustCompile(`(?m)^` + name + `=(.*)$`).FindSubmatch(unit)
		require.NotNil(t, found, name)
		return strings.Fields(string(found[1]))
	}
	c := newCluster(t, 1)
	p := c.nodes[0]
	p.program = filepath.Join(t.TempDir(), "dapple") // with the unit's environment
	binary, err := buildBinary()
	require.NoError(t, err)
	script := "#!/bin/sh\nulimit -c 0\nexec env " + strings.Join(setting("Environment"), " ") + " " + binary + ` "$@"` + "\n"
	require.NoError(t, os.WriteFile(p.program, []byte(script), 0o700))
	c.start()
	require.NoError(t, p.cmd.Process.Signal(syscall.SIGQUIT)) // ends as a fault does
	<-p.exited
	p.exited = nil
	status := p.cmd.ProcessState.Sys().(syscall.WaitStatus)
	require.True(t, status.Signaled(), "it ended with status %d", status.ExitStatus())

	// Wrong settings still need an operator.
	wrong := exec.Command(binary, "serve", "--no-such-flag")
	wrong.Env = environ.Dapple()
	var exit *exec.ExitError
	require.ErrorAs(t, wrong.Run(), &exit)
	require.Contains(t, setting("RestartPreventExitStatus"), strconv.Itoa(exit.ExitCode()))
}

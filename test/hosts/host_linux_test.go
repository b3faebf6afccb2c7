package hosts

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// patience is how long a test waits for one command or condition.
const patience = 90 * time.Second

// host is a Debian system with its own namespaces, cgroup and systemd. Its files survive a power cut.
type host struct {
	t                 *testing.T
	name, address     string
	system, folder    string
	namespace, cgroup string

	// unshare is the parent of the host's systemd, whose process id on this machine is pid. It is nil while the host is off.
	unshare *exec.Cmd
	pid     int
}

func newHost(t *testing.T, system string, lan network, number int) *host {
	t.Helper()
	h := &host{t: t, name: fmt.Sprintf("n%d", number), address: fmt.Sprintf("192.0.2.%d", number), system: system}
	h.namespace = lan.plug(h.name, h.address)
	h.folder = filepath.Join(scratch, h.namespace)

	const ownCgroup = `echo "$(findmnt -fn -t cgroup2 -o TARGET)$(sed -n 's/^0:://p' /proc/self/cgroup)"`
	h.cgroup = filepath.Join(command(t, "sh", "-c", ownCgroup), h.namespace)

	t.Cleanup(func() {
		if t.Failed() {
			journal, _ := h.try("systemctl list-jobs; journalctl --lines 25 --unit 'dapple*' --unit '*.mount'")
			t.Logf("journal of %s:\n%s", h.name, journal)
		}
		h.cutPower()
		require.NoError(t, os.RemoveAll(h.folder))
	})
	return h
}

// powerOn starts the host's systemd, and does not wait for the boot.
func (h *host) powerOn() {
	require.NoError(h.t, os.Mkdir(h.cgroup, 0o755))
	cgroup, err := os.Open(h.cgroup)
	require.NoError(h.t, err)
	defer cgroup.Close()

	cmd := exec.Command("nsenter", "--net=/run/netns/"+h.namespace,
		"unshare", "--mount", "--pid", "--uts", "--ipc", "--cgroup", "--kill-child",
		"testdata/boot", h.system, h.folder, h.name)
	cmd.Stderr = os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{UseCgroupFD: true, CgroupFD: int(cgroup.Fd()), Pdeathsig: syscall.SIGKILL}
	require.NoError(h.t, cmd.Start())
	h.unshare = cmd

	// Until systemd runs, a command that entered these namespaces would see the machine's own files.
	await(h.t, "systemd to run on "+h.name, func() error {
		pid, err := output(exec.Command("pgrep", "--parent", strconv.Itoa(cmd.Process.Pid), "--exact", "systemd"))
		if err != nil {
			return err
		}
		h.pid, err = strconv.Atoi(pid)
		return err
	})
}

// awaitBoot waits until the host accepts logins.
func (h *host) awaitBoot() { h.await("systemctl is-active multi-user.target") }

// cutPower kills all processes of the host at once.
func (h *host) cutPower() {
	if h.unshare == nil {
		return
	}

	_ = h.unshare.Process.Kill() // its child, systemd, gets SIGKILL too
	_ = h.unshare.Wait()
	h.unshare, h.pid = nil, 0

	await(h.t, "the processes of "+h.name+" to end", func() error {
		_, err := output(exec.Command("find", h.cgroup, "-depth", "-type", "d", "-delete"))
		return err
	})
}

// shell returns the command that runs a script on the host, as root.
func (h *host) shell(ctx context.Context, script string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "nsenter", "--target", strconv.Itoa(h.pid), "--all", "sh", "-ec", script)
	cmd.Env = []string{"PATH=/usr/sbin:/usr/bin", "HOME=/root"}
	cmd.WaitDelay = time.Second
	return cmd
}

// try runs a script on the host, and returns its output.
func (h *host) try(script string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	return output(h.shell(ctx, script))
}

// run is try for a script that must succeed.
func (h *host) run(script string) string {
	h.t.Helper()
	out, err := h.try(script)
	require.NoError(h.t, err, "on %s", h.name)
	return out
}

// await repeats a script until it succeeds.
func (h *host) await(script string) {
	h.t.Helper()
	await(h.t, "a script to succeed on "+h.name, func() error {
		_, err := h.try(script)
		return err
	})
}

// appendTo adds text to a file of the host, and creates the file and its folder if they are missing.
func (h *host) appendTo(path, text string) {
	h.t.Helper()
	cmd := h.shell(h.t.Context(), fmt.Sprintf("mkdir -p %s; cat >>%s", filepath.Dir(path), path))
	cmd.Stdin = strings.NewReader(text)
	_, err := output(cmd)
	require.NoError(h.t, err)
}

// property returns a property of the node's unit.
func (h *host) property(name string) string {
	h.t.Helper()
	return h.run("systemctl show --value --property " + name + " dapple")
}

// await repeats a check until it returns nil.
func await(t *testing.T, what string, check func() error) {
	t.Helper()
	for end := time.Now().Add(patience); ; time.Sleep(200 * time.Millisecond) {
		err := check()
		if err == nil {
			return
		}
		require.True(t, time.Now().Before(end), "waited in vain for %s: %v", what, err)
	}
}

//go:build linux

package testservers

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
)

// isolated is set for the test binary that runs in the namespaces.
const isolated = "TESTSERVERS_ISOLATED"

// Isolated reports whether this process was started by Isolate, and has no network but loopback.
func Isolated() bool {
	interfaces, err := net.Interfaces()
	if err != nil || os.Getenv(isolated) == "" {
		return false
	}
	for _, one := range interfaces {
		if one.Flags&net.FlagUp != 0 && one.Flags&net.FlagLoopback == 0 {
			return false
		}
	}
	return true
}

// ErrNoNamespaces is a host on which the servers cannot be isolated.
var ErrNoNamespaces = errors.New("the servers need root, and namespaces for network, mounts and processes (Debian: util-linux iproute2)")

// Isolate runs this test binary again with further variables, and waits for it. It gets a network that
// has only loopback, because XRootD listens on all addresses. Its mounts and processes end with it.
func Isolate(env ...string) error {
	command := func(args ...string) *exec.Cmd {
		return exec.Command("unshare", append([]string{
			"--net", "--mount", "--pid", "--mount-proc", "--fork", "--kill-child", "sh", "-c", `ip link set lo up && "$@"; exit $?`, "sh",
		}, args...)...)
	}
	if out, err := command("true").CombinedOutput(); err != nil {
		return fmt.Errorf("%w: %w: %s", ErrNoNamespaces, err, out)
	}
	tests := command(os.Args...)
	tests.Env = append(append(os.Environ(), isolated+"=1"), env...)
	tests.Stdout, tests.Stderr = os.Stdout, os.Stderr
	return tests.Run()
}

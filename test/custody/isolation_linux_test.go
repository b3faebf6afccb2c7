package custody

import (
	"errors"
	"fmt"
	"os"
	"syscall"
	"testing"

	"github.com/dapple-catalogue/dapple/internal/testkit/testservers"
)

// TestMain runs the tests again in namespaces of their own, so that their mounts and processes end with them.
func TestMain(m *testing.M) {
	if canMount = testservers.Isolated(); canMount {
		remount = func(at string) error { return syscall.Mount("", at, "", syscall.MS_REMOUNT, "") }
		os.Exit(m.Run())
	}
	switch err := testservers.Isolate(); {
	case errors.Is(err, testservers.ErrNoNamespaces):
		fmt.Println("SKIP: disks that are swapped, are mounted twice or ignore case:", err)
		os.Exit(m.Run())
	case err != nil:
		os.Exit(1)
	}
}

package custody

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"syscall"
	"testing"

	"github.com/dapple-catalogue/dapple/test/compat"
	"github.com/dapple-catalogue/dapple/test/kit/testservers"
)

// TestMain runs the tests again in namespaces of their own, so that their mounts and processes end with them.
func TestMain(m *testing.M) {
	if canMount = testservers.Isolated(); canMount {
		remount = func(at string) error { return syscall.Mount("", at, "", syscall.MS_REMOUNT, "") }
		os.Exit(m.Run())
	}
	flag.Parse()
	lastSeed := *seedFlag + uint64(countRuns()) - 1
	hasOldMover := !testing.Short() && lastSeed-lastSeed%oldMoverSeeds >= *seedFlag
	if hasOldMover && compat.CanBuildPrevious() { // a build may download modules, and the namespaces have no network
		if _, _, err := compat.Release(context.Background(), compat.Previous); err != nil {
			fmt.Println(err)
			os.Exit(1)
		}
	}
	switch err := testservers.Isolate(); {
	case errors.Is(err, testservers.ErrNoNamespaces):
		fmt.Println("SKIP: disks that are swapped, are mounted twice or ignore case:", err)
		os.Exit(m.Run())
	case err != nil:
		os.Exit(1)
	}
}

package custody

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"testing"

	"github.com/stretchr/testify/require"
)

var (
	// canMount is set if the tests may mount file systems. remount is then set too.
	canMount bool
	remount  func(at string) error
)

// dropCache makes the kernel forget what it knows of an exFAT disk. With FUSE, it caches each spelling of a name apart,
// and would show old content.
func (r *run) dropCache() {
	if r.ignoresCase {
		r.must(remount(r.base))
	}
}

// execute runs a program. Its error has the program's output.
func execute(program string, args ...string) error {
	if output, err := exec.Command(program, args...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s %q: %w: %s", program, args, err, output)
	}
	return nil
}

// bind mounts a folder at a second path, until unbind is called or the run ends.
func (r *run) bind(folder, at string) {
	r.must(os.MkdirAll(at, 0o755))
	r.must(execute("mount", "--bind", folder, at))
	r.binds[at] = true
}

func (r *run) unbind(at string) error {
	delete(r.binds, at)
	return execute("umount", "--lazy", at) // a mover that has ended may still have the folder open
}

// mountExFAT mounts a new exFAT disk, which ignores case, at a folder. It returns nil if this host cannot do that.
func mountExFAT(t *testing.T, at string) (unmount func()) {
	t.Helper()
	image := at + ".image"
	require.NoError(t, os.MkdirAll(at, 0o755))
	err := errors.New("the tests may not mount")
	if canMount {
		err = execute("sh", "-c", `truncate -s 32M "$0" && mkfs.exfat "$0" && mount -t exfat-fuse -o loop,noatime "$0" "$1"`, image, at)
	}
	if err != nil {
		t.Logf("SKIP: a disk that ignores case (Debian: exfat-fuse exfatprogs): %v", err)
		return nil
	}
	return func() { require.NoError(t, execute("umount", "--lazy", at)) }
}

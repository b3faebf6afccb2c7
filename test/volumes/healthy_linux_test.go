package volumes

import (
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// A node must not take an unusual file system for a swap.
func TestNodeKeepsRunningInItsOwnFolder(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	original, _ := realData(t)

	// Each case makes the folder that it is given appear at another path. It may return a change for the running node.
	for name, provide := range map[string]func(t *testing.T, folder, path string) (change func()){
		"bind mount, mounted again": func(t *testing.T, folder, path string) func() {
			bind(t, folder, path)
			return func() { bind(t, folder, path) }
		},
		"lower layer of an overlay": func(t *testing.T, folder, path string) func() {
			layers := t.TempDir()
			mount(t, "tmpfs", layers, "tmpfs", 0, "")
			require.NoError(t, os.Mkdir(layers+"/upper", 0o700))
			require.NoError(t, os.Mkdir(layers+"/work", 0o700))
			mount(t, "overlay", path, "overlay", 0, fmt.Sprintf("lowerdir=%s,upperdir=%s/upper,workdir=%[2]s/work", folder, layers))
			return func() {}
		},
		"state on another disk, behind a link": func(t *testing.T, folder, path string) func() {
			copyFolder(t, folder, path)
			require.NoError(t, os.RemoveAll(path+"/state"))
			require.NoError(t, os.Symlink(folder+"/state", path+"/state"))
			return func() {}
		},
		"link that is replaced by an equal one": func(t *testing.T, folder, path string) func() {
			require.NoError(t, os.Remove(path))
			require.NoError(t, os.Symlink(folder, path))
			return func() {
				require.NoError(t, os.Symlink(folder, path+".new"))
				require.NoError(t, os.Rename(path+".new", path))
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			folder, path := t.TempDir(), filepath.Join(t.TempDir(), "node")
			require.NoError(t, os.Mkdir(path, 0o700))
			copyFolder(t, original, folder)
			change := provide(t, folder, path)

			c := newCluster(t, 1, "--data-dir", path)
			m := c.Members[0]
			require.NoError(t, c.Start(patient(t)))
			change()

			token := logIn(t, m)
			for i := range 5 {
				post(t, m, token, fmt.Sprint("/rses/NEW", i), "{}")
				time.Sleep(300 * time.Millisecond) // the node checks its folder each second
			}
			require.NoError(t, m.Stop(syscall.SIGTERM))
		})
	}
}

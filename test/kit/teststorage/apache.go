package teststorage

import (
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/ports"
)

// StartApache serves a folder by Apache's WebDAV until the test ends, and returns its URL. It skips the test if there is
// no Apache.
func StartApache(t testing.TB, folder string) string {
	t.Helper()
	program, err := exec.LookPath("apache2")
	if err != nil {
		t.Skip("SKIP: apache2 is not here (Debian: apache2-bin)")
	}
	reserved, err := ports.Reserve()
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, reserved.Release()) })
	_, port, err := net.SplitHostPort(reserved.Address)
	require.NoError(t, err)
	work := t.TempDir()
	for _, dir := range []string{work, folder} { // Apache gives root up
		for ; dir != os.TempDir() && dir != "/"; dir = filepath.Dir(dir) {
			require.NoError(t, os.Chmod(dir, 0o777))
		}
	}
	modules := ""
	for _, m := range []string{"mpm_event", "authz_core", "dav", "dav_fs"} {
		modules += fmt.Sprintf("LoadModule %s_module /usr/lib/apache2/modules/mod_%s.so\n", m, m)
	}
	config := filepath.Join(work, "apache.conf")
	require.NoError(t, os.WriteFile(config, fmt.Appendf(nil, `%sServerName localhost
ServerRoot %q
Listen %s
PidFile %q
ErrorLog %q
User www-data
Group www-data
DocumentRoot %q
DavLockDB %q
<Directory %q>
  Dav On
  Require all granted
</Directory>
`, modules, work, reserved.Address, work+"/pid", work+"/error.log", folder, work+"/lock", folder), 0o644))
	command := exec.Command(program, "-f", config, "-DFOREGROUND")
	command.Stderr = os.Stderr
	require.NoError(t, command.Start())
	t.Cleanup(func() {
		assert.NoError(t, command.Process.Signal(os.Interrupt))
		_ = command.Wait()
	})
	home := "http://127.0.0.1:" + port + "/"
	require.EventuallyWithT(t, func(c *assert.CollectT) {
		response, err := http.Get(home) //nolint:noctx // it answers or does not listen yet
		if assert.NoError(c, err) {
			_ = response.Body.Close()
		}
	}, time.Minute, 20*time.Millisecond)
	return home
}

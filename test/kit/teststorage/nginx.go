package teststorage

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/ports"
)

// StartNginx serves a folder by nginx's own WebDAV, which lacks PROPFIND, until the test ends, and returns its URL.
// settings are further directives for the server. It skips the test if there is no nginx.
func StartNginx(t testing.TB, folder, settings string) string {
	t.Helper()
	program, err := exec.LookPath("nginx")
	if err != nil {
		t.Skip("SKIP: nginx is not here (Debian: nginx)")
	}
	reserved, err := ports.Reserve()
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, reserved.Release()) })
	work := t.TempDir()
	config := filepath.Join(work, "nginx.conf")
	require.NoError(t, os.WriteFile(config, fmt.Appendf(nil, `daemon off;
master_process off;
pid pid;
events {}
http {
  access_log off;
  client_body_temp_path body; proxy_temp_path proxy; fastcgi_temp_path fastcgi; uwsgi_temp_path uwsgi; scgi_temp_path scgi;
  server {
    listen %s;
    root %q;
    log_not_found off;
    dav_methods PUT DELETE MKCOL MOVE;
    create_full_put_path on;
    %s
  }
}
`, reserved.Address, folder, settings), 0o644))
	command := exec.Command(program, "-p", work, "-e", "stderr", "-c", config)
	command.Stderr = t.Output()
	require.NoError(t, command.Start())
	t.Cleanup(func() {
		assert.NoError(t, command.Process.Kill())
		_ = command.Wait()
	})
	require.Eventually(t, func() bool {
		connection, err := net.Dial("tcp", reserved.Address)
		return err == nil && connection.Close() == nil
	}, time.Minute, 20*time.Millisecond)
	return "http://" + reserved.Address + "/"
}

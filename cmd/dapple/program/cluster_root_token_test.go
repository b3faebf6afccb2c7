package program

import (
	"bytes"
	"encoding/json"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// describeBelow returns the mode, time and content of everything in a folder.
func describeBelow(t *testing.T, dir string) map[string]string {
	t.Helper()
	all := contentsBelow(t, dir)
	require.NoError(t, filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		require.NoError(t, err)
		info, err := entry.Info()
		require.NoError(t, err)
		all[path] += info.Mode().String() + info.ModTime().String()
		return nil
	}))
	return all
}

// runQuietly runs a command, and returns its exit code and both outputs.
func runQuietly(t *testing.T, args ...string) (code int, out, messages string) {
	t.Helper()
	var stdout, stderr bytes.Buffer
	code = run(t.Context(), args, &stdout, &stderr)
	return code, stdout.String(), stderr.String()
}

func (n *folderNode) clientWith(cfg client.Config) *client.Client {
	n.t.Helper()
	cfg.URLs = []string{"http://" + n.http}
	c, err := client.New(cfg)
	require.NoError(n.t, err)
	n.t.Cleanup(func() { c.Close() })
	return c
}

// The token works from a folder whose state is complete, from one that has everything only in its log, and from one
// whose log has deleted the key that its state knows.
func TestRootTokenReplacesALostPassword(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	n := serveScopes(t, 1)
	folders := map[string]string{"killed before its first flush": copyRunning(t, n.dir)}
	require.Zero(t, n.ends(), "%s", &n.stderr)
	folders["stopped"] = copyRunning(t, n.dir)

	n = serveFolder(t, n.dir)
	_, ended := n.readyOr()
	require.False(t, ended, "%s", &n.stderr)
	root := client.Config{Account: "root", User: "ddmlab", Password: folderPassword}
	keys, err := n.clientWith(root).SigningKeys(t.Context())
	require.NoError(t, err)
	_, err = n.clientWith(root).RotateSigningKey(t.Context())
	require.NoError(t, err)
	require.NoError(t, n.clientWith(root).DeleteSigningKey(t.Context(), keys[0].ID))
	folders["killed after a new key"] = copyRunning(t, n.dir)
	require.Zero(t, n.ends(), "%s", &n.stderr)

	for name, dir := range folders {
		t.Run(name, func(t *testing.T) {
			before := describeBelow(t, dir)
			code, token, steps := runQuietly(t, "cluster", "root-token", "--data-dir", dir)
			require.Zero(t, code, steps)
			require.Contains(t, steps, "dapple account set-password --identity ddmlab")
			require.Equal(t, before, describeBelow(t, dir))

			again := serveFolder(t, dir)
			defer again.ends()
			_, stopped := again.readyOr()
			require.False(t, stopped, "%s", &again.stderr)
			rescue := again.clientWith(client.Config{Token: strings.TrimSpace(token)})
			login, err := rescue.Renew(t.Context())
			require.NoError(t, err)
			require.Equal(t, "root", login.Account)
			require.Equal(t, strings.TrimSpace(token), login.Token)
			require.WithinRange(t, login.Expires, time.Now(), time.Now().Add(10*time.Minute))

			require.NoError(t, rescue.ResetPassword(t.Context(), "ddmlab", "a new password"))
			_, err = again.clientWith(client.Config{Account: "root", User: "ddmlab", Password: "a new password"}).LogIn(t.Context())
			require.NoError(t, err)
			again.token = strings.TrimSpace(token)
			status, _ := again.do(http.MethodGet, "/scopes/", nil)
			require.Equal(t, http.StatusUnauthorized, status, "the new password ends the token")
		})
	}

	code, out, messages := runQuietly(t, "cluster", "root-token", "--data-dir", n.dir, "--json")
	require.Zero(t, code, messages)
	var result struct {
		Token string
		Users []string
	}
	require.NoError(t, json.Unmarshal([]byte(out), &result))
	require.Equal(t, []string{"ddmlab"}, result.Users)
	require.NotContains(t, messages, result.Token)
}

func TestRootTokenNeedsADataFolder(t *testing.T) {
	empty := t.TempDir()
	for _, dir := range []string{empty, filepath.Join(empty, "missing")} {
		code, out, messages := runQuietly(t, "cluster", "root-token", "--data-dir", dir)
		require.Equal(t, exitFailure, code)
		require.Empty(t, out)
		require.Contains(t, messages, "data folder of a node")
	}

	left, err := os.ReadDir(empty)
	require.NoError(t, err)
	require.Empty(t, left)
}

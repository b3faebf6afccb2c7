package node_test

import (
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/node/backup"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testlog"
	"github.com/dapple-catalogue/dapple/test/kit/testotlp"
)

const keyName = "nightly-job"

func (c *client) addAPIKey(account, password string) string {
	c.t.Helper()
	var made struct{ Key string }
	text := c.must(http.MethodPost, "/accounts/"+account+"/api-keys/"+keyName, map[string]any{"password": password})
	require.NoError(c.t, json.Unmarshal([]byte(text), &made))
	return made.Key
}

func TestAPIKeyIsStoredNowhere(t *testing.T) {
	t.Parallel()
	collector, audit, access := testotlp.Start(t), t.TempDir(), t.TempDir()
	var log testlog.Buffer
	var data string
	c := testcluster.Start(t, 1, func(cfg *node.Config) {
		cfg.AuditLog, cfg.AccessLog = filepath.Join(audit, "log"), filepath.Join(access, "log")
		cfg.OTLPEndpoint, cfg.OTLPRatio, data = collector.URL, 1, cfg.DataDir
		cfg.Logger = slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelDebug}))
	})
	root := &client{t: t, base: c.URLs()[0]}
	root.login()
	root.must(http.MethodPost, "/accounts/root/scopes/s", nil)
	key := root.addAPIKey("root", testcluster.Password)
	job := &client{t: t, base: root.base, token: key}
	job.must(http.MethodPost, "/dids/s/results", map[string]any{"type": "DATASET"})
	job.must(http.MethodGet, "/auth/renew", nil)
	require.Equal(t, 401, job.status(http.MethodGet, "/cluster/backup", nil))
	for user, status := range map[string]int{"root": 200, "other": 401} {
		response, _ := job.do(http.MethodGet, "/auth/userpass", nil, map[string]string{"X-Rucio-Username": user, "X-Rucio-Password": key})
		require.Equal(t, status, response.StatusCode)
	}
	saved := unpackBackup(t, root.must(http.MethodGet, "/cluster/backup", nil))

	follow, err := http.NewRequestWithContext(t.Context(), http.MethodGet, root.base+"/changes?since=0&heartbeat=1s", nil)
	require.NoError(t, err)
	follow.Header.Set("Authorization", "Bearer "+key)
	following, err := http.DefaultClient.Do(follow)
	require.NoError(t, err)
	defer following.Body.Close()
	job.must(http.MethodPost, "/auth/revoke", map[string]any{"token": key})
	feed, _ := io.ReadAll(following.Body) // the revocation ends the feed
	require.Equal(t, 401, job.status(http.MethodGet, "/accounts/whoami", nil))
	c.StopNode(0)

	// Each place has a sign that the test can read it.
	for place, found := range map[string]struct{ text, sign string }{
		"data folder": {readFolder(t, data), keyName}, "backup": {saved, keyName}, "feed": {string(feed), "results"},
		"audit log": {readFolder(t, audit), `"api_key":"` + keyName}, "access log": {readFolder(t, access), " " + keyName + " root ["},
		"log": {log.String(), "/auth/revoke"}, "traces": {fmt.Sprint(collector.Spans()), "/auth/revoke"},
	} {
		require.True(t, strings.Contains(found.text, found.sign), "the %s lacks %s", place, found.sign)
		require.False(t, strings.Contains(found.text, strings.TrimPrefix(key, "dapple_root_")), "the key is in the %s", place)
	}
}

// readFolder returns the content of all files below a folder.
func readFolder(t *testing.T, folder string) string {
	var all strings.Builder
	require.NoError(t, filepath.WalkDir(folder, func(path string, entry fs.DirEntry, err error) error {
		require.NoError(t, err)
		if !entry.Type().IsRegular() {
			return nil
		}
		content, err := os.ReadFile(path)
		all.Write(content)
		return err
	}))
	return all.String()
}

// unpackBackup returns the state in a backup, without the backup's compression.
func unpackBackup(t *testing.T, file string) string {
	r, err := backup.NewReader(t.Context(), strings.NewReader(file))
	require.NoError(t, err)
	defer r.Close()
	state, err := io.ReadAll(r)
	require.NoError(t, err)
	return string(state)
}

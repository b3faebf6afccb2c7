package node_test

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

func TestMisplacedAPIKeyReachesNoLog(t *testing.T) {
	t.Parallel()
	audit, access := t.TempDir(), t.TempDir()
	var data string
	c := testcluster.Start(t, 1, func(cfg *node.Config) {
		cfg.AuditLog, cfg.AccessLog, data = filepath.Join(audit, "log"), filepath.Join(access, "log"), cfg.DataDir
	})
	root := &client{t: t, base: c.URLs()[0]}
	root.login()
	key := root.addAPIKey("root", testcluster.Password)
	secret := strings.TrimPrefix(key, "dapple_root_")
	job, anonymous := &client{t: t, base: root.base, token: key}, &client{t: t, base: root.base}

	for _, query := range []string{"access_token=" + key, "a=1&access_token=" + root.token, "key=dapple%5Froot%5f" + secret} {
		anonymous.do(http.MethodGet, "/scopes?"+query, nil, map[string]string{"Referer": "https://portal.example.org/?" + query})
	}
	anonymous.do(http.MethodGet, "/nothing/"+key, nil, nil)
	anonymous.do(http.MethodGet, "/nothing/dapple_root_self-made-"+secret, nil, nil)
	job.do(http.MethodDelete, "/cluster/signing-keys/"+key, nil, nil)
	assert.Equal(t, 400, root.status(http.MethodPost, "/auth/revoke", map[string]any{"account": key}))
	for _, path := range []string{"/cluster/signing-keys/KEY", "/accounts/root/api-keys/KEY", "/accounts/KEY/api-keys/job", "/rses/KEY"} {
		assert.Equal(t, 400, root.status(http.MethodDelete, strings.Replace(path, "KEY", key, 1), nil), path)
	}
	for header, want := range map[string]string{"Basic " + secret: "not Basic", "Token " + key: "not Token", key: "Bearer"} {
		response, text := anonymous.do(http.MethodGet, "/scopes", nil, map[string]string{"Authorization": header})
		assert.Equal(t, 401, response.StatusCode)
		assert.Contains(t, text, "Bearer")
		assert.Contains(t, text, want)
		assert.NotContains(t, text, secret)
	}
	// A name may have the form of a key.
	const dataset = "dapple_results_2026-01-03T00-00-00.final.tar.gz"
	root.must(http.MethodPost, "/accounts/root/scopes/s", nil)
	job.must(http.MethodPost, "/dids/s/"+dataset, map[string]any{"type": "DATASET"})
	c.StopNode(0)

	require.Contains(t, readFolder(t, access), "/dids/s/"+dataset)
	for folder, sign := range map[string]string{data: dataset, audit: "/cluster/signing-keys/", access: "/scopes?a=1&access_token="} {
		text := readFolder(t, folder)
		assert.True(t, strings.Contains(text, sign), "no log has %s", sign)
		assert.False(t, strings.Contains(text, secret), "the key is in the log that has %s", sign)
		assert.False(t, strings.Contains(text, root.token), "the token is in the log that has %s", sign)
	}
}

func TestCutOffNodeSignsOnlyForReading(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	keys := filepath.Join(t.TempDir(), "keys.json")
	require.NoError(t, os.WriteFile(keys, []byte(`{"STORE": {"access_key": "a", "secret_key": "b"}}`), 0o600))
	c := testcluster.Start(t, 3, func(cfg *node.Config) { cfg.StoreKeys, cfg.DefaultConsistency = keys, "fresh" })
	root := &client{t: t, base: c.URLs()[2]}
	root.login()
	root.must(http.MethodPost, "/rses/STORE", map[string]any{})
	root.must(http.MethodPost, "/rses/STORE/protocols/https", map[string]any{
		"hostname": "s3.example.org", "port": 443, "prefix": "/bucket", "impl": "rucio.rse.protocols.gfal.Default",
	})
	job := &client{t: t, base: root.base, token: root.addAPIKey("root", testcluster.Password)}
	const sign = "/credentials/signurl?rse=STORE&svc=s3&url=https://s3.example.org/bucket/a&op="
	changes := []string{"write", "delete", "write&consistency=local", "delete&consistency=session"}
	for _, op := range changes {
		require.Contains(t, job.must(http.MethodGet, sign+op, nil), "X-Amz-Signature")
	}

	c.StopNode(0)
	c.StopNode(1)
	require.Eventually(t, func() bool {
		response, _ := job.do(http.MethodGet, sign+"read", nil, nil)
		return response.StatusCode == http.StatusOK && response.Header.Get("X-Dapple-Fallback") != ""
	}, 2*time.Minute, 50*time.Millisecond)
	for _, op := range changes {
		assert.Equal(t, http.StatusServiceUnavailable, job.status(http.MethodGet, sign+op, nil), op)
	}
	assert.Equal(t, http.StatusServiceUnavailable, root.status(http.MethodGet, sign+"write", nil))
}

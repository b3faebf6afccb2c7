package httpapi

import (
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

const (
	bareAtStore = "https://store.example:443/bucket/s/8e/cb/a"
	listAtStore = `{"dids": [{"scope": "s", "name": "a"}], "rse_expression": "STORE"`
)

// newStoreServer has a replica of s:a at STORE, an object store with signed URLs, and returns the file of keys.
func newStoreServer(t *testing.T) (ts *testServer, keys string) {
	keys = filepath.Join(t.TempDir(), "keys.json")
	require.NoError(t, os.WriteFile(keys, []byte(`{"STORE": {"access_key": "me", "secret_key": "secret", "tempurl_key": "k"}}`), 0o600))
	ts = newReplicaServer(t, func(cfg *Config) { cfg.Signer.Keys = keys })
	protocol := `{"hostname": "store.example", "port": 443, "prefix": "/bucket", "impl": "rucio.rse.protocols.webdav.Default",
		"domains": {"wan": {"read": 1, "write": 1}}}`
	for _, step := range [][2]string{
		{"/rses/STORE", "{}"},
		{"/rses/STORE/protocols/https", protocol},
		{"/rses/STORE/protocols/davs", strings.Replace(protocol, `"read": 1`, `"read": 2`, 1)},
		{"/rses/STORE/attr/sign_url", `{"value": "s3"}`},
		{"/replicas", `{"rse": "STORE", "files": [{"scope": "s", "name": "a", "bytes": 5}]}`},
	} {
		ts.Do("POST", step[0], step[1]).Want(t, 201, "")
	}
	return ts, keys
}

// pfnAtStore returns the first PFN of s:a at STORE.
func (ts *testServer) pfnAtStore(fields string, options ...apitest.Option) string {
	ts.T.Helper()
	line := ts.Do("POST", "/replicas/list", listAtStore+fields+"}", options...).Want(ts.T, 200, "").Lines(ts.T)[0]
	pfn := inOrder(line)[0]
	require.Equal(ts.T, pfn, line.(map[string]any)["rses"].(map[string]any)["STORE"].([]any)[0])
	return pfn
}

func TestListsAreSignedForAccountsThatMaySign(t *testing.T) {
	ts, _ := newStoreServer(t)
	for fields, seconds := range map[string]string{
		``: "600", `, "signature_lifetime": null`: "600", `, "signature_lifetime": 60`: "60", `, "signature_lifetime": 86400`: "3600", `, "nrandom": 1`: "600",
	} {
		u, err := url.Parse(ts.pfnAtStore(fields))
		require.NoError(t, err)
		require.Equal(t, "store.example/bucket/s/8e/cb/a", u.Host+u.Path)
		require.Equal(t, seconds, u.Query().Get("X-Amz-Expires"), fields)
	}
	require.Equal(t, bareAtStore, ts.pfnAtStore(`, "signature_lifetime": 0`))
	require.Equal(t, "davs://store.example:443/bucket/s/8e/cb/a", ts.pfnAtStore(`, "schemes": ["davs"]`))

	require.Equal(t, bareAtStore, ts.pfnAtStore("", apitest.As("joe")))
	ts.Do("POST", "/accounts/joe/attr/sign-url", `{"key": "sign-url", "value": "true"}`).Want(t, 201, "")
	require.Contains(t, ts.pfnAtStore("", apitest.As("joe")), "X-Amz-Signature=")

	ts.Do("POST", "/rses/STORE/attr/sign_url", `{"value": "swift"}`).Want(t, 201, "")
	require.Contains(t, ts.pfnAtStore(""), "?temp_url_sig=")
	ts.Do("DELETE", "/rses/STORE/attr/sign_url", "").Want(t, 200, "")
	require.Equal(t, bareAtStore, ts.pfnAtStore(""))
}

// Programs store and publish the PFNs of the binary list, so it is signed only on request.
func TestWhichListsAreSigned(t *testing.T) {
	ts, _ := newStoreServer(t)
	signed := func(method, path, body, accept string) bool {
		return strings.Contains(ts.Do(method, path, body, apitest.Header("Accept", accept)).Want(t, 200, "").Body.String(), "X-Amz-Signature=")
	}
	require.True(t, signed("POST", "/replicas/list", listAtStore+"}", edge.TypeMetalink))
	require.False(t, signed("POST", "/replicas/list", listAtStore+"}", edge.TypeReplicas))
	require.True(t, signed("POST", "/replicas/list", listAtStore+`, "signature_lifetime": 60}`, edge.TypeReplicas))
	require.False(t, signed("GET", "/replicas/s/a", "", edge.TypeLines))
	require.False(t, signed("GET", "/redirect/s/a/metalink", "", edge.TypeMetalink))
}

func TestAListWithoutTheKeyHasBarePFNs(t *testing.T) {
	ts, keys := newStoreServer(t)
	require.NoError(t, os.WriteFile(keys, []byte(`{}`), 0o600))
	require.Equal(t, bareAtStore, ts.pfnAtStore(""))
	require.Contains(t, ts.Logs.String(), "this node has no key for the RSE STORE")
}

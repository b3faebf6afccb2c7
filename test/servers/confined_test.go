//go:build linux

package servers

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testnode"
	"github.com/dapple-catalogue/dapple/test/kit/testservers"
)

// A guest's signed URL reads the granted file at the object store, and does nothing else.
func TestSignedURLsOfAConfinedAccount(t *testing.T) {
	withServers(t)
	ctx, keys := t.Context(), filepath.Join(t.TempDir(), "keys.json")
	require.NoError(t, os.WriteFile(keys, fmt.Appendf(nil, `{"THERE": {"access_key": %q, "secret_key": %q, "region": "us-east-1"}}`,
		testservers.AccessKey, testservers.SecretKey), 0o600))
	c, bucket := startCatalogue(t, "--store-keys", keys), strings.TrimSuffix(strings.Replace(site.Swift(t).URL, "s3s", "https", 1), "/")
	c.addRSE(t, "THERE", &testservers.Server{URL: bucket})
	require.NoError(t, c.SetRSEAttribute(ctx, "THERE", "sign_url", "s3"))
	require.NoError(t, c.AddScope(ctx, "root", "other"))
	require.NoError(t, c.AddAccount(ctx, "guest", "CONFINED", ""))
	require.NoError(t, c.AddIdentity(ctx, "guest", client.Identity{Identity: testnode.User, Type: "USERPASS"}, testnode.Password))
	for _, key := range []string{"read." + scope, "sign-url"} {
		require.NoError(t, c.Call(ctx, "POST", []string{"accounts", "guest", "attr", key}, map[string]string{"value": "true"}, nil))
	}
	root, guest := c.tokenOf(t, "root"), c.tokenOf(t, "guest")
	sign := func(token http.Header, operation, address string) (int, string) {
		return fetch(t, "GET", c.url+"/credentials/signurl?rse=THERE&svc=s3&op="+operation+"&url="+url.QueryEscape(address), "", token)
	}
	for _, in := range []string{scope, "other"} {
		require.NoError(t, c.AddReplicas(ctx, "THERE", []client.NewFile{{Scope: in, Name: "/f", Bytes: uint64(len(in)), Adler32: adler32Of(in)}}))
		bare, _, _ := strings.Cut(c.listedURL(t, root, in), "?")
		status, signed := sign(root, "write", bare)
		require.Equal(t, http.StatusOK, status, signed)
		status, text := fetch(t, "PUT", signed, in, nil)
		require.Equal(t, http.StatusOK, status, text)
		status, _ = sign(guest, "write", bare)
		require.Equal(t, http.StatusUnauthorized, status)
	}

	signed := c.listedURL(t, guest, scope)
	_, content := fetch(t, "GET", signed, "", nil)
	require.Equal(t, scope, content)
	foreign := strings.Replace(signed, "/"+scope+"/", "/other/", 1)
	for method, address := range map[string]string{"GET": foreign, "PUT": signed, "DELETE": signed} {
		status, _ := fetch(t, method, address, "", nil)
		require.Equal(t, http.StatusForbidden, status, method)
	}
	foreign, _, _ = strings.Cut(foreign, "?")
	status, _ := sign(guest, "read", foreign)
	require.Equal(t, http.StatusUnauthorized, status)
	status, _ = fetch(t, "POST", c.url+"/replicas/list", `{"dids": [{"scope": "other", "name": "/f"}]}`, guest)
	require.Equal(t, http.StatusUnauthorized, status)
}

// listedURL returns the URL of the file /f of a scope.
func (c *catalogue) listedURL(t *testing.T, token http.Header, in string) string {
	t.Helper()
	status, text := fetch(t, "POST", c.url+"/replicas/list", `{"dids": [{"scope": "`+in+`", "name": "/f"}]}`, token)
	require.Equal(t, http.StatusOK, status, text)
	var file struct{ RSEs map[string][]string }
	require.NoError(t, json.Unmarshal([]byte(text), &file))
	return file.RSEs["THERE"][0]
}

func (c *catalogue) tokenOf(t *testing.T, account string) http.Header {
	t.Helper()
	got := send(t, "GET", c.url+"/auth/userpass", "",
		http.Header{"X-Rucio-Account": {account}, "X-Rucio-Username": {testnode.User}, "X-Rucio-Password": {testnode.Password}})
	require.Equal(t, http.StatusOK, got.StatusCode)
	return http.Header{"X-Rucio-Auth-Token": got.Header["X-Rucio-Auth-Token"]}
}

func send(t *testing.T, method, address, body string, header http.Header) *http.Response {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), method, address, strings.NewReader(body))
	require.NoError(t, err)
	request.Header = header
	got, err := site.HTTP.Do(request)
	require.NoError(t, err)
	t.Cleanup(func() { got.Body.Close() })
	return got
}

func fetch(t *testing.T, method, address, body string, header http.Header) (status int, text string) {
	t.Helper()
	got := send(t, method, address, body, header)
	content, err := io.ReadAll(got.Body)
	require.NoError(t, err)
	return got.StatusCode, string(content)
}

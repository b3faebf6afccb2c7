package signing

import (
	"net/url"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

// store is an RSE with an object store.
func store() *rse.RSE {
	return &rse.RSE{Name: "STORE", Protocols: []rse.Protocol{{Scheme: "https", Hostname: "s3.example.org", Port: 443, Prefix: "/bucket/data"}}}
}

func TestOnlyURLsOfTheRSEAreSigned(t *testing.T) {
	for _, good := range []string{"https://s3.example.org/bucket/data/x", "https://s3.example.org:443/bucket/data/a/b%20c+d"} {
		_, err := parseObjectURL(store(), good)
		require.NoError(t, err, good)
	}
	for _, bad := range []string{
		"", "x", "https://", "https://s3.example.org", "https://s3.example.org/bucket/x", "https://s3.example.org/bucket/database/x",
		"https://s3.example.org/bucket/data", "https://s3.example.org/bucket/data/", "https://other.example.org/bucket/data/x",
		"http://s3.example.org/bucket/data/x", "https://s3.example.org:444/bucket/data/x", "https://s3.example.org/bucket/data/../x",
		"https://s3.example.org/bucket/data/%2e%2e/x", "https://s3.example.org/bucket/data/%2e%2e%2fx", "https://s3.example.org//bucket/data/x",
		"https://s3.example.org/bucket//data/x", "https://s3.example.org/bucket/data/x?acl", "https://s3.example.org/bucket/data//../x",
		"https://joe@s3.example.org/bucket/data/x", "https://s3.example.org/bucket/data/%zz",
		"https://s3.example.org/srm/managerv1=/bucket/data/x",
	} {
		_, err := parseObjectURL(store(), bad)
		require.Equal(t, command.CodeInvalidValue, command.CodeOf(err), bad)
	}
}

// A name with a leading slash or a # has such a PFN.
func TestOddPFNsAreSigned(t *testing.T) {
	for pfn, path := range map[string]string{
		"https://s3.example.org:443/bucket/data/cms/ab/cd//store/x": "/bucket/data/cms/ab/cd//store/x",
		"https://s3.example.org:443/bucket/data//store/x":           "/bucket/data//store/x",
		"https://s3.example.org:443/bucket/data/x#y":                "/bucket/data/x%23y",
	} {
		object, err := parseObjectURL(store(), pfn)
		require.NoError(t, err, pfn)
		signed, err := storeKey{AccessKey: "me", SecretKey: "secret"}.signObjectURL("s3", "GET", object, 60)
		require.NoError(t, err)
		require.Contains(t, signed, "https://s3.example.org"+path+"?X-Amz-")
	}
}

// The host is part of what is signed, and clients leave the default port out.
func TestDefaultPortsAreNotSigned(t *testing.T) {
	plain := &rse.RSE{Name: "PLAIN", Protocols: []rse.Protocol{{Scheme: "http", Hostname: "s3.example.org", Port: 80, Prefix: "/b"}}}
	object, err := parseObjectURL(plain, "http://s3.example.org:80/b/x")
	require.NoError(t, err)
	require.Equal(t, "http://s3.example.org/b/x", object.String())
}

func TestSignedURLs(t *testing.T) {
	key := storeKey{AccessKey: "me", SecretKey: "secret", TempURLKey: "other"}
	sign := func(service, method string) url.Values {
		object, err := parseObjectURL(store(), "https://s3.example.org:443/bucket/data/a%20+b")
		require.NoError(t, err)
		signed, err := key.signObjectURL(service, method, object, 60)
		require.NoError(t, err)
		u, err := url.Parse(signed)
		require.NoError(t, err)
		require.Equal(t, "/bucket/data/a%20%2Bb", u.EscapedPath(), "stores sign this form")
		require.Equal(t, "s3.example.org", u.Host, "clients leave the default port out")
		return u.Query()
	}
	read := sign("s3", "GET")
	require.Equal(t, "60", read.Get("X-Amz-Expires"))
	require.Equal(t, "host", read.Get("X-Amz-SignedHeaders"))
	require.NotEqual(t, read.Get("X-Amz-Signature"), sign("s3", "PUT").Get("X-Amz-Signature"), "it is good for one method")
	require.Len(t, sign("swift", "GET").Get("temp_url_sig"), 40)

	_, err := storeKey{}.signObjectURL("s3", "GET", &url.URL{}, 60)
	require.ErrorContains(t, err, "access_key")
	_, err = storeKey{}.signObjectURL("swift", "GET", &url.URL{}, 60)
	require.ErrorContains(t, err, "tempurl_key")
}

func TestKeysOfStores(t *testing.T) {
	file := filepath.Join(t.TempDir(), "keys.json")
	_, err := Signer{}.keyOf(store())
	require.ErrorContains(t, err, "--store-keys")
	_, err = Signer{file}.keyOf(store())
	require.ErrorIs(t, err, os.ErrNotExist)
	write := func(text string) { require.NoError(t, os.WriteFile(file, []byte(text), 0o600)) }
	write("{")
	_, err = Signer{file}.keyOf(store())
	require.ErrorContains(t, err, file)
	write(`{"OTHER": {}}`)
	_, err = Signer{file}.keyOf(store())
	require.Equal(t, command.CodeUnsupportedOperation, command.CodeOf(err))
	write(`{"STORE": {"access_key": "a", "secret_key": "b", "signature_version": "s3v4", "region": "r"}}`)
	key, err := Signer{file}.keyOf(store())
	require.NoError(t, err)
	require.Equal(t, storeKey{AccessKey: "a", SecretKey: "b", Region: "r"}, key)
}

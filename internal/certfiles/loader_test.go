package certfiles

import (
	"bytes"
	"crypto/tls"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testcert"
)

func read(t *testing.T, name string) []byte {
	t.Helper()
	text, err := os.ReadFile(name)
	require.NoError(t, err)
	return text
}

func write(t *testing.T, name string, parts ...[]byte) {
	t.Helper()
	require.NoError(t, os.WriteFile(name, slices.Concat(parts...), 0o600))
}

func TestUnusableFileKeepsTheCredentialsAndIsLoggedOnce(t *testing.T) {
	files := testcert.Loopback(t)
	var log bytes.Buffer
	loader, err := Open(Files(files), slog.New(slog.NewTextHandler(&log, nil)))
	require.NoError(t, err)
	first := loader.InUse()

	for _, name := range []string{files.Cert, files.Key, files.CA} {
		whole := read(t, name)
		for damage, apply := range map[string]func(){
			"empty":        func() { write(t, name) },
			"half":         func() { write(t, name, whole[:100]) },
			"one and half": func() { write(t, name, whole, whole[:100]) },
			"missing":      func() { require.NoError(t, os.Remove(name)) },
		} {
			log.Reset()
			apply()
			require.ErrorContains(t, loader.Reload(), filepath.Dir(name), damage)
			require.Same(t, first, loader.Current(), damage)
			require.Equal(t, 1, strings.Count(log.String(), "level=ERROR"), damage)

			write(t, name, whole)
			require.NoError(t, loader.Reload(), damage)
			require.Same(t, first, loader.Current(), damage)
			require.Equal(t, 1, strings.Count(log.String(), "read again"), damage)
		}
	}
}

func TestIncompleteFileOfTheStartBlocksNoRenewal(t *testing.T) {
	authority := testcert.NewAuthority(t)
	files := authority.Issue(t, authority, "old")
	write(t, files.CA, read(t, files.CA), read(t, files.CA)[:100])
	loader, err := Open(Files(files), slog.New(slog.DiscardHandler))
	require.NoError(t, err)

	authority.Reissue(t, files, "new")
	require.Equal(t, []string{"new"}, loader.Current().Pair.Leaf.DNSNames)
}

func TestUsableUntil(t *testing.T) {
	root, soon := testcert.NewAuthority(t), time.Now().Add(30*time.Minute).Truncate(time.Second)
	serverOnly, expired := root.Intermediate(t, soon), root.Intermediate(t, soon)
	serverOnly.ServerOnly, expired.Lifetime = true, -time.Minute
	open := func(issuer *testcert.Authority) *Loader {
		loader, err := Open(Files(issuer.Issue(t, root, "localhost")), nil)
		require.NoError(t, err)
		return loader
	}

	for _, by := range []Verifier{Clients, Nodes} {
		end, err := open(root.Intermediate(t, soon)).UsableUntil(by)
		require.NoError(t, err)
		require.Equal(t, soon.UTC(), end, "the authority ends first")

		loader := open(expired)
		end, err = loader.UsableUntil(by)
		require.ErrorContains(t, err, "has expired")
		require.Equal(t, loader.InUse().Pair.Leaf.NotAfter, end)
	}

	end, err := open(serverOnly).UsableUntil(Nodes)
	require.ErrorContains(t, err, "refuse")
	require.Zero(t, end)
}

// startServer starts a server that asks for a certificate of an authority, and responds with its name, if it gets one.
func startServer(t *testing.T, own, clients testcert.Files) string {
	t.Helper()
	pair, err := tls.LoadX509KeyPair(own.Cert, own.Key)
	require.NoError(t, err)
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		for _, shown := range r.TLS.PeerCertificates {
			_, _ = io.WriteString(w, shown.DNSNames[0]+" ")
		}
		_, _ = io.WriteString(w, r.RemoteAddr)
	}))
	server.TLS = &tls.Config{Certificates: []tls.Certificate{pair}, ClientCAs: clients.Pool(t), ClientAuth: tls.VerifyClientCertIfGiven}
	server.StartTLS()
	t.Cleanup(server.Close)
	return server.URL
}

func get(t *testing.T, by http.RoundTripper, url string) string {
	t.Helper()
	response, err := (&http.Client{Transport: by}).Get(url)
	require.NoError(t, err)
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	require.NoError(t, err)
	return string(body)
}

func TestTransportAndItsCloneKeepConnectionsUntilARenewal(t *testing.T) {
	authority := testcert.NewAuthority(t)
	files := authority.Issue(t, authority, "old")
	url := startServer(t, authority.Issue(t, authority, "127.0.0.1"), files)
	config, loader, err := OpenClient("", filepath.Dir(files.CA), files.Cert, files.Key)
	require.NoError(t, err)

	original := loader.Transport(&http.Transport{TLSClientConfig: config})
	clone, known := CloneTransport(original, func(clone *http.Transport) { clone.DisableCompression = true })
	require.True(t, known)

	for _, name := range []string{"old", "new"} {
		for _, transport := range []http.RoundTripper{clone, original} {
			seen := get(t, transport, url)
			require.Regexp(t, "^"+name, seen)
			require.Equal(t, seen, get(t, transport, url), "the same connection")
		}
		authority.Reissue(t, files, "new")
	}
}

func TestCertificateIsNotShownToAServerThatWantsAnother(t *testing.T) {
	authority := testcert.NewAuthority(t)
	files := authority.Issue(t, authority, "mine")
	other := authority.Intermediate(t, time.Now().Add(time.Hour))
	url := startServer(t, authority.Issue(t, authority, "127.0.0.1"), other.Issue(t, other))
	config, _, err := OpenClient("", files.CA, files.Cert, files.Key)
	require.NoError(t, err)

	require.NotContains(t, get(t, &http.Transport{TLSClientConfig: config}, url), "mine")
}

func TestClientErrorsNameTheFlag(t *testing.T) {
	files := testcert.Loopback(t)
	_, _, err := OpenClient("storage-", files.Key, "", "")
	require.ErrorContains(t, err, "--storage-ca: "+files.Key+" has no certificate")

	_, _, err = OpenClient("storage-", "", files.Cert, "")
	require.ErrorContains(t, err, "--storage-cert: "+files.Cert)
}

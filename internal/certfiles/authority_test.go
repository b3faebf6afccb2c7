package certfiles

import (
	"crypto/tls"
	"crypto/x509"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestNodesOfAnAuthority(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "certs")
	require.NoError(t, CreateAuthority(dir, time.Hour))
	ca, err := os.ReadFile(filepath.Join(dir, AuthorityCertFile))
	require.NoError(t, err)
	pool := x509.NewCertPool()
	require.True(t, pool.AppendCertsFromPEM(ca))

	for range 2 { // a certificate can be replaced
		cert, key, err := IssueCertificate(dir, "n1", []string{"n1.example.org", "192.0.2.7"}, 24*time.Hour)
		require.NoError(t, err)
		info, err := os.Stat(key)
		require.NoError(t, err)
		require.Equal(t, os.FileMode(0o600), info.Mode())
		pair, err := tls.LoadX509KeyPair(cert, key)
		require.NoError(t, err)
		for _, host := range []string{"n1.example.org", "192.0.2.7"} {
			for _, usage := range []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth} {
				_, err = pair.Leaf.Verify(x509.VerifyOptions{Roots: pool, DNSName: host, KeyUsages: []x509.ExtKeyUsage{usage}})
				require.NoError(t, err)
			}
		}
		require.Error(t, pair.Leaf.VerifyHostname("n2.example.org"))
		require.WithinDuration(t, time.Now().Add(time.Hour), pair.Leaf.NotAfter, time.Minute, "not after the authority's end")
	}
}

func TestRefusals(t *testing.T) {
	dir := t.TempDir()
	_, _, err := IssueCertificate(dir, "n1", []string{"n1"}, time.Hour)
	require.ErrorContains(t, err, "dapple tls init")
	require.NoError(t, CreateAuthority(dir, time.Hour))
	before, err := os.ReadFile(filepath.Join(dir, AuthorityKeyFile))
	require.NoError(t, err)
	require.ErrorIs(t, CreateAuthority(dir, time.Hour), os.ErrExist, "it would lock out every node")
	after, err := os.ReadFile(filepath.Join(dir, AuthorityKeyFile))
	require.NoError(t, err)
	require.Equal(t, before, after)
	for _, name := range []string{"ca", "ca-key", "n1-key", "../n1", "", "."} {
		_, _, err = IssueCertificate(dir, name, []string{"n1"}, time.Hour)
		require.ErrorContains(t, err, "node", name)
	}
	after, err = os.ReadFile(filepath.Join(dir, AuthorityKeyFile))
	require.NoError(t, err)
	require.Equal(t, before, after, "a node's certificate must not take the place of the authority's key")
	for _, host := range []string{"n1.example.org:7080", "https://n1.example.org", "n1 n2", ""} {
		_, _, err = IssueCertificate(dir, "n1", []string{host}, time.Hour)
		require.ErrorContains(t, err, "without a port", "no node would ever match it")
	}
	_, _, err = IssueCertificate(dir, "n1", nil, time.Hour)
	require.ErrorContains(t, err, "at least one")
	_, _, err = IssueCertificate(dir, "n1", []string{"n1"}, 0)
	require.ErrorContains(t, err, "lifetime")
}

// A certificate that cannot be renewed stays as it was: the node still needs it.
func TestFailedRenewalKeepsTheCertificate(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, CreateAuthority(dir, time.Hour))
	cert, key, err := IssueCertificate(dir, "n1", []string{"n1"}, time.Hour)
	require.NoError(t, err)
	err = replaceKeyPair(cert, key, func(cert, _ string) error { return os.WriteFile(cert, nil, 0) })
	require.Error(t, err, "there is no key")
	_, err = tls.LoadX509KeyPair(cert, key)
	require.NoError(t, err)
	_, _, err = IssueCertificate(dir, "n1", []string{"n1"}, time.Hour)
	require.NoError(t, err, "leftovers of the failed attempt do no harm")
}

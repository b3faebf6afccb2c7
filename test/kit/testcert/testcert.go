// Package testcert makes certificates for tests.
package testcert

import (
	"cmp"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// Authority signs certificates.
type Authority struct {
	cert *x509.Certificate
	key  *ecdsa.PrivateKey
	// chain is the PEM text that follows each certificate that an intermediate authority issues.
	chain []byte
	// ServerOnly makes the authority issue certificates without the usage clientAuth.
	ServerOnly bool
	// Lifetime is that of the certificates that the authority issues; 0 is an hour.
	Lifetime time.Duration
}

// Intermediate returns an authority below a, whose own certificate expires at a time.
func (a *Authority) Intermediate(t testing.TB, until time.Time) *Authority {
	t.Helper()
	below := NewAuthority(t)
	template := *below.cert
	template.RawSubject, template.Subject, template.NotAfter = nil, pkix.Name{CommonName: "intermediate"}, until
	der, err := x509.CreateCertificate(rand.Reader, &template, a.cert, below.key.Public(), a.key)
	require.NoError(t, err)
	below.cert, err = x509.ParseCertificate(der)
	require.NoError(t, err)
	below.chain, below.Lifetime = pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), a.Lifetime
	return below
}

// NewAuthority returns an authority that no other one trusts.
func NewAuthority(t testing.TB) *Authority {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(t, err)
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "authority"},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().AddDate(1, 0, 0),
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	require.NoError(t, err)
	cert, err := x509.ParseCertificate(der)
	require.NoError(t, err)
	return &Authority{cert: cert, key: key}
}

// Files are PEM files: a certificate, its key, and the authority that its holder trusts.
type Files struct{ Cert, Key, CA string }

// Loopback returns a certificate for the loopback interface, signed by an authority of its own.
func Loopback(t testing.TB) Files {
	t.Helper()
	a := NewAuthority(t)
	return a.Issue(t, a, "localhost", "127.0.0.1")
}

// Issue writes a certificate for DNS names and IP addresses, whose holder trusts the given authority.
func (a *Authority) Issue(t testing.TB, trusted *Authority, names ...string) Files {
	t.Helper()
	dir := t.TempDir()
	f := Files{Cert: filepath.Join(dir, "cert.pem"), Key: filepath.Join(dir, "key.pem"), CA: filepath.Join(dir, "ca.pem")}
	writePEM(t, f.CA, "CERTIFICATE", trusted.cert.Raw)
	a.Reissue(t, f, names...)
	return f
}

// Pool returns a pool of the authority.
func (f Files) Pool(t testing.TB) *x509.CertPool {
	t.Helper()
	text, err := os.ReadFile(f.CA)
	require.NoError(t, err)
	pool := x509.NewCertPool()
	require.True(t, pool.AppendCertsFromPEM(text))
	return pool
}

// Reissue replaces the certificate and key in files that Issue returned.
func (a *Authority) Reissue(t testing.TB, f Files, names ...string) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(t, err)
	template := &x509.Certificate{
		SerialNumber: big.NewInt(2), NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(cmp.Or(a.Lifetime, time.Hour)),
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	if a.ServerOnly {
		template.ExtKeyUsage = template.ExtKeyUsage[:1]
	}
	for _, name := range names {
		if ip := net.ParseIP(name); ip != nil {
			template.IPAddresses = append(template.IPAddresses, ip)
			continue
		}
		template.DNSNames = append(template.DNSNames, name)
	}
	der, err := x509.CreateCertificate(rand.Reader, template, a.cert, key.Public(), a.key)
	require.NoError(t, err)
	private, err := x509.MarshalPKCS8PrivateKey(key)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(f.Cert, append(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), a.chain...), 0o600))
	writePEM(t, f.Key, "PRIVATE KEY", private)
}

func writePEM(t testing.TB, path, kind string, der []byte) {
	t.Helper()
	require.NoError(t, os.WriteFile(path, pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}), 0o600))
}

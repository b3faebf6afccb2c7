package main

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"net"
	"os"
	"path/filepath"
	"time"
)

// loopbackCertificate is a self-signed certificate for 127.0.0.1.
type loopbackCertificate struct {
	// file has both the certificate and its key.
	file string
	pool *x509.CertPool
}

func newLoopbackCertificate(dir string) (*loopbackCertificate, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	private, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return nil, err
	}
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: "loopback"}, NotAfter: time.Now().AddDate(1, 0, 0), IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
	}
	public, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return nil, err
	}

	text := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: public})
	c := &loopbackCertificate{file: filepath.Join(dir, "loopback.pem"), pool: x509.NewCertPool()}
	c.pool.AppendCertsFromPEM(text)
	text = append(text, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private})...)
	return c, os.WriteFile(c.file, text, 0o600)
}

// serveFlags returns the flags with which a node serves HTTPS.
func (c *loopbackCertificate) serveFlags() []string {
	return []string{"--http-tls-cert=" + c.file, "--http-tls-key=" + c.file}
}

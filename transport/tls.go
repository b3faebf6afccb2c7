package transport

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path"
	"slices"
	"strings"
	"sync"
)

// TLSFiles names the PEM files of mutual TLS: this node's certificate and key, and the authorities of its peers.
// They are read again for every connection, so that renewed ones need no restart. While the files are unusable,
// the last usable contents stay in effect.
type TLSFiles struct {
	Cert, Key, CA string
	// Names are patterns for the names in the nodes' certificates. They are needed if the certificates are not
	// issued for the hosts in the nodes' addresses. A star matches any text without a dot, and {node} matches
	// the node's name.
	Names []string

	log     *slog.Logger
	mu      sync.Mutex
	last    *credentials // the most recent credentials that loaded successfully
	problem string       // the last error from loading the TLS files that was logged
}

// credentials holds the certificate and the CA pool that were loaded from the TLS files.
type credentials struct {
	cert tls.Certificate
	pool *x509.CertPool
}

// loadCredentials returns the credentials in the files. If the files are unusable, it returns the last usable
// credentials.
func (f *TLSFiles) loadCredentials() (*credentials, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	c, err := f.readCredentials()
	switch {
	case err == nil:
		f.last, f.problem = c, ""
	case f.last == nil:
		return nil, err
	case f.problem != err.Error():
		f.problem = err.Error()
		f.log.Error("the changed certificate files between nodes cannot be used; the old ones stay", "error", err)
	}
	return f.last, nil
}

// Check returns an error if the node's TLS certificate, key or CA file cannot be loaded.
func (f *TLSFiles) Check() error {
	_, err := f.readCredentials()
	return err
}

func (f *TLSFiles) readCredentials() (*credentials, error) {
	var texts [3][]byte
	for i, name := range []string{f.Cert, f.Key, f.CA} {
		text, err := os.ReadFile(name)
		if err != nil {
			return nil, fmt.Errorf("certificates between nodes: %w", err)
		}
		if f.last != nil && isTruncatedPEM(text) {
			return nil, fmt.Errorf("%s is incomplete", name)
		}
		texts[i] = text
	}
	cert, err := tls.X509KeyPair(texts[0], texts[1])
	if err != nil {
		return nil, fmt.Errorf("certificate %s: %w", f.Cert, err)
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(texts[2]) {
		return nil, fmt.Errorf("authorities: no certificate in %s", f.CA)
	}
	return &credentials{cert, pool}, nil
}

// CheckNames returns an error if a pattern for the names in nodes' certificates (TLSFiles.Names) is empty or
// malformed.
func CheckNames(patterns []string) error {
	for _, pattern := range patterns {
		if _, err := matchName(pattern, "a", "a"); err != nil || pattern == "" {
			return fmt.Errorf("names of certificates: %q is not a pattern", pattern)
		}
	}
	return nil
}

// isTruncatedPEM reports whether the last block of a PEM file has no END line. Loading a CA file that is only half
// written would silently omit some certificate authorities.
func isTruncatedPEM(text []byte) bool {
	for block := (&pem.Block{}); block != nil; {
		block, text = pem.Decode(text)
	}
	return bytes.Contains(text, []byte("-----BEGIN"))
}

// secureServer runs the TLS handshake on an accepted connection. The peer needs a certificate from one of the
// authorities.
func (f *TLSFiles) secureServer(ctx context.Context, c net.Conn) (net.Conn, error) {
	own, err := f.loadCredentials()
	if err != nil {
		return nil, err
	}
	secure := tls.Server(c, &tls.Config{
		MinVersion:   tls.VersionTLS13,
		Certificates: []tls.Certificate{own.cert},
		ClientCAs:    own.pool,
		ClientAuth:   tls.RequireAndVerifyClientCert,
	})
	return secure, secure.HandshakeContext(ctx)
}

// secureClient runs the TLS handshake on a dialled connection. The peer's certificate must be for the host of
// address, or match a configured name pattern (f.Names) for the named node. If node is "", the name of any node is
// accepted.
func (f *TLSFiles) secureClient(ctx context.Context, c net.Conn, address, node string) (net.Conn, error) {
	own, err := f.loadCredentials()
	if err != nil {
		return nil, err
	}
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	config := &tls.Config{
		MinVersion:   tls.VersionTLS13,
		Certificates: []tls.Certificate{own.cert},
		RootCAs:      own.pool,
		ServerName:   host,
	}
	if len(f.Names) > 0 {
		config.InsecureSkipVerify = true //nolint:gosec // VerifyConnection does it, with other names
		config.VerifyConnection = func(state tls.ConnectionState) error {
			return f.verifyPeer(state.PeerCertificates, own.pool, address, node)
		}
	}
	secure := tls.Client(c, config)
	return secure, secure.HandshakeContext(ctx)
}

// verifyPeer checks the certificate chain that the node at address has presented.
func (f *TLSFiles) verifyPeer(shown []*x509.Certificate, pool *x509.CertPool, address, node string) error {
	if len(shown) == 0 {
		return errors.New("the peer has no certificate")
	}
	options := x509.VerifyOptions{Roots: pool, Intermediates: x509.NewCertPool()}
	for _, c := range shown[1:] {
		options.Intermediates.AddCert(c)
	}
	if _, err := shown[0].Verify(options); err != nil {
		return err
	}
	if !f.coversNode(shown[0], address, cmp.Or(node, "*")) {
		return fmt.Errorf("the certificate of %s at %s is for %s, not for that host or for %s", cmp.Or(node, "the node"),
			address, strings.Join(namesOf(shown[0]), ", "), strings.Join(f.Names, ", "))
	}
	return nil
}

// coversNode reports whether a certificate is for the host of an address, or matches a configured name pattern
// (f.Names) for the named node.
func (f *TLSFiles) coversNode(cert *x509.Certificate, address, node string) bool {
	if cert == nil {
		return false
	}
	if host, _, err := net.SplitHostPort(address); err == nil && cert.VerifyHostname(host) == nil {
		return true
	}
	return slices.ContainsFunc(namesOf(cert), func(name string) bool {
		return slices.ContainsFunc(f.Names, func(pattern string) bool {
			matches, err := matchName(pattern, node, name)
			return err == nil && matches
		})
	})
}

// CheckAddress returns an error if other nodes will refuse this node's certificate at the address that it advertises.
func (t *Transport) CheckAddress(address string) error {
	f := t.cfg.TLS
	if f == nil {
		return nil
	}
	f.mu.Lock()
	own := f.last
	f.mu.Unlock()
	if own == nil || own.cert.Leaf == nil || f.coversNode(own.cert.Leaf, address, t.cfg.Name) {
		return nil
	}
	return errors.New("this node's certificate is not valid for the host of --cluster-advertise, so other nodes refuse it: " +
		"issue a new certificate, or use --cluster-tls-names")
}

// matchName reports whether a name from a certificate matches a pattern, in which {node} stands for the given node
// name.
func matchName(pattern, node, name string) (bool, error) {
	// Replace the separators with slashes, because the star of path.Match stops only at a slash.
	parts := strings.NewReplacer(".", "/", ":", "/")
	pattern = strings.ToLower(strings.ReplaceAll(pattern, "{node}", node))
	return path.Match(parts.Replace(pattern), parts.Replace(strings.ToLower(name)))
}

// namesOf returns the DNS names and addresses that a certificate is for.
func namesOf(cert *x509.Certificate) []string {
	names := slices.Clone(cert.DNSNames)
	for _, ip := range cert.IPAddresses {
		names = append(names, ip.String())
	}
	return names
}

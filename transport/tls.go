package transport

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"path"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/internal/certfiles"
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
	// Loader is the loader of these files that a node shares between the transport and its metrics. If it is nil, the
	// transport opens its own.
	Loader *certfiles.Loader
}

// Check returns an error if the node's TLS certificate, key or CA file cannot be loaded.
func (f *TLSFiles) Check() error {
	_, err := f.open(nil)
	return err
}

func (f *TLSFiles) open(log *slog.Logger) (*certfiles.Loader, error) {
	if f.Loader != nil {
		return f.Loader, nil
	}

	loader, err := certfiles.Open(certfiles.Files{Cert: f.Cert, Key: f.Key, CA: f.CA}, log)
	if err != nil {
		return nil, fmt.Errorf("certificates between nodes: %w", err)
	}
	if f.CA == "" { // package tls would trust the system's authorities
		return nil, errors.New("certificates between nodes need a file of authorities")
	}
	return loader, nil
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

// secureServer runs the TLS handshake on an accepted connection. The peer needs a certificate from one of the
// authorities.
func (f *TLSFiles) secureServer(ctx context.Context, c net.Conn, own *certfiles.Credentials) (net.Conn, error) {
	secure := tls.Server(c, &tls.Config{
		MinVersion:   tls.VersionTLS13,
		Certificates: []tls.Certificate{own.Pair},
		ClientCAs:    own.Authorities,
		ClientAuth:   tls.RequireAndVerifyClientCert,
	})
	return secure, secure.HandshakeContext(ctx)
}

// secureClient runs the TLS handshake on a dialled connection. The peer's certificate must be for the host of
// address, or match a configured name pattern (f.Names) for the named node. If node is "", the name of any node is
// accepted.
func (f *TLSFiles) secureClient(ctx context.Context, c net.Conn, own *certfiles.Credentials, address, node string) (net.Conn, error) {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	config := &tls.Config{
		MinVersion:   tls.VersionTLS13,
		Certificates: []tls.Certificate{own.Pair},
		RootCAs:      own.Authorities,
		ServerName:   host,
	}
	if len(f.Names) > 0 {
		config.InsecureSkipVerify = true //nolint:gosec // VerifyConnection does it, with other names
		config.VerifyConnection = func(state tls.ConnectionState) error {
			return f.verifyPeer(state.PeerCertificates, own.Authorities, address, node)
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
	if leaf := t.certificates.InUse().Pair.Leaf; leaf == nil || f.coversNode(leaf, address, t.cfg.Name) {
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

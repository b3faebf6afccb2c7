package certfiles

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/internal/durable"
)

// The files of an authority. With AuthorityKeyFile, anyone can issue certificates that all nodes accept.
const (
	AuthorityCertFile = "ca.pem"
	AuthorityKeyFile  = "ca-key.pem"
)

// keySuffix follows a node's name in the name of its key file.
const keySuffix = "-key"

const (
	certificateBlock = "CERTIFICATE"
	keyBlock         = "PRIVATE KEY"
	// clockSkew is the maximum time that a node's clock may lag behind the clock of the host that issues its
	// certificate.
	clockSkew = 5 * time.Minute
)

// CreateAuthority makes a private certificate authority for a cluster's nodes, for operators who have none. It creates
// the folder if needed, and fails if the folder has an authority.
func CreateAuthority(dir string, lifetime time.Duration) error {
	// Look for both files first. An operator may keep the key elsewhere, and a new one would not match the certificate.
	for _, name := range [...]string{AuthorityCertFile, AuthorityKeyFile} {
		if _, err := os.Lstat(filepath.Join(dir, name)); err == nil {
			return fmt.Errorf("%s already has an authority (%s: %w), so nothing was changed: "+
				"make or renew a node's certificate with dapple tls node, or name another folder with --dir", dir, name, os.ErrExist)
		}
	}

	template, err := certificateTemplate("Dapple cluster authority", lifetime)
	if err != nil {
		return err
	}
	template.IsCA, template.BasicConstraintsValid, template.MaxPathLenZero = true, true, true
	template.KeyUsage = x509.KeyUsageCertSign | x509.KeyUsageCRLSign
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	if err := writeKeyPair(filepath.Join(dir, AuthorityCertFile), filepath.Join(dir, AuthorityKeyFile), template, template, key, key); err != nil {
		return err
	}
	return durable.SyncFolder(dir)
}

// IssueCertificate creates a certificate for a node that is reached by the given DNS names and IP addresses, as
// <name>.pem and <name>-key.pem in the authority's folder. It replaces the node's earlier certificate.
// The new certificate expires no later than the authority's.
func IssueCertificate(dir, name string, hosts []string, lifetime time.Duration) (cert, key string, err error) {
	// <name>.pem must not overwrite the authority's certificate or the key of another node.
	if name != filepath.Base(name) || name == "ca" || name == "." || strings.HasSuffix(name, keySuffix) {
		return "", "", fmt.Errorf("node %q: the name cannot be that of a file here", name)
	}
	if len(hosts) == 0 {
		return "", "", errors.New("a certificate needs at least one DNS name or IP address at which others reach the node")
	}
	pair, err := tls.LoadX509KeyPair(filepath.Join(dir, AuthorityCertFile), filepath.Join(dir, AuthorityKeyFile))
	if err != nil {
		return "", "", fmt.Errorf("no authority in %s (make one with dapple tls init): %w", dir, err)
	}
	template, err := certificateTemplate(name, lifetime)
	if err != nil {
		return "", "", err
	}
	if end := pair.Leaf.NotAfter; template.NotAfter.After(end) {
		template.NotAfter = end
	}
	template.KeyUsage = x509.KeyUsageDigitalSignature
	template.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}
	for _, host := range hosts {
		switch ip := net.ParseIP(host); {
		case ip != nil:
			template.IPAddresses = append(template.IPAddresses, ip)
		case host == "" || strings.ContainsAny(host, ":/ "):
			return "", "", fmt.Errorf("host %q: give a DNS name or an IP address, without a port", host)
		default:
			template.DNSNames = append(template.DNSNames, host)
		}
	}
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return "", "", err
	}
	cert, key = filepath.Join(dir, name+".pem"), filepath.Join(dir, name+keySuffix+".pem")
	return cert, key, replaceKeyPair(cert, key, func(cert, key string) error {
		return writeKeyPair(cert, key, template, pair.Leaf, private, pair.PrivateKey)
	})
}

// replaceKeyPair calls write with two temporary paths, and then renames the new files to cert and key.
func replaceKeyPair(cert, key string, write func(cert, key string) error) error {
	const unfinished = ".new"
	for _, left := range []string{cert + unfinished, key + unfinished} {
		if err := os.Remove(left); err != nil && !errors.Is(err, os.ErrNotExist) {
			return err
		}
	}
	if err := write(cert+unfinished, key+unfinished); err != nil {
		return err
	}
	if err := durable.Rename(key+unfinished, key); err != nil {
		return err
	}
	return durable.Rename(cert+unfinished, cert)
}

func certificateTemplate(name string, lifetime time.Duration) (*x509.Certificate, error) {
	if lifetime <= 0 {
		return nil, fmt.Errorf("lifetime %s: it must be above 0", lifetime)
	}
	serial, err := rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), 127))
	if err != nil {
		return nil, err
	}
	now := time.Now()
	return &x509.Certificate{
		SerialNumber: serial, Subject: pkix.Name{CommonName: name}, NotBefore: now.Add(-clockSkew), NotAfter: now.Add(lifetime),
	}, nil
}

// writeKeyPair signs a certificate and writes it and its key into new files.
func writeKeyPair(certFile, keyFile string, template, parent *x509.Certificate, key *ecdsa.PrivateKey, signer any) error {
	der, err := x509.CreateCertificate(rand.Reader, template, parent, key.Public(), signer)
	if err != nil {
		return err
	}
	private, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return err
	}
	if err := writePEM(keyFile, keyBlock, private, 0o600); err != nil {
		return err
	}
	return writePEM(certFile, certificateBlock, der, 0o644)
}

func writePEM(path, kind string, der []byte, mode os.FileMode) error {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return err
	}
	return errors.Join(pem.Encode(file, &pem.Block{Type: kind, Bytes: der}), durable.Close(file))
}

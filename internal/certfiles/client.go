package certfiles

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
	"path/filepath"

	"github.com/dapple-catalogue/dapple/internal/textfile"
)

// OpenClient returns the TLS configuration of a command. It trusts only the authorities in the file or folder ca,
// which it reads once. Each handshake presents the current certificate in cert, which may also contain the key.
//
// "" omits a file. The loader is nil without cert, and the configuration is nil without both ca and cert. Errors name
// the flag: --ca or --cert, with prefix before the name.
func OpenClient(prefix, ca, cert, key string) (*tls.Config, *Loader, error) {
	if ca == "" && cert == "" {
		return nil, nil, nil
	}

	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if ca != "" {
		authorities, err := readAuthorities(ca)
		if err != nil {
			return nil, nil, fmt.Errorf("--%sca: %w", prefix, err)
		}
		config.RootCAs = authorities
	}
	if cert == "" {
		return config, nil, nil
	}

	loader, err := Open(Files{Cert: cert, Key: cmp.Or(key, cert)}, nil)
	if err != nil {
		return nil, nil, fmt.Errorf("--%scert: %w", prefix, err)
	}
	config.GetClientCertificate = loader.clientCertificate
	return config, loader, nil
}

// clientCertificate returns an empty certificate if the server would not accept the current one, as package tls does
// with Config.Certificates. A server that only asks for a certificate may then accept a token.
func (l *Loader) clientCertificate(request *tls.CertificateRequestInfo) (*tls.Certificate, error) {
	pair := &l.Current().Pair
	if isAccepted := request.SupportsCertificate(pair) == nil; !isAccepted {
		return &tls.Certificate{}, nil
	}
	return pair, nil
}

// readAuthorities returns the certificates in a file, or in the files of a folder such as
// /etc/grid-security/certificates. Files without certificates, such as revocation lists, do no harm in a folder.
func readAuthorities(name string) (*x509.CertPool, error) {
	read := textfile.Read
	if info, err := os.Stat(name); err == nil && info.IsDir() {
		read = readFolder
	}

	text, err := read(name)
	if err != nil {
		return nil, err
	}
	return parseAuthorities(name, text)
}

// readFolder concatenates the regular files of a folder.
func readFolder(folder string) (all []byte, err error) {
	entries, err := os.ReadDir(folder)
	if err != nil {
		return nil, err
	}

	for _, entry := range entries {
		file := filepath.Join(folder, entry.Name())
		if checkRegular(file) != nil { // a subfolder, or a broken link
			continue
		}
		text, err := textfile.Read(file)
		if err != nil {
			return nil, err
		}
		all = append(append(all, text...), '\n')
	}
	return all, nil
}

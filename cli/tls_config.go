package cli

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"os"
	"path/filepath"

	"github.com/dapple-catalogue/dapple/internal/files/textfile"
)

// TLSConfig returns a client TLS configuration. It trusts only the authorities in the file or folder ca,
// and presents the certificate in cert, which may also contain the key. "" omits a file; if ca and cert
// are both "", the result is nil. Errors name the flag: --ca or --cert, with prefix before the name.
func TLSConfig(prefix, ca, cert, key string) (*tls.Config, error) {
	if ca == "" && cert == "" {
		return nil, nil
	}
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if ca != "" {
		pem, err := readAuthorities(ca)
		if err != nil {
			return nil, usageError("--%sca: %w", prefix, err)
		}
		config.RootCAs = x509.NewCertPool()
		if !config.RootCAs.AppendCertsFromPEM(pem) {
			return nil, usageError("--%sca: %s has no certificate in PEM", prefix, ca)
		}
	}
	if cert != "" {
		pair, err := readKeyPair(cert, cmp.Or(key, cert))
		if err != nil {
			return nil, usageError("--%scert: %w", prefix, err)
		}
		config.Certificates = []tls.Certificate{pair}
	}
	return config, nil
}

func readKeyPair(certFile, keyFile string) (tls.Certificate, error) {
	cert, certErr := textfile.Read(certFile)
	key, keyErr := textfile.Read(keyFile)
	if err := cmp.Or(certErr, keyErr); err != nil {
		return tls.Certificate{}, err
	}
	return tls.X509KeyPair(cert, key)
}

// readAuthorities returns the content of a CA file, or the concatenated files of a folder such as
// /etc/grid-security/certificates. Files without certificates, such as revocation lists, are included and do no
// harm.
func readAuthorities(name string) (pem []byte, err error) {
	if info, err := os.Stat(name); err != nil || !info.IsDir() {
		return textfile.Read(name)
	}
	entries, err := os.ReadDir(name)
	if err != nil {
		return nil, err
	}
	for _, entry := range entries {
		file := filepath.Join(name, entry.Name())
		if info, err := os.Stat(file); err != nil || !info.Mode().IsRegular() { // skip subfolders and broken symbolic links
			continue
		}
		text, err := textfile.Read(file)
		if err != nil {
			return nil, err
		}
		pem = append(append(pem, text...), '\n')
	}
	return pem, nil
}

// TrustCA returns a client TLS configuration that trusts only the authorities in file, and has no client
// certificate. It remains for programs written against Dapple 0.1.0.
func TrustCA(file string) (*tls.Config, error) { return TLSConfig("", file, "", "") }

package cli

import (
	"crypto/tls"

	"github.com/dapple-catalogue/dapple/internal/certfiles"
)

// TLSConfig returns a client TLS configuration. It trusts only the authorities in the file or folder ca,
// and presents the certificate in cert, which may also contain the key. "" omits a file; if ca and cert
// are both "", the result is nil. Errors name the flag: --ca or --cert, with prefix before the name.
//
// It reads the files once, so the configuration does not follow a renewal.
func TLSConfig(prefix, ca, cert, key string) (*tls.Config, error) {
	config, loader, err := certfiles.OpenClient(prefix, ca, cert, key)
	if err != nil {
		return nil, UsageError("%w", err)
	}

	if loader != nil {
		config.Certificates, config.GetClientCertificate = []tls.Certificate{loader.InUse().Pair}, nil
	}
	return config, nil
}

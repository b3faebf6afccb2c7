package server

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log/slog"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/internal/certfiles"
)

// openCertificates returns the loader of the files for HTTPS, or nil if the server serves plain HTTP.
func openCertificates(cfg edge.Config, log *slog.Logger) (*certfiles.Loader, error) {
	if cfg.Certificates != nil || cfg.TLS == nil {
		return cfg.Certificates, nil
	}

	loader, err := certfiles.Open(certfiles.Files{Cert: cfg.TLS.Cert, Key: cfg.TLS.Key, CA: cfg.TLS.ClientCA}, log)
	if err != nil {
		return nil, fmt.Errorf("certificates for HTTPS: %w", err)
	}
	return loader, nil
}

// tlsConfig returns a TLS configuration whose handshakes use the current files. They accept any client certificate:
// the certificate is verified at login, so that the response can say what is wrong with it.
func (s *Server) tlsConfig() *tls.Config {
	protocols := []string{"http/1.1"}
	if s.http.Protocols.HTTP2() {
		protocols = []string{"h2", "http/1.1"}
	}

	forClient := func(*tls.ClientHelloInfo) (*tls.Config, error) {
		own := s.certificates.Current()
		config := &tls.Config{MinVersion: tls.VersionTLS12, NextProtos: protocols, Certificates: []tls.Certificate{own.Pair}}
		if own.Authorities != nil {
			config.ClientAuth, config.ClientCAs = tls.RequestClientCert, own.Authorities
		}
		return config, nil
	}
	return &tls.Config{MinVersion: tls.VersionTLS12, NextProtos: protocols, GetConfigForClient: forClient}
}

// ClientAuthorities returns the authorities that may now sign client certificates, or nil if there are none.
func (s *Server) ClientAuthorities() *x509.CertPool {
	if s.certificates == nil {
		return nil
	}
	return s.certificates.Current().Authorities
}

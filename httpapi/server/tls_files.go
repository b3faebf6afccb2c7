package server

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log/slog"
	"os"
	"sync"
	"time"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

// tlsStore holds the last valid certificate, key and client CAs from edge.TLSFiles. It is safe for concurrent use.
type tlsStore struct {
	files edge.TLSFiles
	http2 bool
	log   *slog.Logger

	mu      sync.Mutex
	seen    string // sizes and times of the files when they were last read
	config  *tls.Config
	clients *x509.CertPool
}

// newTLSStore loads the files, and fails if they are invalid. If http2 is set, clients may negotiate HTTP/2.
func newTLSStore(files edge.TLSFiles, http2 bool, log *slog.Logger) (*tlsStore, error) {
	t := &tlsStore{files: files, http2: http2, log: log, seen: fileFingerprint(files)}
	err := t.loadFiles()
	return t, err
}

// fileFingerprint returns the sizes and modification times of the files, as a text that changes when they do.
func fileFingerprint(files edge.TLSFiles) (text string) {
	for _, name := range [...]string{files.Cert, files.Key, files.ClientCA} {
		if info, err := os.Stat(name); err == nil {
			text += fmt.Sprintf("%d %s;", info.Size(), info.ModTime().Format(time.RFC3339Nano))
		} else {
			text += ";"
		}
	}
	return text
}

// loadFiles reads the files. The handshake accepts any client certificate: the certificate is verified at
// login, so that the response can say what is wrong with it.
func (t *tlsStore) loadFiles() error {
	cert, err := tls.LoadX509KeyPair(t.files.Cert, t.files.Key)
	if err != nil {
		return fmt.Errorf("HTTPS certificate %s: %w", t.files.Cert, err)
	}
	config := &tls.Config{
		MinVersion: tls.VersionTLS12, Certificates: []tls.Certificate{cert}, NextProtos: []string{"http/1.1"},
	}
	if t.http2 {
		config.NextProtos = []string{"h2", "http/1.1"}
	}
	var clients *x509.CertPool
	if t.files.ClientCA != "" {
		pem, err := os.ReadFile(t.files.ClientCA)
		if err != nil {
			return fmt.Errorf("authorities of client certificates: %w", err)
		}
		clients = x509.NewCertPool()
		if !clients.AppendCertsFromPEM(pem) {
			return fmt.Errorf("authorities of client certificates: no certificate in %s", t.files.ClientCA)
		}
		config.ClientAuth, config.ClientCAs = tls.RequestClientCert, clients
	}
	t.config, t.clients = config, clients
	return nil
}

// currentConfig returns the TLS configuration and the client CAs. It first reloads the files if they have changed.
func (t *tlsStore) currentConfig() (*tls.Config, *x509.CertPool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if state := fileFingerprint(t.files); state != t.seen {
		t.seen = state
		if err := t.loadFiles(); err != nil {
			t.log.Error("the changed certificate files cannot be used; the old ones stay", "error", err)
		} else {
			t.log.Info("certificate files have been read again")
		}
	}
	return t.config, t.clients
}

// serverConfig returns the TLS configuration of the HTTP server.
func (t *tlsStore) serverConfig() *tls.Config {
	base, _ := t.currentConfig()
	config := base.Clone()
	config.GetConfigForClient = func(*tls.ClientHelloInfo) (*tls.Config, error) {
		current, _ := t.currentConfig()
		return current, nil
	}
	return config
}

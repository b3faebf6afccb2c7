package transport

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"math/big"
	"net"
	"os"
)

// keyTLSConfigs holds the TLS settings for both ends of a connection that a cluster key protects. TLS provides only
// encryption here. The peers authenticate each other afterwards, by proving that they have the shared key.
type keyTLSConfigs struct{ server, client *tls.Config }

func newKeyTLSConfigs() (*keyTLSConfigs, error) {
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	template := &x509.Certificate{SerialNumber: big.NewInt(1)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, private.Public(), private)
	if err != nil {
		return nil, err
	}
	return &keyTLSConfigs{
		server: &tls.Config{
			MinVersion: tls.VersionTLS13, SessionTicketsDisabled: true,
			Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: private}},
		},
		client: &tls.Config{
			MinVersion:         tls.VersionTLS13,
			InsecureSkipVerify: true, //nolint:gosec // the proof of the key takes the place of the certificate
		},
	}, nil
}

// secureServer sets up TLS on an accepted connection, and verifies the peer's proof that it has one of the shared
// cluster keys. It then proves to the peer that this node has the same key.
func (k *KeyFile) secureServer(ctx context.Context, c *trackedConn) (net.Conn, error) {
	secure := tls.Server(c, k.configs.server)
	exporter, err := handshakeAndBind(ctx, secure)
	if err != nil {
		return nil, err
	}
	got := make([]byte, sha256.Size)
	if _, err := io.ReadFull(secure, got); err != nil {
		return nil, fmt.Errorf("proof of the cluster key: %w", err)
	}
	for _, key := range k.currentKeys() {
		if hmac.Equal(got, computeProof(key.secret, proofOfClient, exporter)) {
			c.setKey(key)
			_, err := secure.Write(computeProof(key.secret, proofOfServer, exporter))
			return secure, err
		}
	}
	return nil, errNoKey
}

// secureClient proves to a dialled peer that this node has the first cluster key in the key file, and verifies the
// peer's proof of the same key.
func (k *KeyFile) secureClient(ctx context.Context, c *trackedConn) (net.Conn, error) {
	secure := tls.Client(c, k.configs.client)
	exporter, err := handshakeAndBind(ctx, secure)
	if err != nil {
		return nil, err
	}
	key := k.currentKeys()[0]
	if _, err := secure.Write(computeProof(key.secret, proofOfClient, exporter)); err != nil {
		return nil, err
	}
	got := make([]byte, sha256.Size)
	if _, err := io.ReadFull(secure, got); errors.Is(err, os.ErrDeadlineExceeded) {
		return nil, err // a peer that refuses the key closes the connection
	} else if err != nil {
		return nil, fmt.Errorf("%w (%w)", errKeyProof, err)
	}
	if !hmac.Equal(got, computeProof(key.secret, proofOfServer, exporter)) {
		return nil, errNoKey
	}
	c.setKey(key)
	return secure, nil
}

// handshakeAndBind runs the TLS handshake, and returns the connection's channel binding value (RFC 9266). A peer's
// proof that it has the cluster key covers this value, so the proof cannot be replayed on another connection.
func handshakeAndBind(ctx context.Context, c *tls.Conn) ([]byte, error) {
	if err := c.HandshakeContext(ctx); err != nil {
		return nil, fmt.Errorf("cluster key: %w", err)
	}
	state := c.ConnectionState()
	return state.ExportKeyingMaterial("EXPORTER-Channel-Binding", nil, 32)
}

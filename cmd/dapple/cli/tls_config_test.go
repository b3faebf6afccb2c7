package cli

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testcert"
)

// A Go program may replace Certificates, which package tls ignores if GetClientCertificate is set.
func TestTLSConfigPresentsItsCertificates(t *testing.T) {
	files := testcert.Loopback(t)

	config, err := TLSConfig("", files.CA, files.Cert, files.Key)

	require.NoError(t, err)
	require.Len(t, config.Certificates, 1)
	require.Nil(t, config.GetClientCertificate)
}

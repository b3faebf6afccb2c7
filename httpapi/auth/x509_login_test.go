package auth

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/pem"
	"math/big"
	"net"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// signed is a certificate with its key.
type signed struct {
	cert *x509.Certificate
	key  *ecdsa.PrivateKey
}

// sign makes a certificate; without a signer it signs itself.
func sign(t *testing.T, by *signed, subject pkix.Name, change func(*x509.Certificate)) *signed {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(t, err)
	template := &x509.Certificate{
		SerialNumber: big.NewInt(time.Now().UnixNano()), Subject: subject,
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour),
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth, x509.ExtKeyUsageServerAuth},
		DNSNames: []string{"localhost"}, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
	}
	if change != nil {
		change(template)
	}
	parent, signer := template, key
	if by != nil {
		parent, signer = by.cert, by.key
	}
	der, err := x509.CreateCertificate(rand.Reader, template, parent, &key.PublicKey, signer)
	require.NoError(t, err)
	cert, err := x509.ParseCertificate(der)
	require.NoError(t, err)
	return &signed{cert, key}
}

func authority(c *x509.Certificate) {
	c.IsCA, c.BasicConstraintsValid, c.KeyUsage, c.ExtKeyUsage = true, true, x509.KeyUsageCertSign, nil
}

func proxy(c *x509.Certificate) {
	c.ExtraExtensions = []pkix.Extension{{Id: proxyInfo, Critical: true, Value: []byte{0x30, 0x0c, 0x30, 0x0a, 0x06, 0x08, 0x2b, 6, 1, 5, 5, 7, 21, 1}}}
}

// name makes a subject of DC and CN parts in that order.
func name(cns ...string) (n pkix.Name) {
	n.ExtraNames = append(n.ExtraNames, pkix.AttributeTypeAndValue{Type: asn1.ObjectIdentifier{0, 9, 2342, 19200300, 100, 1, 25}, Value: "ch"})
	for _, cn := range cns {
		n.ExtraNames = append(n.ExtraNames, pkix.AttributeTypeAndValue{Type: asn1.ObjectIdentifier{2, 5, 4, 3}, Value: cn})
	}
	return n
}

func writePEM(t *testing.T, file, kind string, der []byte) {
	t.Helper()
	require.NoError(t, os.WriteFile(file, pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}), 0o600))
}

func (s *signed) write(t *testing.T, cert, key string) {
	t.Helper()
	writePEM(t, cert, "CERTIFICATE", s.cert.Raw)
	der, err := x509.MarshalECPrivateKey(s.key)
	require.NoError(t, err)
	writePEM(t, key, "EC PRIVATE KEY", der)
}

// tlsServer is a server behind HTTPS with an authority of its own.
type tlsServer struct {
	*loginServer
	authority *signed
	files     edge.TLSFiles
	url       string
}

func newTLSServer(t *testing.T) *tlsServer {
	t.Helper()
	dir := t.TempDir()
	s := &tlsServer{
		authority: sign(t, nil, name("CA"), authority),
		files:     edge.TLSFiles{Cert: filepath.Join(dir, "cert"), Key: filepath.Join(dir, "key"), ClientCA: filepath.Join(dir, "ca")},
	}
	sign(t, s.authority, name("server"), nil).write(t, s.files.Cert, s.files.Key)
	writePEM(t, s.files.ClientCA, "CERTIFICATE", s.authority.cert.Raw)
	s.loginServer = newLoginServer(t, func(c *loginConfig) { c.TLS = &s.files })
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	served := make(chan error, 1)
	go func() { served <- s.Serve(listener) }()
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
		defer cancel()
		require.NoError(t, s.Shutdown(ctx))
		require.NoError(t, <-served)
	})
	s.url = "https://" + listener.Addr().String()
	return s
}

// get asks with a certificate chain, none for nil.
func (s *tlsServer) get(t *testing.T, path string, headers map[string]string, chain ...*signed) *http.Response {
	t.Helper()
	roots := x509.NewCertPool()
	roots.AddCert(s.authority.cert)
	config := &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12}
	if len(chain) > 0 {
		cert := tls.Certificate{PrivateKey: chain[0].key}
		for _, c := range chain {
			cert.Certificate = append(cert.Certificate, c.cert.Raw)
		}
		// Sends the certificate even if the server does not accept its authority, as some clients do.
		config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &cert, nil }
	}
	transport := &http.Transport{TLSClientConfig: config, DisableKeepAlives: true}
	defer transport.CloseIdleConnections()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, s.url+path, nil)
	require.NoError(t, err)
	for key, value := range headers {
		request.Header.Set(key, value)
	}
	response, err := transport.RoundTrip(request)
	require.NoError(t, err)
	require.NoError(t, response.Body.Close())
	return response
}

func TestX509Login(t *testing.T) {
	s := newTLSServer(t)
	s.Command(command.TypeAddIdentity, &command.AddIdentity{Account: "joe", Type: "X509", Identity: "/DC=ch/CN=users/CN=joe"})
	s.Command(command.TypeAddIdentity, &command.AddIdentity{Account: "joe", Type: "X509", Identity: "CN=ann,DC=ch"})
	joe := sign(t, s.authority, name("users", "joe"), nil)
	ann := sign(t, s.authority, name("ann"), nil)
	delegated := sign(t, joe, name("users", "joe", "1234"), proxy)
	twice := sign(t, delegated, name("users", "joe", "1234", "5678"), proxy)
	for what, chain := range map[string][]*signed{"own": {joe}, "other form": {ann}, "proxy": {delegated, joe}, "proxy of a proxy": {twice, delegated, joe}} {
		t.Run(what, func(t *testing.T) {
			got := s.get(t, "/auth/x509", nil, chain...)
			require.Equal(t, 200, got.StatusCode, got.Header)
			require.Equal(t, "joe", got.Header.Get(rucio.HeaderAccount))
			valid := s.get(t, "/auth/validate", map[string]string{rucio.HeaderToken: got.Header.Get(rucio.HeaderToken)})
			require.Equal(t, 200, valid.StatusCode)
		})
	}
	stranger := sign(t, nil, name("users", "CA"), authority)
	imposter := sign(t, stranger, name("users", "joe"), nil)
	late := func(c *x509.Certificate) { c.NotAfter = time.Now().Add(-time.Minute) }
	lateProxy := func(c *x509.Certificate) { proxy(c); late(c) }
	for what, c := range map[string]struct {
		chain  []*signed
		reason string
	}{
		"none":              {nil, "no client certificate"},
		"another authority": {[]*signed{sign(t, stranger, name("users", "joe"), nil)}, "unknown authority"},
		"expired":           {[]*signed{sign(t, s.authority, name("users", "joe"), late)}, "expired"},
		"unknown":           {[]*signed{sign(t, s.authority, name("unknown"), nil)}, "no account has the identity"},
		"expired proxy":     {[]*signed{sign(t, joe, name("users", "joe", "1"), lateProxy), joe}, "not valid now"},
		"alone":             {[]*signed{delegated}, "is missing"},
		"proxy of another":  {[]*signed{sign(t, ann, name("users", "joe", "1"), proxy), joe}, "does not belong"},
		"forged proxy":      {[]*signed{sign(t, imposter, name("users", "joe", "1"), proxy), joe}, "signature"},
		"two names in one":  {[]*signed{sign(t, s.authority, name("users/CN=joe"), nil)}, "two ways"},
		"no proxy at all":   {[]*signed{sign(t, joe, name("users", "joe", "1"), nil), joe}, ""},
	} {
		t.Run(what, func(t *testing.T) {
			got := s.get(t, "/auth/x509", nil, c.chain...)
			require.Equal(t, 401, got.StatusCode)
			require.Equal(t, "CannotAuthenticate", got.Header.Get("ExceptionClass"))
			require.Contains(t, got.Header.Get("ExceptionMessage"), c.reason)
			require.Empty(t, got.Header.Get(rucio.HeaderToken))
		})
	}
	require.Equal(t, 401, s.get(t, "/auth/x509", map[string]string{"X-Rucio-Account": "root"}, joe).StatusCode, "joe is not root")
	forged := map[string]string{"X-Ssl-Client-S-Dn": "/DC=ch/CN=users/CN=joe", "X-Ssl-Client-Verify": "SUCCESS"}
	require.Equal(t, 401, s.get(t, "/auth/x509", forged).StatusCode, "no client's header is trusted")
}

func TestCertificatesAreReadAgain(t *testing.T) {
	s := newTLSServer(t)
	serial := func() *big.Int {
		return s.get(t, "/ping", nil).TLS.PeerCertificates[0].SerialNumber
	}
	require.Equal(t, "max-age=31536000", s.get(t, "/ping", nil).Header.Get("Strict-Transport-Security"))
	first := serial()
	renewed := sign(t, s.authority, name("server"), nil)
	renewed.write(t, s.files.Cert, s.files.Key)
	require.Equal(t, renewed.cert.SerialNumber, serial())
	require.NotEqual(t, first, renewed.cert.SerialNumber)
	require.NoError(t, os.WriteFile(s.files.Cert, []byte("half a file"), 0o600))
	require.Equal(t, renewed.cert.SerialNumber, serial(), "what cannot be used leaves the old one")
	require.Contains(t, s.Logs.String(), "cannot be used")

	other := sign(t, nil, name("other"), authority)
	s.Command(command.TypeAddIdentity, &command.AddIdentity{Account: "joe", Type: "X509", Identity: "/DC=ch/CN=joe"})
	joe := sign(t, other, name("joe"), nil)
	require.Equal(t, 401, s.get(t, "/auth/x509", nil, joe).StatusCode)
	renewed.write(t, s.files.Cert, s.files.Key)
	writePEM(t, s.files.ClientCA, "CERTIFICATE", other.cert.Raw)
	require.Equal(t, 200, s.get(t, "/auth/x509", nil, joe).StatusCode, "a new authority counts at once")
}

func TestCertificateProxy(t *testing.T) {
	ts := newLoginServer(t, func(c *loginConfig) { c.CertificateProxies = []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8")} })
	ts.Command(command.TypeAddIdentity, &command.AddIdentity{Account: "joe", Type: "X509", Identity: "/DC=ch/CN=joe"})
	from := func(address string) apitest.Option { return func(r *http.Request) { r.RemoteAddr = address } }
	for what, c := range map[string]struct {
		address, subject, verdict string
		status                    int
	}{
		"grid form":     {"10.1.2.3:4", "/DC=ch/CN=joe", "SUCCESS", 200},
		"RFC 4514":      {"10.1.2.3:4", "CN=joe,DC=ch", "SUCCESS", 200},
		"no verdict":    {"10.1.2.3:4", "/DC=ch/CN=joe", "", 401},
		"lower case":    {"10.1.2.3:4", "/DC=ch/CN=joe", "success", 401},
		"not verified":  {"10.1.2.3:4", "/DC=ch/CN=joe", "FAILED:expired", 401},
		"nothing":       {"10.1.2.3:4", "(null)", "NONE", 401},
		"two in one":    {"10.1.2.3:4", "CN=x/CN=joe,DC=ch", "SUCCESS", 401},
		"another":       {"10.1.2.3:4", "/DC=ch/CN=ann", "SUCCESS", 401},
		"no such proxy": {"11.1.2.3:4", "/DC=ch/CN=joe", "SUCCESS", 401},
	} {
		t.Run(what, func(t *testing.T) {
			got := ts.Do("GET", "/auth/x509", "", from(c.address), apitest.Header("X-Ssl-Client-S-Dn", c.subject), apitest.Header("X-Ssl-Client-Verify", c.verdict))
			require.Equal(t, c.status, got.Code, got.Body)
		})
	}
}

// A proxy that is trusted only with addresses passes on its clients' certificate headers unchecked,
// so these headers identify no user.
func TestAddressProxyNamesNoCertificate(t *testing.T) {
	proxies := []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8")}
	ts := newLoginServer(t, func(c *loginConfig) { c.TrustedProxies = proxies })
	ts.Command(command.TypeAddIdentity, &command.AddIdentity{Account: "joe", Type: "X509", Identity: "/DC=ch/CN=joe"})
	for range 2 {
		for _, path := range []string{"/auth/x509", "/auth/x509_proxy", "/auth/x509/webui"} {
			got := ts.Do("GET", path, "", func(r *http.Request) { r.RemoteAddr = "10.1.2.3:4" },
				apitest.Header("X-Ssl-Client-S-Dn", "/DC=ch/CN=joe"), apitest.Header("X-Ssl-Client-Verify", "SUCCESS"))
			require.Equal(t, 401, got.Code, got.Body)
			require.Empty(t, got.Header().Get(rucio.HeaderToken))
		}
	}
	require.Equal(t, 1, strings.Count(ts.Logs.String(), "--certificate-proxy"), "one warning names the setting")
}

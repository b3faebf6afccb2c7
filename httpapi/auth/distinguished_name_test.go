package auth

import (
	"crypto/x509/pkix"
	"encoding/asn1"
	"net/http"
	"net/netip"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// The output of "openssl x509 -subject" for one certificate with -nameopt compat and -nameopt rfc2253.
// Proxies send one of them, so Rucio has one of them.
const (
	compatName  = `/C=ES/O=Firm, Inc/SN=Ruiz/GN=Jos\xC3\xA9/serialNumber=12-3/title=Dr/street=Main 1/postalCode=0123/CN=Jos\xC3\xA9 "JR" Ruiz`
	rfc2253Name = `CN=Jos\C3\A9 \"JR\" Ruiz,postalCode=0123,street=Main 1,title=Dr,serialNumber=12-3,GN=Jos\C3\A9,SN=Ruiz,O=Firm\, Inc,C=ES`
	plainName   = `/C=ES/O=Firm, Inc/SN=Ruiz/GN=José/serialNumber=12-3/title=Dr/street=Main 1/postalCode=0123/CN=José "JR" Ruiz`
)

// opensslSubject is the subject of that certificate.

func opensslSubject() (subject pkix.RDNSequence) {
	for _, p := range []struct {
		id    asn1.ObjectIdentifier
		value string
	}{
		{asn1.ObjectIdentifier{2, 5, 4, 6}, "ES"},
		{asn1.ObjectIdentifier{2, 5, 4, 10}, "Firm, Inc"},
		{asn1.ObjectIdentifier{2, 5, 4, 4}, "Ruiz"},
		{asn1.ObjectIdentifier{2, 5, 4, 42}, "José"},
		{asn1.ObjectIdentifier{2, 5, 4, 5}, "12-3"},
		{asn1.ObjectIdentifier{2, 5, 4, 12}, "Dr"},
		{asn1.ObjectIdentifier{2, 5, 4, 9}, "Main 1"},
		{asn1.ObjectIdentifier{2, 5, 4, 17}, "0123"},
		{asn1.ObjectIdentifier{2, 5, 4, 3}, `José "JR" Ruiz`},
	} {
		subject = append(subject, pkix.RelativeDistinguishedNameSET{{Type: p.id, Value: p.value}})
	}
	return subject
}

func TestNamesAsOpenSSLWritesThem(t *testing.T) {
	for source, names := range map[string][]string{
		"certificate": subjectNames(opensslSubject()), "compat": distinguishedNames(compatName), "rfc2253": distinguishedNames(rfc2253Name),
		"plain": distinguishedNames(plainName),
	} {
		require.Equal(t, plainName, names[0], source)
		require.Contains(t, names, compatName, source)
		require.Contains(t, names, rfc2253Name, source)
	}
	require.Contains(t, subjectNames(pkix.RDNSequence{{{Type: asn1.ObjectIdentifier{2, 5, 4, 42}, Value: "José"}}}), "/2.5.4.42=José", "as 0.1.0 wrote it")
}

func TestAmbiguousDistinguishedNames(t *testing.T) {
	for _, value := range []string{`x/CN=joe`, `x, CN=joe`, `Jos\C3\A9`, `Jos\xC3\xA9`, `Firm\, Inc`} {
		require.Empty(t, subjectNames(pkix.RDNSequence{{{Type: asn1.ObjectIdentifier{2, 5, 4, 3}, Value: value}}}), value)
	}
	require.Contains(t, subjectNames(pkix.RDNSequence{{{Type: asn1.ObjectIdentifier{2, 5, 4, 3}, Value: `CERN\adam`}}}), `/CN=CERN\adam`)
}

// Rucio cuts off what grid proxies add to the name of their owner.
func TestGridProxiesBehindAProxy(t *testing.T) {
	ts := newLoginServer(t, func(c *loginConfig) { c.CertificateProxies = []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8")} })
	ts.Command(command.TypeAddIdentity, &command.AddIdentity{Account: "joe", Type: "X509", Identity: "/DC=ch/CN=joe"})
	ts.Command(command.TypeAddIdentity, &command.AddIdentity{Account: "joe", Type: "X509", Identity: rfc2253Name})
	for name, status := range map[string]int{
		"/DC=ch/CN=joe/CN=12345":                   200,
		"/DC=ch/CN=joe/CN=proxy":                   200,
		"/DC=ch/CN=joe/CN=limited proxy":           200,
		"/DC=ch/CN=joe/CN=1/CN=limited proxy/CN=2": 200,
		"CN=12345,CN=joe,DC=ch":                    200,
		"CN=2,CN=proxy,CN=joe,DC=ch":               200,
		compatName + "/CN=77":                      200,
		"CN=77," + rfc2253Name:                     200,
		"/DC=ch/CN=joe/CN=ann":                     401,
		"/DC=ch/CN=joe/CN=12345/CN=ann":            401,
		"/DC=ch/CN=joe/CN=proxy2":                  401,
		"/DC=ch/CN=joe/OU=12345":                   401,
		"/CN=12345":                                401,
		"CN=12345":                                 401,
	} {
		for _, path := range []string{"/auth/x509", "/auth/x509_proxy"} {
			got := ts.Do("GET", path, "", func(r *http.Request) { r.RemoteAddr = "10.1.2.3:4" },
				apitest.Header("X-Ssl-Client-Verify", "SUCCESS"), apitest.Header("X-Ssl-Client-S-Dn", name))
			require.Equal(t, status, got.Code, "%s %s: %s", path, name, got.Body)
		}
	}
}

package auth

import (
	"bytes"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"fmt"
	"slices"
	"time"
)

// proxyInfo is the OID of the extension that marks an RFC 3820 proxy certificate, which users sign for
// jobs that act on their behalf.
var proxyInfo = asn1.ObjectIdentifier{1, 3, 6, 1, 5, 5, 7, 1, 14}

func isProxy(cert *x509.Certificate) bool {
	return slices.ContainsFunc(cert.Extensions, func(e pkix.Extension) bool { return e.Id.Equal(proxyInfo) })
}

// checkProxy validates the proxy certificate chain[0] against its signer chain[1], as in RFC 3820, sections 3.4 and 4.1.
func checkProxy(chain []*x509.Certificate, now time.Time) error {
	proxy := chain[0]
	if len(chain) < 2 {
		return fmt.Errorf("the certificate that signed the proxy %s is missing", proxy.Subject)
	}
	signer := chain[1]
	switch {
	case now.Before(proxy.NotBefore) || now.After(proxy.NotAfter):
		return fmt.Errorf("the proxy certificate is not valid now: it is from %s to %s", proxy.NotBefore, proxy.NotAfter)
	case signer.IsCA || !bytes.Equal(proxy.RawIssuer, signer.RawSubject) || !extendsName(proxy, signer):
		return fmt.Errorf("the proxy certificate %s does not belong to %s", proxy.Subject, signer.Subject)
	}
	if err := signer.CheckSignature(proxy.SignatureAlgorithm, proxy.RawTBSCertificate, proxy.Signature); err != nil {
		return fmt.Errorf("the signature of the proxy certificate is wrong: %w", err)
	}
	return nil
}

// extendsName reports whether the subject of an X.509 proxy certificate is its signer's subject followed by exactly
// one more name component.
func extendsName(proxy, signer *x509.Certificate) bool {
	var long, short pkix.RDNSequence
	if _, err := asn1.Unmarshal(proxy.RawSubject, &long); err != nil {
		return false
	}
	if _, err := asn1.Unmarshal(signer.RawSubject, &short); err != nil {
		return false
	}
	return len(long) == len(short)+1 && slices.Equal(nameParts(long[:len(short)], 0), nameParts(short, 0))
}

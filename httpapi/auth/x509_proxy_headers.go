package auth

import (
	"net/http"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

// The headers in which a trusted reverse proxy reports a client certificate: the result of verifying it, and its
// subject. All other headers are ignored.
const (
	headerProxyVerdict = "X-Ssl-Client-Verify"
	headerProxySubject = "X-Ssl-Client-S-Dn"
	// proxyVerified is the verification result that nginx and Apache send for a valid certificate. No other value is accepted.
	proxyVerified = "SUCCESS"
)

// trustsCertificateHeaders reports whether the reverse proxy in front of this node is trusted to name a
// client's certificate. Most proxies pass such headers on as any client sends them, so it is not enough
// that a proxy is trusted with client addresses. The first ignored header is logged.
func (s *Service) trustsCertificateHeaders(req *edge.Request) bool {
	if req.FromCertificateProxy() {
		return true
	}
	if req.FromTrustedProxy() && req.GetHeader(headerProxyVerdict) != "" {
		s.ignoredCertificate.Do(func() {
			s.shared.Logger().Warn("a proxy sent the header "+headerProxyVerdict+", and this node ignores it: if the proxy checks client certificates "+
				"and sets this header itself on every request, name it in --certificate-proxy", "proxy", req.Request.RemoteAddr)
		})
	}
	return false
}

// proxiedName returns the subject of the client certificate that a trusted reverse proxy has verified. The proxy
// sends two headers, the verification result and the subject. given is false if both are absent. If only one is
// absent or one is repeated, it returns an error, because the client may have forged a header.
func proxiedName(header http.Header) (name string, given bool, err error) {
	verdicts, subjects := header.Values(headerProxyVerdict), header.Values(headerProxySubject)
	if len(verdicts) == 0 && len(subjects) == 0 {
		return "", false, nil
	}
	switch {
	case len(verdicts) != 1 || len(subjects) > 1:
		return "", true, command.Errorf(command.CodeCannotAuthenticate,
			"Cannot get DN: the proxy must send %s and %s exactly once", headerProxyVerdict, headerProxySubject)
	case verdicts[0] != proxyVerified:
		return "", true, command.Errorf(command.CodeCannotAuthenticate,
			"Cannot get DN: the proxy found no valid client certificate (%s: %.100s)", headerProxyVerdict, verdicts[0])
	case len(subjects) == 0 || subjects[0] == "" || subjects[0] == "(null)":
		return "", true, command.Errorf(command.CodeCannotAuthenticate,
			"Cannot get DN: the proxy sent no subject in %s", headerProxySubject)
	}
	return subjects[0], true, nil
}

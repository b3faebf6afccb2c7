package auth

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"fmt"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

// loginX509 issues a token for a client certificate that this node or a certificate proxy has verified.
func (s *Service) loginX509(req *edge.Request) {
	s.respondToLogin(req, methodX509, func() (*issuedToken, error) {
		names, err := s.certificateNames(req)
		if err != nil {
			return nil, err
		}
		if err := s.shared.RequireCluster(); err != nil {
			return nil, err
		}
		v, err := s.shared.Reader().View()
		if err != nil {
			return nil, err
		}
		defer v.Close()
		for _, name := range names {
			identity, err := account.GetIdentity(v, account.IdentityX509, name)
			if edge.CodeOf(err) == command.CodeIdentityNotFound {
				continue
			}
			if err != nil {
				return nil, err
			}
			return s.grantToken(req, v, identity, req.GetHeader("X-Rucio-Account"))
		}
		return nil, command.Errorf(command.CodeCannotAuthenticate,
			"Cannot authenticate: no account has the identity %.512s", names[0])
	})
}

// CertificateName returns the subject of the client's certificate as the name of an X509 identity. It returns
// CodeInvalidValue if the request has no valid certificate.
func (s *Service) CertificateName(req *edge.Request) (string, error) {
	names, err := s.certificateNames(req)
	if err != nil {
		return "", command.Errorf(command.CodeInvalidValue, "the request needs a valid client certificate: %v", err)
	}
	return names[0], nil
}

// certificateNames returns the spellings of the client certificate's subject under which the catalogue may
// store the identity.
func (s *Service) certificateNames(req *edge.Request) ([]string, error) {
	if s.trustsCertificateHeaders(req) {
		name, given, err := proxiedName(req.Request.Header)
		if err != nil {
			return nil, err
		}
		if given {
			return distinguishedNames(name), nil
		}
	}
	state := req.Request.TLS
	if state == nil || len(state.PeerCertificates) == 0 {
		return nil, command.Errorf(command.CodeCannotAuthenticate, "Cannot get DN: the request came with no client certificate")
	}
	holder, err := s.verifyCertificate(state.PeerCertificates, s.tokens.now())
	if err != nil {
		return nil, command.Errorf(command.CodeCannotAuthenticate, "Cannot authenticate: %.512s", err.Error())
	}
	var subject pkix.RDNSequence
	if _, err := asn1.Unmarshal(holder.RawSubject, &subject); err != nil {
		return nil, command.Errorf(command.CodeCannotAuthenticate,
			"Cannot authenticate: the subject of the certificate cannot be read")
	}
	names := subjectNames(subject)
	if len(names) == 0 {
		return nil, errCannotAuthenticate("the subject of the certificate can be read in two ways")
	}
	return names, nil
}

// verifyCertificate verifies a client's certificate chain, and returns the holder's certificate: the first
// one that is not a grid proxy.
func (s *Service) verifyCertificate(chain []*x509.Certificate, now time.Time) (*x509.Certificate, error) {
	authorities := s.clientAuthorities()
	if authorities == nil {
		return nil, fmt.Errorf("this node trusts no authority of client certificates")
	}
	for isProxy(chain[0]) {
		if err := checkProxy(chain, now); err != nil {
			return nil, err
		}
		chain = chain[1:]
	}
	intermediates := x509.NewCertPool()
	for _, cert := range chain[1:] {
		intermediates.AddCert(cert)
	}
	_, err := chain[0].Verify(x509.VerifyOptions{
		Roots: authorities, Intermediates: intermediates, CurrentTime: now, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	})
	return chain[0], err
}

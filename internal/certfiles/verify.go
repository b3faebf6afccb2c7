package certfiles

import (
	"crypto/x509"
	"fmt"
	"slices"
	"time"
)

// Verifier says how peers verify a certificate.
type Verifier int

const (
	// Clients verify it as a server's certificate, against authorities that its holder does not know.
	Clients Verifier = iota
	// Nodes verify it for both ends of a connection, against the authorities in Files.CA.
	Nodes
)

// UsableUntil reads the files, and returns the time at which the certificate in use or an authority in its chain
// expires. It returns an error if the files are unusable, or if peers refuse the certificate now. The time is then
// zero, unless the certificate itself has expired.
func (l *Loader) UsableUntil(by Verifier) (time.Time, error) {
	if err := l.Reload(); err != nil {
		return time.Time{}, err
	}
	return l.Verify(l.InUse(), by)
}

// Verify is like UsableUntil for credentials that the loader has returned. It reads no file.
func (l *Loader) Verify(own *Credentials, by Verifier) (time.Time, error) {
	shown, err := x509.ParseCertificates(slices.Concat(own.Pair.Certificate...))
	if err != nil {
		return time.Time{}, fmt.Errorf("%s: %w", l.files.Cert, err)
	}

	leaf := shown[0]
	if err := l.files.checkExpiry(leaf); err != nil {
		return leaf.NotAfter, err
	}

	if by == Nodes {
		end, err := verifiedUntil(shown, own.Authorities, x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth)
		if err != nil {
			return time.Time{}, fmt.Errorf("nodes that trust %s refuse %s: %w", l.files.CA, l.files.Cert, err)
		}
		return end, nil
	}

	itself := x509.NewCertPool()
	itself.AddCert(leaf)
	if _, err := verifiedUntil(shown, itself, x509.ExtKeyUsageServerAuth); err != nil {
		return time.Time{}, fmt.Errorf("clients refuse %s: %w", l.files.Cert, err)
	}
	return earliestExpiry(shown), nil
}

// checkRenewal returns an error if a renewed certificate has expired, and the one in use lasts longer. It judges
// neither the host nor the authority: peers may know other names, and trust other authorities, than this process.
func (f Files) checkRenewal(inUse, renewed *x509.Certificate) error {
	if renewed == nil { // with GODEBUG=x509keypairleaf=0
		return nil
	}
	if renewed.NotAfter.Before(inUse.NotAfter) {
		return f.checkExpiry(renewed)
	}
	return nil
}

func (f Files) checkExpiry(leaf *x509.Certificate) error {
	if time.Now().After(leaf.NotAfter) {
		return fmt.Errorf("%s has expired: it lasted until %s", f.Cert, leaf.NotAfter.Format(time.RFC3339))
	}
	return nil
}

// verifiedUntil returns the time until which the first of the shown certificates has a chain to the roots for each
// of the usages.
func verifiedUntil(shown []*x509.Certificate, roots *x509.CertPool, usages ...x509.ExtKeyUsage) (time.Time, error) {
	options := x509.VerifyOptions{Roots: roots, Intermediates: x509.NewCertPool()}
	for _, intermediate := range shown[1:] {
		options.Intermediates.AddCert(intermediate)
	}

	var ends []time.Time
	for _, usage := range usages {
		options.KeyUsages = []x509.ExtKeyUsage{usage}
		chains, err := shown[0].Verify(options)
		if err != nil {
			return time.Time{}, err
		}
		longest := slices.MaxFunc(chains, func(a, b []*x509.Certificate) int { return earliestExpiry(a).Compare(earliestExpiry(b)) })
		ends = append(ends, earliestExpiry(longest))
	}
	return slices.MinFunc(ends, time.Time.Compare), nil
}

func earliestExpiry(chain []*x509.Certificate) time.Time {
	return slices.MinFunc(chain, func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) }).NotAfter
}

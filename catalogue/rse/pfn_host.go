package rse

import (
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
)

// PFNReader compares PFNs with the protocols of an RSE. The methods of RSE with the same names ignore a host's letter
// case. Apply must use a PFNReader instead, because that case matters below feature level 20.
type PFNReader struct {
	rse        *RSE
	exactHosts bool
}

// ReaderFor returns the PFNReader for the feature level of a schema.
func (r *RSE) ReaderFor(schema *names.Schema) PFNReader { return PFNReader{r, !schema.FoldsHosts()} }

// PathOfPFN is [PFNReader.PathOfPFN] for hosts in any letter case.
func (r *RSE) PathOfPFN(pfn string, hashInPath bool) (path string, ok bool) {
	return PFNReader{rse: r}.PathOfPFN(pfn, hashInPath)
}

// WholePathOfPFN is [PFNReader.WholePathOfPFN] for hosts in any letter case.
func (r *RSE) WholePathOfPFN(pfn string) (path string, ok bool) {
	return PFNReader{rse: r}.WholePathOfPFN(pfn)
}

// AcceptsPFN is [PFNReader.AcceptsPFN] for hosts in any letter case.
func (r *RSE) AcceptsPFN(scope, name, pfn string) bool {
	return PFNReader{rse: r}.AcceptsPFN(scope, name, pfn)
}

// comparableURL returns a URL in the form in which the reader compares it.
func (r PFNReader) comparableURL(address string) string {
	if r.exactHosts {
		return address
	}
	return FoldHost(address)
}

// FoldHost returns a URL with its scheme and host in lower case. The result has the same length.
func FoldHost(address string) string {
	_, rest, isURL := strings.Cut(address, "://")
	if !isURL {
		return address
	}

	host, _, _ := strings.Cut(rest, "/")
	end := len(address) - len(rest) + len(host)
	if folded := lowerASCII(address[:end]); folded != address[:end] {
		return folded + address[end:]
	}
	return address
}

// lowerASCII changes only the letters A to Z, as DNS does. So its result does not depend on the version of Unicode.
func lowerASCII(text string) string {
	isUpper := func(r rune) bool { return 'A' <= r && r <= 'Z' }
	if !strings.ContainsFunc(text, isUpper) {
		return text
	}

	lower := []byte(text)
	for i, c := range lower {
		if isUpper(rune(c)) {
			lower[i] += 'a' - 'A'
		}
	}
	return string(lower)
}

// storedHostname returns the host name of key as the protocol with key's scheme and port spells it. It returns the name
// unchanged if there is no such protocol, if one has exactly this spelling, or below feature level 20.
func (r *RSE) storedHostname(v kv.View, key Protocol) (string, error) {
	stored := key.Hostname
	for i := range r.Protocols {
		p := &r.Protocols[i]
		if p.Scheme != key.Scheme || p.Port != key.Port || lowerASCII(p.Hostname) != lowerASCII(key.Hostname) {
			continue
		}
		if p.Hostname == key.Hostname {
			return key.Hostname, nil
		}
		stored = p.Hostname
	}
	if stored == key.Hostname {
		return stored, nil
	}

	level20, err := kv.Reached(v, kv.Level20)
	if !level20 {
		return key.Hostname, err
	}
	return stored, err
}

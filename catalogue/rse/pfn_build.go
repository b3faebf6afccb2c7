package rse

import (
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// moduleName returns the module name from the protocol's Impl, which determines the form of its PFNs: "gfal"
// for "rucio.rse.protocols.gfal.Default".
func (p *Protocol) moduleName() string {
	parts := strings.Split(p.Impl, ".")
	if len(parts) < 2 {
		return p.Impl
	}
	return parts[len(parts)-2]
}

// Host returns the host name without the scheme that some clients write before it.
func (p *Protocol) Host() string {
	if _, host, found := strings.Cut(p.Hostname, "://"); found {
		return host
	}
	return p.Hostname
}

// prefixDirectory returns the protocol's path prefix with a slash at both ends.
func (p *Protocol) prefixDirectory() string {
	d := p.Prefix
	if !strings.HasPrefix(d, "/") {
		d = "/" + d
	}
	if !strings.HasSuffix(d, "/") {
		d += "/"
	}
	return d
}

// PFN returns the PFN by which this protocol reaches the file at a path.
func (p *Protocol) PFN(path string) string {
	b := p.PFNBuilder()
	return b.prefix + b.pathAfterPrefix(path)
}

// PFNBuilder makes the PFNs of many files by one protocol. It is safe for concurrent use.
type PFNBuilder struct {
	// prefix is the part of the PFN before the file's path. If keepSlash is set, the path keeps its leading
	// slash.
	prefix    string
	keepSlash bool
}

// PFNBuilder returns a builder for the protocol's PFNs. It matches the implementations that clients use:
// posix omits the port, and gfal omits port 0; gfal puts the web service before the prefix; XRootD keeps
// the leading slash of a path at a non-deterministic RSE.
func (p *Protocol) PFNBuilder() PFNBuilder {
	var (
		module  = p.moduleName()
		address = p.Host()
		service = ""
	)
	if module != "posix" && (module != "gfal" || p.Port != 0) {
		address += ":" + strconv.Itoa(p.Port)
	}
	if module == "gfal" {
		service = p.webServicePath()
	}
	return PFNBuilder{
		prefix:    p.Scheme + "://" + address + service + p.prefixDirectory(),
		keepSlash: module == "xrootd" || module == "gfal" && p.Scheme == "root",
	}
}

func (b *PFNBuilder) pathAfterPrefix(path string) string {
	if b.keepSlash {
		return path
	}
	return strings.TrimPrefix(path, "/")
}

// PFN returns the PFN of the file at a path. It allocates the string in the arena texts.
func (b *PFNBuilder) PFN(texts *kv.TextArena, path string) string {
	return texts.Join(b.prefix, b.pathAfterPrefix(path))
}

// EscapePFN percent-encodes the path of an HTTP, WebDAV or S3 PFN, so that it can be used as a URL. The PFN must
// have no query string. PFNs of other schemes are returned unchanged, because their clients do not decode paths.
func EscapePFN(pfn string) string {
	scheme, rest, _ := strings.Cut(pfn, "://")
	address, path, found := strings.Cut(rest, "/")
	if !found || !slices.Contains([]string{"http", "https", "dav", "davs", "s3", "s3s"}, scheme) {
		return pfn
	}
	return scheme + "://" + address + (&url.URL{Path: "/" + path}).EscapedPath()
}

// AcceptsPFN reports whether pfn equals the PFN that a deterministic RSE derives from a file's scope and name, with
// any of its write protocols. The comparison ignores the port and web service path of an SRM URL, and the signature
// of a signed URL.
func (r PFNReader) AcceptsPFN(scope, name, pfn string) bool {
	want, path := CleanPFN(r.comparableURL(pfn)), r.rse.Path(scope, name)
	for _, p := range r.rse.ProtocolsFor(OperationWrite, DomainAll) {
		if CleanPFN(r.comparableURL(p.PFN(path))) == want {
			return true
		}
	}
	return false
}

var (
	srmPort     = regexp.MustCompile(`:[0-9]+/`)
	srmService  = regexp.MustCompile(`/srm/managerv1\?SFN=|/srm/managerv2\?SFN=|/srm/v2/server\?SFN=`)
	signedQuery = [...]string{"?GoogleAccessId", "?X-Amz"}
)

// CleanPFN removes the port and web service of SRM, and the query of a signed URL, from a PFN.
func CleanPFN(pfn string) string {
	if strings.HasPrefix(pfn, "srm") {
		pfn = srmPort.ReplaceAllLiteralString(pfn, "/")
		pfn = srmService.ReplaceAllLiteralString(pfn, "")
	}
	return WithoutSignature(pfn)
}

// WithoutSignature removes the query of a signed URL from a PFN.
func WithoutSignature(pfn string) string {
	for _, mark := range signedQuery {
		pfn, _, _ = strings.Cut(pfn, mark)
	}
	return pfn
}

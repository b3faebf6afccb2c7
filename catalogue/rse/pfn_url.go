package rse

import (
	"net/url"
	"regexp"
	"slices"
	"strings"
)

// These match the parts that replica lists add to a PFN: the address of a site's cache, the options of
// simulate_multirange, and the signature for an object store.
var (
	cachePrefix      = regexp.MustCompile(`^root://.+?//((?:root|https?)://)`)
	multirangeSuffix = regexp.MustCompile(`&#multirange=false&nconnections=[0-9]+$`)
	signatureSuffix  = regexp.MustCompile(`\?(?:X-Amz|GoogleAccessId|temp_url_sig)[^?]*$`)
)

// HasURL reports whether an address is one that replica lists, metalinks or redirects can give for the file at a path.
func (r PFNReader) HasURL(path, address string) bool {
	address = multirangeSuffix.ReplaceAllString(cachePrefix.ReplaceAllString(address, "$1"), "")
	address = r.comparableURL(address)
	unsigned := signatureSuffix.ReplaceAllString(address, "")
	readings := []string{asHTTPS(address), asHTTPS(unsigned)}
	if decoded, err := url.PathUnescape(unsigned); err == nil {
		readings = append(readings, asHTTPS(decoded))
	}
	return slices.ContainsFunc(r.rse.Protocols, func(p Protocol) bool {
		return slices.Contains(readings, asHTTPS(r.comparableURL(p.PFN(path))))
	})
}

// asHTTPS returns an address with the scheme https and without the default port, if its scheme is a name for HTTPS.
func asHTTPS(address string) string {
	scheme, rest, _ := strings.Cut(address, "://")
	if scheme != "https" && scheme != "davs" && scheme != "s3" {
		return address
	}
	host, path, _ := strings.Cut(rest, "/")
	return "https://" + strings.TrimSuffix(host, ":443") + "/" + path
}

// NeedsEscapes reports whether a PFN cannot be a URL as it is. In a scope whose names are not paths, any other PFN may
// have been registered with its escapes.
func NeedsEscapes(pfn string) bool {
	decoded, err := url.PathUnescape(pfn)
	if err != nil {
		return true
	}
	return decoded == pfn && strings.ContainsFunc(pfn, func(r rune) bool { return r == ' ' || r == '#' || r > '~' })
}

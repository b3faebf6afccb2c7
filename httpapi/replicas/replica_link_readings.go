package replicas

import (
	"net/url"
	"regexp"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/query"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
)

// These match the parts that applySettings, the signer and the lists of archives add to a PFN.
var (
	cachePrefix      = regexp.MustCompile(`^root://.+?//((?:root|https?)://.*)$`)
	multirangeSuffix = regexp.MustCompile(`&#multirange=false&nconnections=[0-9]+$`)
	signatureSuffix  = regexp.MustCompile(`\?(?:[^?]*&)?(?:X-Amz-Signature|temp_url_sig)=[^?#]*$`)
	archiveSuffix    = regexp.MustCompile(`[?&]xrdcl\.unzip=[^?&]*$`)
)

// linkReading is one way to undo the changes that lists, metalinks and redirects make to a PFN. A link can have
// several readings, because a file's name may itself contain an escape, or end like a signature.
type linkReading struct {
	// address is the link without the cache's prefix and the suffixes.
	address string
	// decoded is the address with its escapes decoded, or the address itself if the reading keeps them.
	decoded string
	// The flags say which parts the reading has removed.
	cached, multirange, signed, inArchive bool
}

// hasLinkMarks reports whether a text has an escape, a suffix or a second scheme.
func hasLinkMarks(text string) bool {
	_, rest, _ := strings.Cut(text, "://")
	return strings.ContainsAny(rest, "%?#") || strings.Contains(rest, "://")
}

// readingsOf returns all readings of a text. The first one changes only the host, which all have in lower case.
// The result reuses buffer.
func readingsOf(text string, buffer []linkReading) []linkReading {
	readings, folded := buffer[:0], rse.FoldHost(text)
	readings = append(readings, linkReading{address: folded, decoded: folded})
	if !hasLinkMarks(text) {
		return readings
	}

	if parts := cachePrefix.FindStringSubmatch(text); parts != nil {
		inner := rse.FoldHost(parts[1])
		readings = append(readings, linkReading{address: inner, decoded: inner, cached: true})
	}

	for _, r := range readings {
		if r.cutSuffix(multirangeSuffix, "&#multirange=") {
			r.multirange = true
			readings = append(readings, r)
		}
	}

	for _, r := range readings {
		readings = appendInnerReadings(readings, r)
	}
	return readings
}

// appendInnerReadings appends the readings of r as a link into an archive, as a signed URL, and as an escaped URL.
func appendInnerReadings(readings []linkReading, r linkReading) []linkReading {
	if archive := r; archive.cutSuffix(archiveSuffix, "xrdcl.unzip=") {
		archive.inArchive = true
		readings = append(readings, archive)
	}

	if signed := r; strings.HasPrefix(r.address, "https://") && signed.cutSuffix(signatureSuffix, "?") {
		signed.signed, signed.decoded = true, decodePath(signed.address)
		readings = append(readings, signed)
	}

	r.decoded = decodePath(r.address)
	if r.decoded != r.address {
		readings = append(readings, r)
	}
	return readings
}

// cutSuffix removes a suffix from the address, and reports whether it was there. mark is a text that every such
// suffix contains, which is much faster to look for.
func (r *linkReading) cutSuffix(suffix *regexp.Regexp, mark string) bool {
	if !strings.Contains(r.address, mark) {
		return false
	}
	found := suffix.FindString(r.address)
	r.address = strings.TrimSuffix(r.address, found)
	r.decoded = r.address
	return found != ""
}

// decodePath decodes the escapes in the path of a URL. If one is invalid, it returns the URL unchanged.
func decodePath(address string) string {
	if !strings.Contains(address, "%") {
		return address
	}

	_, rest, _ := strings.Cut(address, "://")
	_, path, _ := strings.Cut(rest, "/")
	decoded, err := url.PathUnescape(path)
	if err != nil {
		return address
	}
	return strings.TrimSuffix(address, path) + decoded
}

// linkFit says how well a reading of a link fits a replica.
type linkFit int

const (
	noFit linkFit = iota
	// looseFit means that the link leads to the replica's stored file, but is not quite a link that this RSE gets now.
	// A client may have dropped the default port, or an attribute may have changed since.
	looseFit
	exactFit
)

// fitTo compares the reading with the links of a replica's PFN. pathName is set if the file's name is a path.
func (r *linkReading) fitTo(element *rse.RSE, pfn string, pathName bool) linkFit {
	pfn = rse.FoldHost(pfn)
	escaped := pfn
	if pathName || rse.NeedsEscapes(pfn) {
		escaped = rse.EscapePFN(pfn)
	}
	_, signs := element.Attribute(rse.AttributeSignURL)
	_, hasMultirange := element.Attribute(query.AttributeMultirange)

	var isExact, isLoose bool
	switch {
	case r.signed:
		isExact, isLoose = signs && strings.HasPrefix(pfn, "https://"), true
	case r.inArchive:
		isExact, isLoose = r.address == pfn, true
	default:
		redirect := browserURL(escaped)
		isRedirect := r.address == redirect && !r.cached && !r.multirange
		isExact = r.address == pfn || r.address == escaped || isRedirect
		isLoose = isExact || withoutHTTPSPort(r.address) == withoutHTTPSPort(redirect)
	}

	lacksAttribute := r.multirange && !hasMultirange
	switch {
	case isExact && !lacksAttribute:
		return exactFit
	case isLoose:
		return looseFit
	default:
		return noFit
	}
}

// withoutHTTPSPort removes the default port from an https URL.
func withoutHTTPSPort(address string) string {
	rest, isHTTPS := strings.CutPrefix(address, "https://")
	if !isHTTPS {
		return address
	}
	host, path, _ := strings.Cut(rest, "/")
	return "https://" + strings.TrimSuffix(host, ":443") + "/" + path
}

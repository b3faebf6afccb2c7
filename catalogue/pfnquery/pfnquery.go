// Package pfnquery tells a query that only signs a URL from one that may select content, such as ?versionId=1.
// Apply does not use it, so its lists may grow without a feature level.
package pfnquery

import (
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/signedurl"
	"github.com/dapple-catalogue/dapple/catalogue/unicode15"
)

var (
	// signaturePrefixes begin the parameters that sign a URL of S3, Google Cloud Storage, Swift or Alibaba's OSS.
	signaturePrefixes = []string{"X-Amz-", "X-Goog-", "temp_url_", "x-oss-"}
	// signatureNames are the other parameters that sign a URL.
	signatureNames = strings.Fields("AWSAccessKeyId GoogleAccessId OSSAccessKeyId Signature Key-Pair-Id sig")
	// signatureTerms say how a signed URL may be used. Those in the second line are Azure's.
	signatureTerms = strings.Fields(`Expires Policy x-id inline security-token
		sv ss srt sr sp st se sip spr si sdd ses skoid sktid skt ske sks skv skdutid saoid suoid sduoid scid rscc rscd rsce rscl rsct`)
)

// Of returns the query of a PFN. In SRM, the first ? belongs to the web service, and the path follows it.
func Of(pfn string) string {
	address, query, _ := strings.Cut(withoutOptions(pfn), "?")
	if strings.HasPrefix(query, "SFN=") && strings.Contains(address, "/srm/") {
		_, query, _ = strings.Cut(query, "?")
	}
	return query
}

// withoutOptions removes the options for clients that replica lists append at an RSE with simulate_multirange.
func withoutOptions(pfn string) string {
	address, _, _ := strings.Cut(pfn, "&#multirange=")
	return address
}

// SelectsContent reports whether the query of a PFN has anything but a signature and its terms. An unknown parameter
// may select the content, and so may a term without a signature.
func SelectsContent(pfn string) bool {
	query := Of(pfn)
	if query == "" {
		return false
	}

	var hasSignature, hasTerms bool
	for parameter := range strings.SplitSeq(query, "&") {
		switch name, _, _ := strings.Cut(parameter, "="); {
		case parameter == "":
		case isSignature(name):
			hasSignature = true
		case isSignatureTerm(name):
			hasTerms = true
		case name == "filename" && strings.Contains(query, "temp_url_sig="): // only in Swift does it just name the download
		default:
			return true
		}
	}
	return hasTerms && !hasSignature
}

// IsLost reports whether a new replica at a non-deterministic RSE would lose more of its PFN than a signature. name is
// the file's name, and pathNames is set if the names in its scope are paths, where a ? belongs to the path.
func IsLost(pfn, name string, pathNames bool) bool {
	if !pathNames {
		return SelectsContent(pfn)
	}
	return !strings.HasPrefix(pfn, "file:") && IsLostWithSignature(pfn, name)
}

// IsLostWithSignature reports whether removing a PFN's signature removes other parameters too. A signature stays if it
// is a part of the file's name.
func IsLostWithSignature(pfn, name string) bool {
	pfn = withoutOptions(pfn)
	signed := pfn[len(signedurl.Strip(pfn)):]
	return SelectsContent(signed) && !strings.HasSuffix(name, signed)
}

func isSignature(name string) bool {
	if unicode15.EqualFold(name, "x-oss-process") { // it converts the object, for example to a smaller image
		return false
	}

	hasPrefix := slices.ContainsFunc(signaturePrefixes, func(prefix string) bool { return hasPrefixFold(name, prefix) })
	return hasPrefix || slices.Contains(signatureNames, name)
}

// isSignatureTerm also accepts the parameters that only set a header of the storage's response.
func isSignatureTerm(name string) bool {
	return slices.Contains(signatureTerms, name) || strings.HasPrefix(name, "response-")
}

func hasPrefixFold(text, prefix string) bool {
	return len(text) >= len(prefix) && unicode15.EqualFold(text[:len(prefix)], prefix)
}

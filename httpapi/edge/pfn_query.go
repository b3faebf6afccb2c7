package edge

import (
	"slices"
	"strings"
)

var (
	// signaturePrefixes begin the parameters that sign a URL of S3, Google Cloud Storage or Swift.
	signaturePrefixes = []string{"X-Amz-", "X-Goog-", "temp_url_"}
	// signatureNames are the other parameters that sign a URL.
	signatureNames = strings.Fields("AWSAccessKeyId GoogleAccessId OSSAccessKeyId Signature Key-Pair-Id sig")
	// signatureTerms say how a signed URL may be used. Those in the second line are Azure's.
	signatureTerms = strings.Fields(`Expires Policy x-id
		sv ss srt sr sp st se sip spr si sdd ses skoid sktid skt ske sks skv saoid suoid scid rscc rscd rsce rscl rsct`)
)

// queryOf returns the query of a PFN. In SRM, the first ? belongs to the web service, and the path follows it.
func queryOf(pfn string) string {
	address, query, _ := strings.Cut(pfn, "?")
	if strings.HasPrefix(query, "SFN=") && strings.Contains(address, "/srm/") {
		_, query, _ = strings.Cut(query, "?")
	}
	return query
}

// selectsContent reports whether a query has anything but a signature and its terms. An unknown parameter may select
// the content, and so may a term without a signature.
func selectsContent(query string) bool {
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
		default:
			return true
		}
	}
	return hasTerms && !hasSignature
}

func isSignature(name string) bool {
	hasPrefix := slices.ContainsFunc(signaturePrefixes, func(prefix string) bool { return hasPrefixFold(name, prefix) })
	return hasPrefix || slices.Contains(signatureNames, name)
}

// isSignatureTerm also accepts the parameters that only set a header of the storage's response.
func isSignatureTerm(name string) bool {
	return slices.Contains(signatureTerms, name) || strings.HasPrefix(name, "response-")
}

func hasPrefixFold(text, prefix string) bool {
	return len(text) >= len(prefix) && strings.EqualFold(text[:len(prefix)], prefix)
}

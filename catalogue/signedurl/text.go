package signedurl

import (
	"regexp"
	"strings"
)

var (
	nextURL = regexp.MustCompile(`[\s,;|'"(<][A-Za-z][A-Za-z0-9+]*://`)
	// foreignQuery matches the signed queries of Azure and CloudFront. A registration keeps them, because a node
	// cannot sign such a URL again.
	foreignQuery = regexp.MustCompile(`\?(?:[^?]*&)?(?:sv=[^?]*&sig|sig=[^?]*&sv|Key-Pair-Id)=`)
	// afterQuery matches the text that follows the last parameter.
	afterQuery = regexp.MustCompile(`[,;]?(?:[\s'")>\]][^&]*)?$`)
	version    = regexp.MustCompile(`[?&]((?i:versionId|generation|snapshot)=[^&]*)`)
)

// StripInText removes the signatures of all URLs in a text. The versions of objects, and the words between the URLs, stay.
func StripInText(text string) string {
	var stripped strings.Builder
	start := 0
	for _, at := range nextURL.FindAllStringIndex(text, -1) {
		stripped.WriteString(stripOne(text[start:at[0]]))
		start = at[0]
	}
	return stripped.String() + stripOne(text[start:])
}

// stripOne is StripInText for a text with at most one URL.
func stripOne(text string) string {
	bare := Strip(text)
	if at := foreignQuery.FindStringIndex(bare); at != nil {
		bare = bare[:at[0]]
	}
	signed := text[len(bare):]
	rest := afterQuery.FindString(signed)
	if parameter := version.FindStringSubmatch(strings.TrimSuffix(signed, rest)); parameter != nil {
		bare += "?" + parameter[1]
	}
	return bare + rest
}

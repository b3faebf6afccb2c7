package importer

import (
	"fmt"
	"regexp"
	"strings"
)

const (
	adler32Digits = 8
	md5Digits     = 32
)

var checksum = regexp.MustCompile(`^([0-9a-fA-F]{1,8}|[0-9a-fA-F]{32})$`)

// fullAdler32 returns a checksum with its leading zeros, which some sources leave out.
func fullAdler32(text string) string {
	if text == "" {
		return ""
	}
	return strings.Repeat("0", max(0, adler32Digits-len(text))) + text
}

// checksums returns a checksum as what it is: an MD5 has more digits.
func checksums(text string) (adler32, md5 string) {
	if len(text) == md5Digits {
		return "", text
	}
	return fullAdler32(text), ""
}

// parseChecksum reads one that may name its kind, such as adler32:0cc737eb. A spreadsheet may have taken it for a
// number.
func parseChecksum(text string) (adler32, md5 string, err error) {
	kind, digits, named := strings.Cut(text, ":")
	switch kind = strings.ToLower(kind); {
	case !named:
		digits = text
	case kind != "adler32" && kind != "ad" && kind != "md5":
		return "", "", fmt.Errorf("%q is neither adler32 nor md5", text)
	case (kind == "md5") != (len(digits) == md5Digits):
		return "", "", fmt.Errorf("%q has the wrong number of digits: an MD5 has %d, an Adler-32 up to %d", text, md5Digits, adler32Digits)
	}
	if !checksum.MatchString(digits) {
		return "", "", fmt.Errorf("%q is no Adler-32 or MD5 in hexadecimal digits; in a spreadsheet, format the column as text", text)
	}
	adler32, md5 = checksums(digits)
	return adler32, md5, nil
}

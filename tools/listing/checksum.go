package listing

import (
	"cmp"
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

// The lengths of checksums in hexadecimal digits.
const (
	Adler32Digits = 8
	MD5Digits     = 32
)

const (
	kindAdler32 = "adler32"
	kindMD5     = "md5"
)

// otherLengths has the algorithms that the catalogue does not keep, by their numbers of digits.
var otherLengths = map[int]string{40: "SHA-1", 56: "SHA-224", 96: "SHA-384", 128: "SHA-512"}

var (
	hexadecimal = regexp.MustCompile(`^[0-9a-fA-F]+$`)
	// decimalAdler32 matches an Adler-32 written in decimal, which has too many digits to be hexadecimal.
	decimalAdler32   = regexp.MustCompile(`^[1-9][0-9]{8,9}(\.0)?$`)
	severalChecksums = regexp.MustCompile(`^[0-9a-fA-F]{8,}([;, |]+[0-9a-fA-F]{8,})+$`)
	sha256Value      = regexp.MustCompile(`^(?i)(?:sha-?256:)?([0-9a-f]{64})$`)
)

// FullAdler32 returns a checksum with its leading zeros, which some sources leave out.
func FullAdler32(text string) string {
	if text == "" {
		return ""
	}
	return strings.Repeat("0", max(0, Adler32Digits-len(text))) + text
}

// CanBeAdler32 reports whether a file of this size can have a checksum: the lower 16 bits are 1 plus the sum of
// the file's bytes.
func CanBeAdler32(text string, bytes uint64) bool {
	sum, err := strconv.ParseUint(text, 16, 32)
	return err == nil && sum != 0 && sum&0xffff <= 1+255*min(bytes, 0xffff)
}

// objectChecksum matches what object stores list instead of an MD5's digits: the ETag of an object that was uploaded
// in parts, or a checksum in base64.
var objectChecksum = regexp.MustCompile(`^[0-9a-fA-F]{32}-[0-9]+$|^[A-Za-z0-9+/]{6,}==?$`)

// isForeignChecksum reports whether a cell has an intact checksum that the catalogue cannot compare.
func isForeignChecksum(meaning Meaning, text string) bool {
	if meaning == Checksum && otherLengths[len(text)] != "" && hexadecimal.MatchString(text) {
		return true
	}
	return strings.ContainsAny(text, "-=") && objectChecksum.MatchString(text)
}

// CheckShortAdler32 checks an Adler-32 with fewer than 8 digits, which may really be a decimal
// number or a word. It returns an error if no file of this size can have that checksum.
func CheckShortAdler32(text string, bytes uint64) error {
	if !hexadecimal.MatchString(text) || len(text) >= Adler32Digits {
		return nil
	}
	if len(text) > Adler32Digits/2 && strings.Trim(text, "0123456789") != "" {
		return nil
	}
	if !CanBeAdler32(text, bytes) {
		return fmt.Errorf("%q is too short for an Adler-32, and with leading zeros it cannot be that of a file of %d bytes: write %d hexadecimal digits, or nothing",
			text, bytes, Adler32Digits)
	}
	return nil
}

// ParseChecksum parses a checksum of the given kind, or of either kind if kind is "". The text may
// name its kind, as in adler32:0cc737eb. An Adler-32 may lack leading zeros. Both results are ""
// for a placeholder such as None.
func ParseChecksum(kind, text string) (adler32, md5 string, err error) {
	if IsUnknown(text) {
		return "", "", nil
	}
	digits := strings.TrimPrefix(text, "0x")
	if named, rest, found := strings.Cut(text, ":"); found {
		if kind, digits = strings.ToLower(named), rest; kind == "ad" {
			kind = kindAdler32
		}
		if kind != kindAdler32 && kind != kindMD5 {
			return "", "", fmt.Errorf("%q is not an adler32, md5 or sha256", text)
		}
	}
	switch {
	case kind != kindMD5 && decimalAdler32.MatchString(digits):
		return "", "", fmt.Errorf("%q looks like an Adler-32 in decimal digits: write all checksums of the list in hexadecimal ones", text)
	case !hexadecimal.MatchString(digits) && severalChecksums.MatchString(digits):
		return "", "", fmt.Errorf("%q has several checksums: write one row for each file", text)
	case !hexadecimal.MatchString(digits):
		return "", "", fmt.Errorf("%q is not an Adler-32 or MD5 in hexadecimal digits; in a spreadsheet, format the column as text", text)
	case kind != kindMD5 && len(digits) <= Adler32Digits:
		return digits, "", nil
	case kind != kindAdler32 && len(digits) == MD5Digits:
		return "", digits, nil
	}
	if other := otherLengths[len(digits)]; other != "" {
		return "", "", fmt.Errorf("%q looks like a %s: the catalogue keeps only Adler-32, MD5 and SHA-256, so give one of these, or leave the column out with --column 'TITLE='", text, other)
	}
	return "", "", fmt.Errorf("%q has the wrong number of digits for %s: it has %d, an MD5 has %d, and an Adler-32 up to %d",
		text, cmp.Or(kind, "a checksum"), len(digits), MD5Digits, Adler32Digits)
}

// ParseCell parses a cell in a column with the meaning Checksum or MD5. At most one of the results is not "".
func ParseCell(meaning Meaning, text string) (adler32, md5, sha256 string, err error) {
	kind := kindMD5
	if meaning == Checksum {
		kind, sha256 = "", ParseSHA256(text)
	}
	if sha256 == "" {
		adler32, md5, err = ParseChecksum(kind, text)
	}
	return adler32, md5, sha256, err
}

// ParseSHA256 returns the lower-case digits of a SHA-256, or "" if the text is not one.
func ParseSHA256(text string) string {
	if part := sha256Value.FindStringSubmatch(text); part != nil {
		return strings.ToLower(part[1])
	}
	return ""
}

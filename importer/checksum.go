package importer

import (
	"cmp"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/dapple-catalogue/dapple/internal/files/listing"
)

const (
	adler32Digits = 8
	md5Digits     = 32
)

// The kinds of checksums.
const (
	kindAdler32 = "adler32"
	kindMD5     = "md5"
)

var (
	hexadecimal = regexp.MustCompile(`^[0-9a-fA-F]+$`)
	// decimalAdler32 matches an Adler-32 written in decimal, which has too many digits to be hexadecimal.
	decimalAdler32   = regexp.MustCompile(`^[1-9][0-9]{8,9}(\.0)?$`)
	severalChecksums = regexp.MustCompile(`^[0-9a-fA-F]{8,}([;, |]+[0-9a-fA-F]{8,})+$`)
)

// fullAdler32 returns a checksum with its leading zeros, which some sources leave out.
func fullAdler32(text string) string {
	if text == "" {
		return ""
	}
	return strings.Repeat("0", max(0, adler32Digits-len(text))) + text
}

// canBeAdler32 reports whether a file of this size can have a checksum: the lower 16 bits are 1 plus the sum of
// the file's bytes.
func canBeAdler32(text string, bytes uint64) bool {
	sum, err := strconv.ParseUint(text, 16, 32)
	return err == nil && sum != 0 && sum&0xffff <= 1+255*min(bytes, 0xffff)
}

// warnOfAdler32 warns if a checksum must be of another algorithm with 8 digits.
func (r *importRun) warnOfAdler32(i *item) {
	if i.file.Adler32 != "" && i.unsized == nil && !i.dumped && !canBeAdler32(i.file.Adler32, i.file.Bytes) {
		r.warnOfLine(i.source, i.itemPosition, "checksums cannot be the Adler-32 of a file of that size: if they are CRC-32s, leave them out, or the files will count as damaged")
	}
}

// checkShortAdler32 checks an Adler-32 with fewer than 8 digits, which may really be a decimal
// number or a word. It returns an error if no file of this size can have that checksum.
func checkShortAdler32(text string, bytes uint64) error {
	if !hexadecimal.MatchString(text) || len(text) >= adler32Digits || len(text) > adler32Digits/2 && strings.Trim(text, "0123456789") != "" {
		return nil
	}
	if !canBeAdler32(text, bytes) {
		return fmt.Errorf("%q is too short for an Adler-32, and with leading zeros it is none of a file of %d bytes: write %d hexadecimal digits, or nothing",
			text, bytes, adler32Digits)
	}
	return nil
}

// parseChecksum parses a checksum of the given kind, or of either kind if kind is "". The text may
// name its kind, as in adler32:0cc737eb. An Adler-32 may lack leading zeros. Both results are ""
// for a placeholder such as None.
func parseChecksum(kind, text string) (adler32, md5 string, err error) {
	if listing.IsUnknown(text) {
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
	case kind != kindMD5 && len(digits) <= adler32Digits:
		return digits, "", nil
	case kind != kindAdler32 && len(digits) == md5Digits:
		return "", digits, nil
	}
	if other := map[int]string{40: "SHA-1", 56: "SHA-224", 96: "SHA-384", 128: "SHA-512"}[len(digits)]; other != "" {
		return "", "", fmt.Errorf("%q looks like a %s: the catalogue keeps only Adler-32, MD5 and SHA-256, so give one of these, or leave the column out with --column 'TITLE='", text, other)
	}
	return "", "", fmt.Errorf("%q has the wrong number of digits for %s: it has %d, an MD5 has %d, and an Adler-32 up to %d",
		text, cmp.Or(kind, "a checksum"), len(digits), md5Digits, adler32Digits)
}

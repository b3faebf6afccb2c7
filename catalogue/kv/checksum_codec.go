package kv

import (
	"encoding/hex"
)

// AppendChecksum appends a checksum. If canonical is set, the text is lower-case hexadecimal of the usual length, and
// its binary form sum is appended. Otherwise the text is appended as given, unless it is empty.
func AppendChecksum(b, sum []byte, canonical bool, text string) []byte {
	if canonical {
		return append(b, sum...)
	}
	return AppendTexts(b, text)
}

// AppendTexts encodes the non-empty texts into the record b, and omits the empty ones. The caller must store flags
// that say which texts are present, so that the record can be decoded.
func AppendTexts(b []byte, texts ...string) []byte {
	for _, text := range texts {
		if text != "" {
			b = AppendString(b, text)
		}
	}
	return b
}

// ParseHex fills sum from lower-case hexadecimal digits. It returns false for any other text.
func ParseHex(sum []byte, text string) bool {
	if len(text) != 2*len(sum) {
		return false
	}
	for i := range len(text) {
		if text[i] >= 'A' && text[i] <= 'F' {
			return false
		}
	}
	_, err := hex.Decode(sum, []byte(text))
	return err == nil
}

// Checksum reads a checksum that AppendChecksum wrote. If canonical is set, it reads size bytes and returns
// them in hexadecimal. Otherwise, if text is set, it reads a string. Otherwise it returns "".
func (r *RecordReader) Checksum(canonical, text bool, size uint64) string {
	switch {
	case canonical:
		var digits [64]byte
		return string(digits[:hex.Encode(digits[:], r.Take(size))])
	case text:
		return r.Text()
	default:
		return ""
	}
}

package units

import (
	"cmp"
	"fmt"
	"math/big"
	"regexp"
	"strconv"
	"strings"
)

var (
	sizePattern = regexp.MustCompile(`^([0-9.,][0-9.,'’\pZ]*?)(?:([eE])\+?([0-9]{1,2}))?\pZ*(?i:([kmgtpez])(i?))?(?i:b|bytes?)?$`)
	// groupedPattern matches digits in groups of three whose separators can only be thousands separators.
	groupedPattern = regexp.MustCompile(`^([0-9]{1,3}(?:(?:['’\pZ][0-9]{3})+|(?:,[0-9]{3}){2,}|(?:\.[0-9]{3}){2,}))()$`)
	// groupedDecimal matches a number with both thousands separators and a decimal separator.
	groupedDecimal = regexp.MustCompile(`^([0-9]{1,3}(?:['’\pZ,][0-9]{3})+)\.([0-9]+)$|^([0-9]{1,3}(?:['’\pZ.][0-9]{3})+),([0-9]+)$`)
	decimalPattern = regexp.MustCompile(`^([0-9]+)[.,]?$|^([0-9]*)[.,]([0-9]+)$`)
	// thousandOrOne matches an ambiguous number such as 1.000, which is 1000 in some countries and 1 in others.
	thousandOrOne = regexp.MustCompile(`^[1-9][0-9]{0,2}[.,][0-9]{3}$`)
	// printedSize matches the human-readable sizes that Rucio's commands print.
	printedSize = regexp.MustCompile(`^[0-9]{1,3}\.[0-9]{3} [kMGTPEZ]?B$`)
	notDigit    = regexp.MustCompile(`[^0-9]`)
)

const (
	// prefixes has the first letters of the size units from kB to ZB, in ascending order.
	prefixes = "kmgtpez"
	// spreadsheetDigits is the number of digits of an integer that Excel always writes in full. It may round
	// longer ones, as in 1.23457E+11.
	spreadsheetDigits = 11
	// printedDigits is the number of digits of a large number that C, C++ and awk print by default, as in 1.23457e+11.
	printedDigits = 6
)

// size holds the parsed parts of a size.
type size struct {
	text, number    string
	whole, decimals string // only digits
	e               string // the "e" or "E" of scientific notation, as in 1.5e9, or ""
	exponent        int
	power           int // power of the unit: 0 for bytes, 1 for kB
	binary          bool
}

// ParseSize reads a size such as 1000, 20GB or 1.5 TiB, and returns it in bytes.
func ParseSize(text string) (uint64, error) {
	s, err := splitSize(text, false)
	if err != nil {
		return 0, err
	}
	return s.toBytes()
}

// ParseFileSize is ParseSize for the exact size of a file. It also refuses a size that a program has
// rounded, such as 10.5 MB.
func ParseFileSize(text string) (uint64, error) {
	if n, err := strconv.ParseUint(text, 10, 64); err == nil {
		return n, nil
	}
	s, err := splitSize(text, true)
	if err != nil {
		return 0, err
	}
	if err := s.checkRounding(); err != nil {
		return 0, err
	}
	return s.toBytes()
}

// splitSize splits a text such as "1.5 GB" into its number, exponent and unit. measured is set if the text is a
// file's size from a list of files, which a spreadsheet in any locale may have written.
func splitSize(text string, measured bool) (*size, error) {
	s := &size{text: strings.TrimSpace(text)}
	part := sizePattern.FindStringSubmatch(s.text)
	if part == nil || len(text) > maxLength {
		return nil, s.malformedError()
	}
	s.number, s.e, s.binary = part[1], part[2], part[5] != ""
	s.exponent, _ = strconv.Atoi(part[3])
	if part[4] != "" {
		s.power = 1 + strings.Index(prefixes, strings.ToLower(part[4]))
	}
	if digits := groupedPattern.FindStringSubmatch(s.number); digits != nil {
		s.whole = notDigit.ReplaceAllString(digits[1], "")
		return s, nil
	}
	if digits := groupedDecimal.FindStringSubmatch(s.number); digits != nil {
		s.whole, s.decimals = notDigit.ReplaceAllString(digits[1]+digits[3], ""), digits[2]+digits[4]
		return s, nil
	}
	digits := decimalPattern.FindStringSubmatch(s.number)
	if digits == nil {
		return nil, s.malformedError()
	}
	s.whole, s.decimals = digits[1]+digits[2], digits[3]
	if !measured && s.readAsEnglish() {
		return s, nil
	}
	return s, s.checkSeparator()
}

// readAsEnglish reports whether a number with a single point or comma can be read in English notation, where a
// point starts the decimals and a comma separates thousands. If so, it adjusts the parsed integer part and decimals
// to that reading.
func (s *size) readAsEnglish() bool {
	comma := strings.Contains(s.number, ",")
	switch {
	case s.e != "" || s.power > 0: // before a unit or exponent, only a point can separate decimals, as in 1.500GB
		return !comma
	case comma && thousandOrOne.MatchString(s.number): // 1,500 bytes cannot mean 1.5 bytes
		s.whole, s.decimals = s.whole+s.decimals, ""
		return true
	case !comma && len(s.whole) > 3:
		// A short number such as 1.5 is probably a size whose unit was forgotten. A long one such as 1234567.89 is
		// a computed number of bytes, so accept it and drop the fraction.
		s.decimals = ""
		return true
	}
	return false
}

func (s *size) malformedError() error {
	return fmt.Errorf("%.100q is not a size such as 1000, 20GB or 4TiB", s.text)
}

// checkSeparator refuses a single point or comma that could separate either decimals or thousands. Before a unit, a
// point counts as a decimal point, as in 1.5GB or 1.234GB. The exception is three digits that end in 0, as in
// 1.500GB: that could mean 1500GB, because a decimal fraction would not need the trailing zero.
func (s *size) checkSeparator() error {
	comma := strings.Contains(s.number, ",")
	unit := strings.TrimPrefix(s.text, s.number)
	switch {
	case s.e != "" || printedSize.MatchString(s.text):
	case thousandOrOne.MatchString(s.number) && (s.power == 0 || comma || strings.HasSuffix(s.number, "0")):
		small := strings.TrimSuffix(s.whole+"."+strings.TrimRight(s.decimals, "0"), ".")
		return fmt.Errorf("%q is ambiguous: it could be %s or %s%s. Write it without a separator of thousands",
			s.text, small, s.whole+s.decimals, cmp.Or(unit, " bytes"))
	case comma && s.power > 0:
		return fmt.Errorf("%q is ambiguous: a comma can stand before decimals or before thousands. Write decimals with a point: %s",
			s.text, strings.Replace(s.text, ",", ".", 1))
	}
	return nil
}

func (s *size) checkRounding() error {
	switch {
	case s.power > 0 && (s.binary || len(s.decimals) < 3*s.power):
		advice := ""
		if printedSize.MatchString(s.text) {
			advice = ". For the output of Rucio, add --human false to: rucio replica list file"
		}
		return fmt.Errorf("%q is rounded: give the size in bytes%s", s.text, advice)
	case s.e == "E" && s.exponent >= spreadsheetDigits && len(s.decimals) < s.exponent:
		return fmt.Errorf("%q has lost its last digits in a spreadsheet: format the column as a number without decimals, and save it again", s.text)
	case len(s.whole+s.decimals) == printedDigits && s.exponent > len(s.decimals):
		return fmt.Errorf("%q was rounded to %d digits: write the size with all of them", s.text, printedDigits)
	}
	return nil
}

// toBytes returns the size in bytes. A fraction of a unit, such as 1.1GiB, is rounded down.
func (s *size) toBytes() (uint64, error) {
	n, _ := new(big.Int).SetString(s.whole+s.decimals, 10)
	base := int64(1000)
	if s.binary {
		base = 1024
	}
	n.Mul(n, bigPower(10, s.exponent)).Mul(n, bigPower(base, s.power))
	n, rest := n.QuoRem(n, bigPower(10, len(s.decimals)), new(big.Int))
	switch {
	case rest.Sign() != 0 && (s.power == 0 || n.Sign() == 0):
		return 0, fmt.Errorf("%q is not a whole number of bytes", s.text)
	case !n.IsUint64():
		return 0, fmt.Errorf("%q is too large for a size in bytes", s.text)
	}
	return n.Uint64(), nil
}

func bigPower(base int64, exponent int) *big.Int {
	return new(big.Int).Exp(big.NewInt(base), big.NewInt(int64(exponent)), nil)
}

// FormatSize writes a size without rounding it, so that ParseSize returns the same number.
func FormatSize(bytes uint64) string {
	best := strconv.FormatUint(bytes, 10) + " bytes"
	for i := range len(prefixes) - 1 {
		for _, unit := range []struct {
			name  string
			bytes *big.Int
		}{{"kMGTPE"[i:i+1] + "B", bigPower(1000, i+1)}, {"KMGTPE"[i:i+1] + "iB", bigPower(1024, i+1)}} {
			number := new(big.Rat).SetFrac(new(big.Int).SetUint64(bytes), unit.bytes)
			decimals, exact := number.FloatPrec()
			if text := number.FloatString(decimals) + " " + unit.name; exact && decimals <= 2 && bytes >= unit.bytes.Uint64() && len(text) <= len(best) {
				best = text
			}
		}
	}
	return best
}

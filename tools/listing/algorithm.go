package listing

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

var (
	// algorithmTitle matches the title of a column such as checksum_type. Its group is the word for a checksum.
	algorithmTitle = regexp.MustCompile(`(?i)(sum|hash|digest).?(?:type|kind|alg|method)|^algo(?:rithm)?$`)
	checksumTitle  = regexp.MustCompile(`(?i)checksum|hash|digest|sums?$`)
	// otherAlgorithm matches the algorithms whose checksums have as many digits as one that the catalogue keeps.
	// A title "crc" does not match, because tape systems call an Adler-32 that.
	otherAlgorithm = regexp.MustCompile(`(?i)(crc.?(32|64)|crc$|xxh|blake.?[23]|sha-?3([-_]|256|sum)|sha-?512[-_/]?256|\bb[23]sum|\.b[23]$|keccak|md4)\w*`)
	keptAlgorithm  = regexp.MustCompile(`(?im)adler|md5|^(ad|md)$|` + sha256Name.String())
	sha256Name     = regexp.MustCompile(`(?i)sha[ _-]?(2[ _-]?)?256`)
)

// The other algorithms, by the number of digits that their checksums can have.
var (
	likeAdler32 = regexp.MustCompile(`(?im)crc(.?32|$)|xxh(ash)?(.?32|$)`)
	likeMD5     = regexp.MustCompile(`(?im)xxh(ash)?(.?3\b|.*128|$)|md4|blake`)
	likeSHA256  = regexp.MustCompile(`(?i)blake|b[23]sum|sha|keccak`)
)

// canProduce reports whether one of the algorithms in a text can have produced a checksum.
func canProduce(algorithms, value string) bool {
	switch digits := len(strings.TrimPrefix(value, "0x")); {
	case digits < MD5Digits:
		return likeAdler32.MatchString(algorithms)
	case digits == MD5Digits:
		return likeMD5.MatchString(algorithms)
	}
	return likeSHA256.MatchString(algorithms)
}

// algorithmColumns holds the columns of a table, or the keys of a JSON object, that may name the algorithm of one
// checksum column.
type algorithmColumns struct {
	// own have the checksum's title in theirs, as checksum_type has for checksum. loose may be about something else.
	own, loose []int
}

// findAlgorithmColumns returns the columns that may name the algorithm of the checksums in a column.
func (h *Header) findAlgorithmColumns(column int) (found algorithmColumns) {
	titles := h.Titles
	var others []string // the titles of checksums that are not read
	for n, title := range titles {
		if checksumTitle.MatchString(title) && !algorithmTitle.MatchString(title) && !h.Columns[n].Meaning.IsChecksum() {
			others = append(others, title)
		}
	}
	for n, title := range titles {
		part := algorithmTitle.FindStringSubmatch(title)
		if part == nil {
			continue
		}
		hasWord := func(other string) bool {
			return part[1] != "" && strings.Contains(strings.ToLower(other), strings.ToLower(part[1]))
		}
		switch {
		case hasWord(titles[column]):
			found.own = append(found.own, n)
		case !slices.ContainsFunc(others, hasWord):
			found.loose = append(found.loose, n)
		}
	}
	return found
}

// labelledChecksum is a checksum with everything that its entry says about its algorithm.
type labelledChecksum struct {
	title, value string
	// meaning is the title that the user gives the column, or "".
	meaning string
	// own and loose have the values of the algorithmColumns, one per line.
	own, loose string
}

// label returns the checksum in a column of a row.
func (h *Header) label(cells []string, column int) labelledChecksum {
	join := func(columns []int) string {
		var values []string
		for _, n := range columns {
			values = append(values, CellAt(cells, n))
		}
		return strings.Join(slices.DeleteFunc(values, IsUnknown), "\n")
	}

	c := &h.Columns[column]
	sum := labelledChecksum{title: h.Titles[column], value: CellAt(cells, column), own: join(c.algorithms.own), loose: join(c.algorithms.loose)}
	if c.Renamed != nil {
		sum.meaning = c.Renamed.Meaning
	}
	return sum
}

// String returns the checksum and its labels, one per line, so that no match spans two of them.
func (c labelledChecksum) String() string {
	return c.title + "\n" + c.value + "\n" + c.own + "\n" + c.loose
}

// otherAlgorithm returns the algorithm of a checksum that is said to be only of one that the catalogue does not keep,
// and otherwise "". isKnown is false if the result is only the text of a column such as checksum_type.
func (c labelledChecksum) otherAlgorithm() (name string, isKnown bool) {
	isPlain := c.own+c.loose == "" && MeaningOf(c.title) != NoMeaning && !strings.Contains(c.value, ":")
	if isPlain || IsUnknown(c.value) || keptAlgorithm.MatchString(c.String()) {
		return "", false
	}

	if !canProduce(c.loose, c.value) {
		c.loose = "" // the column is about something else
	}
	if other := otherAlgorithm.FindString(strings.TrimSpace(c.String())); other != "" {
		return other, true
	}

	if keptAlgorithm.MatchString(c.meaning) {
		return "", false
	}
	return c.own, false
}

var adler32Name = regexp.MustCompile(`(?im)adler|^ad(:|$)`)

func (c labelledChecksum) namesAdler32() bool {
	return adler32Name.MatchString(c.String() + "\n" + c.meaning)
}

// CheckAlgorithms refuses a row with a checksum that is said to be only of an algorithm that the catalogue does not
// keep. It reports whether a checksum has the digits of a SHA-256, and a label says that it is one.
func (h *Header) CheckAlgorithms(cells []string) (calledSHA256 bool, err error) {
	for at := range h.Columns {
		if !h.Columns[at].Meaning.IsChecksum() {
			continue
		}

		sum := h.label(cells, at)
		switch other, isKnown := sum.otherAlgorithm(); {
		case other == "":
			calledSHA256 = calledSHA256 || (ParseSHA256(sum.value) != "" && NamesSHA256(sum.String()+"\n"+sum.meaning))
		case isKnown:
			return false, fmt.Errorf("the checksum is a %s, which the catalogue does not keep: leave it out with %s", other, ColumnFlag(sum.title, ""))
		default:
			return false, fmt.Errorf("the type of the checksum is %.100q, and the catalogue keeps only adler32, md5 and sha256: leave it out with %s, or name its algorithm, as in %s",
				other, ColumnFlag(sum.title, ""), ColumnFlag(sum.title, kindMD5))
		}
	}
	return calledSHA256, nil
}

// NamesSHA256 reports whether a text has the name of the algorithm SHA-256.
func NamesSHA256(text string) bool { return sha256Name.MatchString(text) }

// sha256Comment matches a comment that names the algorithm SHA-256.
var sha256Comment = regexp.MustCompile(`(?m)^#.*` + sha256Name.String())

// HasSHA256Comment reports whether a comment at the beginning of a listing names the algorithm SHA-256.
func HasSHA256Comment(head []byte) bool { return sha256Comment.Match(head) }

// NamesOtherAlgorithm reports whether the file name of a list, such as B2SUMS, says that its checksums are of an
// algorithm that the catalogue does not keep.
func NamesOtherAlgorithm(list string) bool {
	return otherAlgorithm.MatchString(filepath.Base(list)) && !keptAlgorithm.MatchString(filepath.Base(list))
}

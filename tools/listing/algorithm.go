package listing

import (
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

// AlgorithmColumns holds the columns of a table, or the keys of a JSON object, that may name the algorithm of one
// checksum column.
type AlgorithmColumns struct {
	// own have the checksum's title in theirs, as checksum_type has for checksum. loose may be about something else.
	own, loose []int
}

// FindAlgorithmColumns returns the columns that may name the algorithm of the checksums in a column. isRead
// reports whether a column is read as a checksum.
func FindAlgorithmColumns(titles []string, column int, isRead func(column int) bool) (found AlgorithmColumns) {
	var others []string // the titles of checksums that are not read
	for n, title := range titles {
		if checksumTitle.MatchString(title) && !algorithmTitle.MatchString(title) && !isRead(n) {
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

// LabelledChecksum is a checksum with everything that its entry says about its algorithm.
type LabelledChecksum struct {
	Title, Value string
	// Meaning is the title that the user gives the column, or "".
	Meaning string
	// own and loose have the values of the AlgorithmColumns, one per line.
	own, loose string
}

// Label returns the checksum in a column of an entry. cell returns the entry's value in a column.
func (a AlgorithmColumns) Label(titles []string, column int, cell func(column int) string) LabelledChecksum {
	join := func(columns []int) string {
		var values []string
		for _, n := range columns {
			values = append(values, cell(n))
		}
		return strings.Join(slices.DeleteFunc(values, IsUnknown), "\n")
	}
	return LabelledChecksum{Title: titles[column], Value: cell(column), own: join(a.own), loose: join(a.loose)}
}

// String returns the checksum and its labels, one per line, so that no match spans two of them.
func (c LabelledChecksum) String() string {
	return c.Title + "\n" + c.Value + "\n" + c.own + "\n" + c.loose
}

// OtherAlgorithm returns the algorithm of a checksum that is said to be only of one that the catalogue does not keep,
// and otherwise "". isKnown is false if the result is only the text of a column such as checksum_type.
func (c LabelledChecksum) OtherAlgorithm() (name string, isKnown bool) {
	if IsUnknown(c.Value) || keptAlgorithm.MatchString(c.String()) {
		return "", false
	}

	if !canProduce(c.loose, c.Value) {
		c.loose = "" // the column is about something else
	}
	if other := otherAlgorithm.FindString(strings.TrimSpace(c.String())); other != "" {
		return other, true
	}

	if keptAlgorithm.MatchString(c.Meaning) {
		return "", false
	}
	return c.own, false
}

// IsCalledSHA256 reports whether the value has the digits of a SHA-256, and a label says that it is one.
func (c LabelledChecksum) IsCalledSHA256() bool {
	return ParseSHA256(c.Value) != "" && NamesSHA256(c.String()+"\n"+c.Meaning)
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

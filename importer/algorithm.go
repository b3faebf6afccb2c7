package importer

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/internal/files/listing"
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
	case digits < md5Digits:
		return likeAdler32.MatchString(algorithms)
	case digits == md5Digits:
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

// findAlgorithmColumns returns the columns that may name the algorithm of the checksums in a column. isImported
// reports whether the import reads a column as a checksum.
func findAlgorithmColumns(titles []string, column int, isImported func(column int) bool) (found algorithmColumns) {
	var others []string // the titles of checksums that are not imported
	for n, title := range titles {
		if checksumTitle.MatchString(title) && !algorithmTitle.MatchString(title) && !isImported(n) {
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
	// meaning is the title that Config.Columns gives the column, or "".
	meaning string
	// own and loose have the values of the algorithmColumns, one per line.
	own, loose string
}

// label returns the checksum in a column of an entry. cell returns the entry's value in a column.
func (a algorithmColumns) label(titles []string, column int, renamed *renaming, cell func(column int) string) labelledChecksum {
	join := func(columns []int) string {
		var values []string
		for _, n := range columns {
			values = append(values, cell(n))
		}
		return strings.Join(slices.DeleteFunc(values, listing.IsUnknown), "\n")
	}
	c := labelledChecksum{title: titles[column], value: cell(column), own: join(a.own), loose: join(a.loose)}
	if renamed != nil {
		c.meaning = renamed.meaning
	}
	return c
}

// String returns the checksum and its labels, one per line, so that no match spans two of them.
func (c labelledChecksum) String() string {
	return c.title + "\n" + c.value + "\n" + c.own + "\n" + c.loose
}

// checkAlgorithm refuses a checksum that is said to be only of an algorithm that the catalogue does not keep.
func (c labelledChecksum) checkAlgorithm() error {
	if listing.IsUnknown(c.value) || keptAlgorithm.MatchString(c.String()) {
		return nil
	}
	if !canProduce(c.loose, c.value) {
		c.loose = "" // the column is about something else
	}
	if other := otherAlgorithm.FindString(strings.TrimSpace(c.String())); other != "" {
		return fmt.Errorf("the checksum is a %s, which the catalogue does not keep: leave it out with %s", other, columnFlag(c.title, ""))
	}
	if c.own != "" && !keptAlgorithm.MatchString(c.meaning) {
		return fmt.Errorf("the type of the checksum is %.100q, and the catalogue keeps only adler32, md5 and sha256: leave it out with %s, or name its algorithm, as in %s",
			c.own, columnFlag(c.title, ""), columnFlag(c.title, kindMD5))
	}
	return nil
}

// isCalledSHA256 reports whether the value has the digits of a SHA-256, and a label says that it is one.
func (c labelledChecksum) isCalledSHA256() bool {
	return parseSHA256(c.value) != "" && sha256Name.MatchString(c.String()+"\n"+c.meaning)
}

// namesOtherAlgorithm reports whether the file name of a list, such as B2SUMS, says that its checksums are of an
// algorithm that the catalogue does not keep.
func namesOtherAlgorithm(list string) bool {
	return otherAlgorithm.MatchString(filepath.Base(list)) && !keptAlgorithm.MatchString(filepath.Base(list))
}

// warnOfUnnamedSHA256 warns once per list if only the number of digits shows that its checksums are SHA-256s.
func (r *importRun) warnOfUnnamedSHA256(i *item) {
	list := r.sources[i.source].Name
	if i.file.SHA256 != "" && !i.calledSHA256 && !sha256Name.MatchString(filepath.Base(list)) {
		r.addWarning(i, list+" does not name its algorithm, so its checksums of 64 digits are stored as SHA-256: "+
			"if they are of another algorithm, such as BLAKE2 or SHA-3, the files will count as damaged", "")
	}
}

package listing

import (
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// Separators lists the characters that may separate the cells of a row. Rucio's commands print tables with |.
const Separators = ",;\t|"

// Meaning says what a column of a table holds. The import and the storage check share these meanings.
type Meaning int

// The meanings of titles.
const (
	NoMeaning Meaning = iota
	Scope
	Name
	DID
	Size
	Checksum // of the algorithm that its digits or its prefix show
	MD5
	SHA256
	RSE
	Replica // state, RSE and PFN, as Rucio's commands print them
	State
	PFN
	Path
	Created
	Dataset
	// File and URL have spare titles, which count only if no other column says the same. Many tables use them for
	// something else than the place of a file.
	File
	URL
)

const (
	titleFile = "file"
	titleURL  = "url"
)

// IsChecksum reports whether a column with this meaning has checksums.
func (m Meaning) IsChecksum() bool { return m == Checksum || m == MD5 || m == SHA256 }

// isStored reports whether a title alone shows that a column is for the import. A SHA-256 may be metadata too.
func (m Meaning) isStored() bool { return m != NoMeaning && m != SHA256 && m != File && m != URL }

// meanings has the known titles, reduced to lower-case letters and digits.
var meanings = map[string]Meaning{
	"scope":           Scope,
	"name":            Name,
	"filename":        Name,
	"lfn":             Name,
	"did":             DID,
	"scopename":       DID,
	"bytes":           Size,
	"size":            Size,
	"filesize":        Size,
	"sizebytes":       Size,
	"sizeinbytes":     Size,
	"checksum":        Checksum,
	"adler32":         Checksum, // also accepts an MD5, which its 32 digits identify
	"md5":             MD5,
	"md5sum":          MD5,
	"rse":             RSE,
	"rsereplica":      Replica, // RSE: REPLICA
	"statersereplica": Replica, // (STATE) RSE: REPLICA
	"state":           State,
	"pfn":             PFN,
	"path":            Path,
	"createdat":       Created,
	"dataset":         Dataset,
}

var sha256Title = regexp.MustCompile(`^(?i)(checksum[ _-]?)?sha[ _-]?256([ _-]?(sum|checksum|hash))?$`)

// MeaningOf returns the meaning of a title that is not a spare one, in any case and with any punctuation.
func MeaningOf(title string) Meaning {
	if sha256Title.MatchString(title) {
		return SHA256
	}

	return meanings[strings.Map(func(r rune) rune {
		if isLetterOrDigit(r) {
			return unicode.ToLower(r)
		}
		return -1
	}, title)]
}

func isLetterOrDigit(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) }

// HasText reports whether a cell has a letter or a digit.
func HasText(cell string) bool { return strings.ContainsFunc(cell, isLetterOrDigit) }

var rowCount = regexp.MustCompile(`^\([0-9]+ rows?\)$`)

// isDecoration reports whether a row is blank, a border line, or the total that Rucio's commands and psql print below
// a table.
func isDecoration(cells []string, separator rune) bool {
	if !slices.ContainsFunc(cells, HasText) {
		return true
	}

	isRucioTotal := separator == '|' && strings.HasPrefix(CellAt(cells, 0), "Total ")
	return len(cells) == 1 && (isRucioTotal || rowCount.MatchString(CellAt(cells, 0)))
}

var totalsLabel = regexp.MustCompile(`^(?i:(?:grand |sub)?totals?(?: size| bytes)?|sum|(?:gesamt|zwischen)?summe|gesamt):?$`)

// IsTotalsLabel reports whether a cell is the label of a spreadsheet's row of totals.
func IsTotalsLabel(cell string) bool { return totalsLabel.MatchString(cell) }

package importer

import (
	"cmp"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"unicode"

	"github.com/dapple-catalogue/dapple/internal/text/units"
)

// column describes how the cells of one table column are parsed.
type column struct {
	kind string // what the column holds, such as columnName or columnPath; "" if no check needs to know
	set  func(*line, string) error
}

// The kinds of columns.
const (
	columnName     = "name"
	columnSize     = "size"
	columnRSE      = "RSE"
	columnPFN      = "PFN"
	columnChecksum = "checksum"
	// columnSHA256 has no parser, because it may be metadata too.
	columnSHA256 = "SHA-256"
	// columnPath holds a file's path. If the table has no name column, the path is also the file's name.
	columnPath = "path"
)

// columns maps the known column titles, reduced to lower-case letters and digits, to their parsers.
var columns = map[string]column{
	"scope":           {"", func(l *line, cell string) error { return setIfConsistent(&l.Scope, cell) }},
	"name":            {columnName, setName},
	"filename":        {columnName, setName},
	"lfn":             {columnName, setName},
	"did":             {columnName, setDID},
	"scopename":       {columnName, setDID},
	"bytes":           {columnSize, setSize},
	"size":            {columnSize, setSize},
	"filesize":        {columnSize, setSize},
	"sizebytes":       {columnSize, setSize},
	"sizeinbytes":     {columnSize, setSize},
	"checksum":        {columnChecksum, setChecksum("")},
	"adler32":         {columnChecksum, setChecksum("")}, // also accepts an MD5, which its 32 digits identify
	"md5":             {columnChecksum, setChecksum(kindMD5)},
	"md5sum":          {columnChecksum, setChecksum(kindMD5)},
	"rse":             {columnRSE, setRSE},
	"rsereplica":      {columnRSE, setListedRSE}, // the title "RSE: REPLICA" in the output of Rucio's commands
	"statersereplica": {columnRSE, setListedRSE}, // the title "(STATE) RSE: REPLICA" in the output of Rucio's commands
	"state":           {"", func(l *line, cell string) error { return setIfConsistent(&l.State, strings.ToUpper(cell)) }},
	"pfn":             {columnPFN, func(l *line, cell string) error { return setIfConsistent(&l.PFN, cell) }},
	"path":            {columnPath, func(l *line, cell string) error { return setIfConsistent(&l.Path, cell) }},
	"createdat":       {"", func(l *line, cell string) error { return setIfConsistent(&l.Created, cell) }},
	"dataset":         {"", func(l *line, cell string) error { return setIfConsistent(&l.dataset, cell) }},
}

// columnOf returns the column with a title, in any case and with any punctuation.
func columnOf(title string) (column, bool) {
	c, known := columns[strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			return unicode.ToLower(r)
		}
		return -1
	}, title)]
	return c, known
}

func setName(l *line, cell string) error { return setIfConsistent(&l.Name, cell) }
func setDID(l *line, cell string) error  { return setIfConsistent(&l.DID, cell) }
func setRSE(l *line, cell string) error  { return setIfConsistent(&l.RSE, cell) }

func setSize(l *line, cell string) error {
	size, err := units.ParseFileSize(cell)
	if err != nil {
		return err
	}
	return setIfConsistent(&l.Bytes, sizeText(strconv.FormatUint(size, 10)))
}

func setChecksum(kind string) func(*line, string) error {
	return func(l *line, cell string) error {
		if sum := parseSHA256(cell); sum != "" && kind == "" {
			return setIfConsistent(&l.sha256, sum)
		}
		adler32, md5, err := parseChecksum(kind, cell)
		if fullAdler32(adler32) == fullAdler32(l.Adler32) {
			adler32 = ""
		}
		return cmp.Or(err, setIfConsistent(&l.MD5, md5), setIfConsistent(&l.Adler32, adler32))
	}
}

// listedReplica matches a replica as Rucio's commands print it. The state appears only if all states were requested.
var listedReplica = regexp.MustCompile(`^(?:\(([A-Z_]+)\) )?([^ :]+): (\S+)$`)

func setListedRSE(l *line, cell string) error {
	part := listedReplica.FindStringSubmatch(cell)
	if part == nil {
		return fmt.Errorf("%q is not RSE: PFN", cell)
	}
	l.State, l.RSE, l.PFN, l.listed = part[1], part[2], part[3], true
	return nil
}

package importer

import (
	"cmp"
	"encoding/json"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"unicode"

	"github.com/dapple-catalogue/dapple/internal/text/units"
)

// column describes how the cells of one table column are parsed.
type column struct {
	about string // "" for a column that needs no checks of its own
	set   func(*line, string) error
}

// The kinds of columns.
const (
	aboutName     = "name"
	aboutSize     = "size"
	aboutRSE      = "RSE"
	aboutChecksum = "checksum"
	aboutPath     = "path" // which is the name too, if the table has none
)

// columns maps the known column titles, reduced to lower-case letters and digits, to their parsers.
var columns = map[string]column{
	"scope":           {"", func(l *line, cell string) error { return agree(&l.Scope, cell) }},
	"name":            {aboutName, setName},
	"filename":        {aboutName, setName},
	"lfn":             {aboutName, setName},
	"did":             {aboutName, setDID},
	"scopename":       {aboutName, setDID},
	"bytes":           {aboutSize, setSize},
	"size":            {aboutSize, setSize},
	"filesize":        {aboutSize, setSize},
	"sizebytes":       {aboutSize, setSize},
	"sizeinbytes":     {aboutSize, setSize},
	"checksum":        {aboutChecksum, setChecksum("")},
	"adler32":         {aboutChecksum, setChecksum("")}, // 32 digits can only be an MD5
	"md5":             {aboutChecksum, setChecksum(kindMD5)},
	"md5sum":          {aboutChecksum, setChecksum(kindMD5)},
	"rse":             {aboutRSE, setRSE},
	"rsereplica":      {aboutRSE, setListedRSE}, // RSE: REPLICA
	"statersereplica": {aboutRSE, setListedRSE}, // (STATE) RSE: REPLICA
	"state":           {"", func(l *line, cell string) error { return agree(&l.State, strings.ToUpper(cell)) }},
	"pfn":             {"", func(l *line, cell string) error { return agree(&l.PFN, cell) }},
	"path":            {aboutPath, func(l *line, cell string) error { return agree(&l.Path, cell) }},
	"createdat":       {"", func(l *line, cell string) error { return agree(&l.Created, cell) }},
	"dataset":         {"", func(l *line, cell string) error { return agree(&l.dataset, cell) }},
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

func setName(l *line, cell string) error { return agree(&l.Name, cell) }
func setDID(l *line, cell string) error  { return agree(&l.DID, cell) }
func setRSE(l *line, cell string) error  { return agree(&l.RSE, cell) }

func setSize(l *line, cell string) error {
	size, err := units.ParseFileSize(cell)
	if err != nil {
		return err
	}
	return agree(&l.Bytes, json.Number(strconv.FormatUint(size, 10)))
}

func setChecksum(kind string) func(*line, string) error {
	return func(l *line, cell string) error {
		adler32, md5, err := parseChecksum(kind, cell)
		if fullAdler32(adler32) == fullAdler32(l.Adler32) {
			adler32 = ""
		}
		return cmp.Or(err, agree(&l.MD5, md5), agree(&l.Adler32, adler32))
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

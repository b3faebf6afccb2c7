package importer

import (
	"cmp"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/dapple-catalogue/dapple/internal/units"
	"github.com/dapple-catalogue/dapple/tools/listing"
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

// columns has the parser for each meaning of a title.
var columns = map[listing.Meaning]column{
	listing.Scope:    {"", func(l *line, cell string) error { return setIfConsistent(&l.Scope, cell) }},
	listing.Name:     {columnName, setName},
	listing.DID:      {columnName, setDID},
	listing.Size:     {columnSize, setSize},
	listing.Checksum: {columnChecksum, setChecksum("")},
	listing.MD5:      {columnChecksum, setChecksum(listing.KindMD5)},
	listing.RSE:      {columnRSE, setRSE},
	listing.Replica:  {columnRSE, setListedRSE},
	listing.State:    {"", func(l *line, cell string) error { return setIfConsistent(&l.State, strings.ToUpper(cell)) }},
	listing.PFN:      {columnPFN, func(l *line, cell string) error { return setIfConsistent(&l.PFN, cell) }},
	listing.Path:     {columnPath, func(l *line, cell string) error { return setIfConsistent(&l.Path, cell) }},
	listing.Created:  {"", func(l *line, cell string) error { return setIfConsistent(&l.Created, cell) }},
	listing.Dataset:  {"", func(l *line, cell string) error { return setIfConsistent(&l.dataset, cell) }},
}

// columnOf returns the column with a title, if the title has a parser.
func columnOf(title string) (column, bool) {
	c, known := columns[listing.MeaningOf(title)]
	return c, known
}

func isSHA256Title(title string) bool { return listing.MeaningOf(title) == listing.SHA256 }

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
		if sum := listing.ParseSHA256(cell); sum != "" && kind == "" {
			return setIfConsistent(&l.sha256, sum)
		}
		adler32, md5, err := listing.ParseChecksum(kind, cell)
		if listing.FullAdler32(adler32) == listing.FullAdler32(l.Adler32) {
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

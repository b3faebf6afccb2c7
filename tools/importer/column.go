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

// set stores a cell in the field for its meaning. A SHA-256 has no such field, because it may be metadata too.
func (l *line) set(meaning listing.Meaning, cell string) error {
	switch meaning {
	case listing.Scope:
		return setIfConsistent(&l.Scope, cell)
	case listing.Name, listing.File, listing.URL:
		l.nameIsPath = meaning != listing.Name
		return setIfConsistent(&l.Name, cell)
	case listing.DID:
		return setIfConsistent(&l.DID, cell)
	case listing.Size:
		return setSize(l, cell)
	case listing.Checksum, listing.MD5:
		return setChecksum(l, meaning, cell)
	case listing.RSE:
		return setIfConsistent(&l.RSE, cell)
	case listing.Replica:
		return setListedRSE(l, cell)
	case listing.State:
		return setIfConsistent(&l.State, strings.ToUpper(cell))
	case listing.PFN:
		return setIfConsistent(&l.PFN, cell)
	case listing.Path:
		return setIfConsistent(&l.Path, cell)
	case listing.Created:
		return setIfConsistent(&l.Created, cell)
	case listing.Dataset:
		return setIfConsistent(&l.dataset, cell)
	default:
		return nil
	}
}

func setSize(l *line, cell string) error {
	size, err := units.ParseFileSize(cell)
	if err != nil {
		return err
	}
	return setIfConsistent(&l.Bytes, sizeText(strconv.FormatUint(size, 10)))
}

func setChecksum(l *line, meaning listing.Meaning, cell string) error {
	adler32, md5, sha256, err := listing.ParseCell(meaning, cell)
	if listing.FullAdler32(adler32) == listing.FullAdler32(l.Adler32) {
		adler32 = ""
	}
	return cmp.Or(err, setIfConsistent(&l.MD5, md5), setIfConsistent(&l.Adler32, adler32), setIfConsistent(&l.sha256, sha256))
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

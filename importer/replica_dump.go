package importer

import (
	"cmp"
	"errors"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/dump"
	"github.com/dapple-catalogue/dapple/internal/files/listing"
)

func isTime(text string) bool {
	for _, layout := range [...]string{dump.TimeLayout, time.DateTime, time.RFC3339} {
		if _, err := time.Parse(layout, text); err == nil {
			return true
		}
	}
	return false
}

// parseDumped reads a line of one of Rucio's replica dumps: a file with one replica.
func parseDumped(text string) (*item, error) {
	r, err := dump.ParseReplica(text)
	if err != nil {
		return nil, err
	}
	if r.Scope == "" || r.Name == "" || r.RSE == "" {
		return nil, errors.New("RSE, scope and name are required")
	}
	i := &item{file: client.NewFile{Scope: r.Scope, Name: r.Name, Bytes: r.Bytes}, dumped: true}
	adler32, md5, err := listing.ParseChecksum("", r.Checksum)
	if err = cmp.Or(err, listing.CheckShortAdler32(adler32, r.Bytes)); err != nil {
		return nil, err
	}
	i.file.Adler32, i.file.MD5 = listing.FullAdler32(adler32), md5
	// Ignore a creation time that does not parse: some programs that write dumps put a dash or a number in that
	// column.
	if isTime(r.Created) {
		i.setCreated(r.Created)
	}
	state, known := stateLetter(r.State)
	if !known {
		return nil, errors.New("no state " + r.State)
	}
	i.replicas = []replica{{rse: r.RSE, state: state, path: r.Path}}
	return i, nil
}

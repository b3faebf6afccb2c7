package importer

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/dump"
	"github.com/dapple-catalogue/dapple/tools/listing"
)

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
	i.setCreated(r.Created)
	state, known := stateLetter(r.State)
	if !known {
		return nil, errors.New("no state " + r.State)
	}
	i.replicas = []replica{{rse: r.RSE, state: state, path: r.Path}}
	if listing.IsURL(r.Path) {
		i.replicas[0].url, i.replicas[0].path = &replicaURL{Location: listing.ReadLocation(r.Path)}, ""
	}
	return i, nil
}

// checkDumpedTime removes a creation time that the cluster would refuse from a line of a dump. Unlike a table, a dump
// has no header with which the user could leave that column out.
func (r *importRun) checkDumpedTime(i *item) {
	if i.badDate != nil {
		r.dropDumpedTime(i, i.badDate.Error())
		return
	}

	text, isGiven := i.file.Meta["created_at"].(string)
	if !isGiven {
		return
	}

	at, _ := time.Parse(apiTimeLayout, text) // fails only for a year outside 0 to 9999, and zero is out of range too
	if at.UnixMicro() <= 0 || at.After(time.Now()) {
		r.dropDumpedTime(i, fmt.Sprintf("created_at: %s is not between 1970 and now", text))
	}
}

func (r *importRun) dropDumpedTime(i *item, reason string) {
	i.file.Meta, i.badDate = nil, nil
	r.addWarning(i, "creation times in the dump are unreadable or out of range, so these files get the time of the import", reason)
}

// hasRefusedTime reports whether the cluster has refused a line of a dump for its creation time, which is the only
// metadata of such a line. The cluster's clock may be behind that of this host.
func hasRefusedTime(i *item, added client.Added) bool {
	return i.dumped && i.file.Meta != nil && added.Class == "InvalidMetadata"
}

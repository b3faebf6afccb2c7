package storagecheck

import (
	"cmp"
	"fmt"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/tools/endpoint"
	"github.com/dapple-catalogue/dapple/tools/listing"
)

// listingHosts finds out whether a listing file describes several storages. The check cannot filter by host, because
// a listing may use another name of the storage than the RSE's protocols do. So one foreign host may have all rows.
type listingHosts struct {
	// own has the hosts of the RSE's protocols, which count as one.
	own map[string]bool
	// firstOwn and foreign are the first host of each kind in the listing, and plainPath is its first path without a host.
	firstOwn, foreign, plainPath string
	// reliesOnForeign is set if a URL at the foreign host is in the first column for paths. Otherwise those URLs may be
	// an optional column of sources.
	reliesOnForeign bool
	// areSeveral is set once the rows have shown a second storage.
	areSeveral bool
}

func newListingHosts(protocols []client.Protocol) listingHosts {
	own := map[string]bool{}
	for i := range protocols {
		p := &protocols[i]
		if p.Scheme != "file" {
			address := listing.Location{Scheme: p.Scheme, Host: endpoint.Host(p), Port: p.Port}
			own[address.Server()] = true
		}
	}
	return listingHosts{own: own}
}

// screenHost returns an error for the first row of a second storage, because a file at a mirror would hide a lost file.
func (c *check) screenHost(r *listing.Row) error {
	if c.hosts.areSeveral {
		return nil
	}

	cause := c.noteHost(r)
	if cause == "" {
		return nil
	}

	c.hosts.areSeveral = true
	doubt := "the listing has several hosts, " + cause + ", so a file at one could hide a lost file at another: " +
		"remove the rows of other storages. In a table with both paths and the URLs of their sources, ignore the URLs with --column 'TITLE='"
	if !c.Lenient {
		return fmt.Errorf("%s. If all hosts serve the same storage, check with --no-strict", doubt)
	}

	c.doubts.add(r.Line, doubt)
	return nil
}

// noteHost records the storage of a row. It describes the conflict with earlier rows, or returns "" if there is none.
func (c *check) noteHost(r *listing.Row) string {
	hosts := &c.hosts
	isNoFile := r.IsDir || (r.Refusal != nil && !c.Lenient)

	switch {
	case r.Origin == "" && isNoFile:
	case r.Origin == "":
		hosts.plainPath = cmp.Or(hosts.plainPath, r.Path)
	case hosts.own[r.Origin]:
		hosts.firstOwn = cmp.Or(hosts.firstOwn, r.Origin)
	case hosts.foreign != "" && hosts.foreign != r.Origin:
		return fmt.Sprintf("such as %.100q and %.100q", hosts.foreign, r.Origin)
	default:
		hosts.foreign = r.Origin
		hosts.reliesOnForeign = hosts.reliesOnForeign || r.Server() != ""
	}

	switch {
	case hosts.foreign != "" && hosts.firstOwn != "":
		return fmt.Sprintf("such as the RSE's own %.100q and the foreign %.100q", hosts.firstOwn, hosts.foreign)
	case hosts.reliesOnForeign && hosts.plainPath != "":
		return fmt.Sprintf("such as the foreign %.100q beside the plain path %.100q", hosts.foreign, hosts.plainPath)
	}
	return ""
}

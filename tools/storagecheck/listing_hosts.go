package storagecheck

import (
	"fmt"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/tools/listing"
)

// listingHosts finds out whether the URLs in a listing file have several hosts. The check cannot filter by host,
// because a listing may use another name of the storage than the RSE's protocols do.
type listingHosts struct {
	first string
	// own has the hosts of the RSE's protocols, which count as one.
	own map[string]bool
	// areSeveral is set once a row has had another host.
	areSeveral bool
}

func newListingHosts(protocols []client.Protocol) listingHosts {
	own := map[string]bool{}
	for i := range protocols {
		p := &protocols[i]
		if p.Scheme != "file" {
			address := listing.Location{Scheme: p.Scheme, Host: strings.ToLower(p.Hostname), Port: p.Port}
			own[address.Server()] = true
		}
	}
	return listingHosts{own: own}
}

// screenHost returns an error for the first row with a second host, because a file at a mirror would hide a lost file.
func (c *check) screenHost(r *listing.Row) error {
	hosts := &c.hosts
	switch {
	case r.Origin == "", r.Origin == hosts.first, hosts.areSeveral, hosts.own[r.Origin] && hosts.own[hosts.first]:
		return nil
	case hosts.first == "":
		hosts.first = r.Origin
		return nil
	}

	hosts.areSeveral = true
	doubt := fmt.Sprintf("the listing has several hosts, such as %.100q and %.100q, so a file at one could hide a lost file at another: "+
		"remove the rows of other storages, or ignore a column of sources with --column 'TITLE='", hosts.first, r.Origin)
	if !c.Lenient {
		return fmt.Errorf("%s. If all hosts serve the same storage, check with --no-strict", doubt)
	}

	c.doubts.add(r.Line, doubt)
	return nil
}

package storagecheck

import (
	"fmt"

	"github.com/dapple-catalogue/dapple/tools/listing"
)

// listingHosts finds out whether the URLs in a listing file have several hosts. The check cannot filter by host,
// because a listing may use another name of the storage than the RSE's protocols do.
type listingHosts struct {
	first string
	// isOwn is set if the first host is in one of the RSE's protocols. All such hosts count as one.
	isOwn bool
	// areSeveral is set once a row has had another host.
	areSeveral bool
}

// screenHost returns an error for the first row with a second host, because a file at a mirror would hide a lost file.
// isOwn says whether the row's URL is in the RSE's folder.
func (c *check) screenHost(r *listing.Row, isOwn bool) error {
	hosts := &c.hosts
	switch {
	case r.Origin == "", r.Origin == hosts.first, hosts.areSeveral, isOwn && hosts.isOwn:
		return nil
	case hosts.first == "":
		hosts.first, hosts.isOwn = r.Origin, isOwn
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

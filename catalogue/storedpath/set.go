package storedpath

import (
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/unicode15"
)

// Set is a set of stored files. For each location, it has the results of namedHost.
type Set map[location][]string

// Add adds the file at a path of an RSE, with its address under each protocol. It reports whether the set had none of
// these addresses.
func (s Set) Add(element *rse.RSE, path string) bool {
	isNew, locations := true, make([]location, len(element.Protocols))
	for i := range element.Protocols {
		p := &element.Protocols[i]
		locations[i] = locationOf(p.PFN(path))
		host := namedHost(p)
		if slices.ContainsFunc(s[locations[i]], func(other string) bool { return host == other || host == "" || other == "" }) {
			isNew = false
		}
	}
	for i, at := range locations {
		s[at] = append(s[at], namedHost(&element.Protocols[i]))
	}
	return isNew
}

// namedHost returns the host of a file:// protocol, or "" if its folder may be on any host. Two hosts have their own
// disks and movers, so one path is two files there. For other protocols it returns "", because a location has the host.
func namedHost(p *rse.Protocol) string {
	host := unicode15.ToLower(p.Host())
	if !strings.EqualFold(p.Scheme, "file") || host == "localhost" || host == "127.0.0.1" {
		return ""
	}
	return host
}

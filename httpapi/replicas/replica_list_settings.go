package replicas

import (
	"cmp"
	"encoding/json"
	"strconv"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/query"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/rseattr"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

// maxSiteName is the maximum length of a client's site name for which a node looks up that site's caching proxy in
// the /config options. It bounds the size of the keys that clients can make a node look up.
const maxSiteName = 250

// readOptions reads the /config options that affect a replica list: the caching proxy of the client's site, and the
// lifetime of signed URLs. The node keeps both in memory.
func (l *replicaListing) readOptions(v kv.View, signs bool) (err error) {
	if l.cacheSite != "" && len(l.cacheSite) <= maxSiteName && l.query.Domain != rse.DomainLAN {
		if l.cache, err = siteCache(v, l.cacheSite); err != nil {
			return err
		}
	}
	if !signs || !l.signsByDefault {
		return nil
	}
	value, err := kv.GetOption(v, kv.OptionSignatureLifetime)
	if seconds, notNumber := strconv.ParseInt(value, 10, 64); notNumber == nil {
		l.signedFor = seconds
	}
	return err
}

// listOfUnknownDIDs decides the result of a bulk lookup whose DIDs are all unknown: the error notFound, or an empty
// list if the option rseattr.OptionEmptyList is set. A protobuf response always has the error. Rucio has no such
// format, and the Go client, which uses it, promises the error to our commands and to other programs.
func (l *replicaListing) listOfUnknownDIDs(v kv.View, notFound error) (*query.ReplicaList, error) {
	if l.contentType == edge.TypeReplicas {
		return nil, notFound
	}
	value, err := kv.GetOption(v, rseattr.OptionEmptyList)
	if value != "true" && value != "1" {
		return nil, cmp.Or(err, notFound)
	}
	return query.NewReplicaList(v, query.ReplicaQuery{})
}

// siteCache returns the prefix that routes a PFN through a site's cache, or "" if the site has none.
func siteCache(v kv.View, site string) (string, error) {
	value, err := kv.GetOption(v, kv.OptionSiteCache+site)
	if err != nil || !strings.HasPrefix(value, `"`) {
		return "", err
	}
	var address string
	if err := json.Unmarshal([]byte(value), &address); err != nil || address == "" {
		return "", err
	}
	return "root://" + address + "//", nil
}

// applySettings rewrites a file's sorted PFNs. It prepends the address of the client site's caching proxy, and
// appends the options that turn off multi-range HTTP requests at RSEs with the multirange attribute.
func (l *replicaListing) applySettings(pfns []query.ListedPFN) {
	// Some PFNs get options appended below. Omit those in protobuf responses, whose clients would take them for a
	// part of the file's path.
	changed, hasOptions := false, l.contentType != edge.TypeReplicas
	for i := range pfns {
		p := &pfns[i]
		if l.cache != "" && isCached(p, l.cacheSite) {
			changed, p.PFN = true, l.cache+p.PFN
		}
		if !hasOptions {
			continue
		}
		if value, found := p.RSE.Attribute(query.AttributeMultirange); found {
			// The attribute's value is the number of connections that the client should open. As in Rucio, anything
			// but a positive number counts as 1.
			connections, _ := strconv.Atoi(value)
			changed, p.PFN = true, p.PFN+"&#multirange=false&nconnections="+strconv.Itoa(max(connections, 1))
		}
	}
	if changed {
		query.MarkRepeated(pfns)
	}
}

// uncachedHosts are the object stores whose PFNs Rucio never routes through a site's caching proxy, which drops signatures.
var uncachedHosts = [...]string{"storage.googleapis.com", "atlas-google-cloud.cern.ch", "amazonaws.com"}

// isCached reports whether clients at clientSite read a PFN through that site's caching proxy.
func isCached(p *query.ListedPFN, clientSite string) bool {
	scheme, _, _ := strings.Cut(p.PFN, ":")
	if p.Domain == rse.DomainLAN || scheme != "root" && scheme != "http" && scheme != "https" {
		return false
	}
	for _, host := range uncachedHosts {
		if strings.Contains(strings.ToLower(p.Host), host) {
			return false
		}
	}
	site, _ := p.RSE.Attribute(rse.AttributeSite)
	return site != clientSite
}

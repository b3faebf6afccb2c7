package replicas

import (
	"net/http"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/query"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

// redirectListing parses a request for the replicas of one DID. schemes is the default if the client
// names no schemes.
func redirectListing(req *edge.Request, contentType string, schemes []string) (*replicaListing, error) {
	scope, name := req.DID()
	l := &replicaListing{contentType: contentType, brief: true, glfn: "atlas", bestFirst: true}
	l.query = query.ReplicaQuery{DIDs: []did.FullName{{Scope: scope, Name: name}}, Domain: rse.DomainWAN, Verdicts: true}
	for _, given := range req.QueryArray("schemes") {
		l.query.Schemes = append(l.query.Schemes, strings.FieldsFunc(given, func(r rune) bool { return r == ',' })...)
	}
	named := l.query.Schemes
	if len(named) == 0 {
		l.query.Schemes = schemes
	}
	err := l.readQuery(req, "")
	l.wanted = named
	return l, err
}

// redirectMetalink serves GET /redirect/<scope>/<name>/metalink with the replicas that GET
// /replicas lists, the best first.
func (r *replicaLists) redirectMetalink(req *edge.Request) {
	if _, ok := req.Negotiate(edge.TypeMetalink); !ok {
		return
	}
	l, err := redirectListing(req, edge.TypeMetalink, redirectMetalinkSchemes)
	if err != nil {
		req.Fail(err)
		return
	}

	l.query.IgnoreAvailability, l.query.ResolveArchives = true, true
	if site := req.Query("site"); site != "" {
		l.cacheSite, l.query.Site = site, site
		l.query.Domain, l.query.FallBackToWAN = "", true // LAN at the site's RSEs that have it, and WAN at others
	}
	r.sendReplicas(req, l)
}

// redirectToReplica serves GET /redirect/<scope>/<name> with a redirect to the best replica of a file.
// The query may name an RSE or a site.
func (r *replicaLists) redirectToReplica(req *edge.Request) {
	l, err := redirectListing(req, "", redirectSchemes)
	if err != nil {
		req.Fail(err)
		return
	}
	if l.query.Expression = req.Query("rse"); l.query.Expression == "" && req.Query("site") != "" {
		l.query.Expression = "site=" + req.Query("site")
	}
	v, ok := req.View()
	if !ok {
		return
	}
	defer v.Close()
	pfn, err := r.bestURL(req, v, l)
	if err != nil {
		req.Fail(err)
		return
	}
	req.Header("Link", "<"+strings.TrimSuffix(req.LinkPath(), "/")+`/metalink>; rel=describedby; type="application/metalink+xml"`)
	req.Header("Location", pfn)
	req.WriteText(http.StatusSeeOther, "")
}

// bestURL returns the best PFN of the requested file, as an https URL if its scheme uses HTTPS.
func (r *replicaLists) bestURL(req *edge.Request, v *edge.QueryView, l *replicaListing) (string, error) {
	list, err := query.NewReplicaList(v, l.query)
	if err != nil {
		return "", err
	}
	sorter, err := r.places.NewSorter(sortingContext(req, r.places), v, l.order, l.client, false)
	if err != nil {
		return "", err
	}
	for f, err := range list.Files() {
		if err == nil {
			err = sorter.Sort(f.PFNs)
		}
		if err != nil {
			return "", err
		}
		if len(f.PFNs) == 0 {
			continue
		}
		query.SortBestFirst(f.PFNs)
		best := 0
		if len(l.wanted) == 0 { // plain HTTP is the last resort, unless the client has asked for it
			best = max(0, slices.IndexFunc(f.PFNs, func(p query.ListedPFN) bool { return !strings.HasPrefix(p.PFN, "http://") }))
		}
		pfn := f.PFNs[best].PFN
		literal, err := account.HasPathNames(v, f.Scope)
		if literal || rse.NeedsEscapes(pfn) {
			pfn = rse.EscapePFN(pfn)
		}
		return browserURL(pfn), err
	}
	scope, name := req.DID()
	return "", command.Errorf(command.CodeReplicaNotFound, "no replica of %s:%s can be reached that way", scope, name)
}

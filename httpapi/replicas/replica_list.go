package replicas

import (
	"encoding/json"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/query"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/geo"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/httpapi/signing"
)

// replicaLists serves the routes that list the replicas of files.
type replicaLists struct {
	// places locates hosts. It is nil without a GeoIP database.
	places *geo.Places
	signer signing.Signer
}

// replicaListing is a request for a list of replicas.
type replicaListing struct {
	query query.ReplicaQuery
	// wanted are the URL schemes of PFNs, such as https, that the client named explicitly.
	wanted      []string
	contentType string
	// brief and glfn apply to responses in the Metalink XML format. brief omits optional attributes. glfn is the
	// first path segment of each file's global logical file name.
	brief bool
	glfn  string
	// limit is the maximum number of PFNs per file, or -1 for all. order is the sort order of the PFNs, and client the
	// location from which distances are measured.
	limit  int
	order  geo.Order
	client geo.Client
	// namesOrder is set unless order is only the default.
	namesOrder bool
	// bestFirst puts the PFNs of the best copies first, so that order decides only among equals.
	bestFirst bool
	// sample is the number of files to choose at random, 0 for all.
	sample int
	// versions adds each replica's version number, which clients need for conditional writes, to the response.
	versions bool
	// times adds the time of each replica's last change.
	times bool
	// signedFor is the lifetime in seconds of signed URLs at object stores. 0 disables signing.
	signedFor int64
	// signsByDefault is set if the client sent no signature_lifetime, so a configured lifetime may override
	// signedFor.
	signsByDefault bool
	// cacheSite is the client's site. If that site has a cache, cache is the prefix that routes PFNs through it.
	cacheSite, cache string
}

const allPFNs = -1

func (l *replicaListing) isMetalink() bool { return l.contentType == edge.TypeMetalink }

// getReplicas lists the replicas of one DID.
func (r *replicaLists) getReplicas(req *edge.Request) {
	contentType, ok := req.Negotiate(edge.TypeLines, edge.TypeMetalink, edge.TypeReplicas)
	if !ok {
		return
	}
	scope, name := req.DID()
	l := replicaListing{contentType: contentType, brief: true, glfn: "atlas"}
	l.query = query.ReplicaQuery{
		DIDs: []did.FullName{{Scope: scope, Name: name}}, Domain: rse.DomainWAN,
		IgnoreAvailability: true, ResolveArchives: true,
	}
	if schemes, found := req.GetQuery("schemes"); found {
		l.query.Schemes = strings.FieldsFunc(schemes, func(r rune) bool { return r == ',' })
	}
	if err := l.readQuery(req, ""); err != nil {
		req.Fail(err)
		return
	}
	r.sendReplicas(req, &l)
}

// listReplicas lists the replicas of many DIDs.
func (r *replicaLists) listReplicas(req *edge.Request) {
	contentType, ok := req.Negotiate(edge.TypeLines, edge.TypeMetalink, edge.TypeReplicas)
	if !ok {
		return
	}
	l := replicaListing{contentType: contentType, glfn: "generic"}
	body := req.BodyFields()
	l.readBody(body, req.Limits().Items, req.HasPathNames)
	if body.FlexibleBool("keepers", false) {
		l.query.KeepersFor = req.Issuer()
	}
	body.Check(l.readQuery(req, body.OptionalString("sort")))
	if body.Err != nil {
		req.Fail(body.Err)
		return
	}
	r.sendReplicas(req, &l)
}

// readQuery parses the query parameters of a list. sort is the sort order from the body, or "".
func (l *replicaListing) readQuery(req *edge.Request, sort string) (err error) {
	// A client can give the sort order of PFNs in three places: the body, the query parameter "select", and the
	// query parameter "sort". Later places in this list override earlier ones, but every given value must be valid.
	for _, order := range [...]string{sort, req.DefaultQuery("select", sort), req.DefaultQuery("sort", req.DefaultQuery("select", sort))} {
		if l.order, err = pfnOrder(order); err != nil {
			return err
		}
		l.namesOrder = order != ""
	}
	l.client.Address = req.ClaimedAddress()
	l.wanted = l.query.Schemes
	if l.isMetalink() && l.query.Schemes == nil {
		l.query.Schemes = metalinkSchemes
	}
	if req.Query("versions") != "" {
		if l.versions, err = req.QueryBool("versions"); err != nil {
			return err
		}
	}
	l.limit, err = req.QueryCount("limit", allPFNs)
	return err
}

// pfnOrder returns the order of PFNs that a client asks for by name. An unknown name is
// CodeUnsupportedSort.
func pfnOrder(name string) (geo.Order, error) {
	switch name {
	case "", "geoip":
		return geo.ByPlace, nil
	case "distance", "closeness", "custom_table": // all mean the same
		return geo.ByDistance, nil
	case "random":
		return geo.AtRandom, nil
	default:
		return 0, command.Errorf(command.CodeUnsupportedSort,
			"Sorting algorithm: %.64s is not supported. Supported algorithms: ['geoip', 'custom_table', 'distance', 'closeness', 'random']", name)
	}
}

// readBody parses the JSON body of a request to list replicas into l.
func (l *replicaListing) readBody(body *rucio.Fields, limit int, scopes rucio.PathScopes) {
	dids, err := body.LooseDIDs(scopes, limit)
	body.Check(err)
	body.CheckGuess(len(dids), "dids", "schemes", "client_location")
	schemes, err := listedSchemes(body.Use("schemes"), limit)
	body.Check(err)
	expression := body.OptionalString("rse_expression")
	domain, err := listedDomain(body.Use("domain"))
	body.Check(err)
	_, asksUnavailable := body.Object["unavailable"]
	l.query = query.ReplicaQuery{
		DIDs: dids, Schemes: schemes, Expression: expression, Domain: domain,
		Unavailable:        body.FlexibleBool("unavailable", false),
		IgnoreAvailability: body.FlexibleBool("ignore_availability", asksUnavailable),
		AllStates:          body.FlexibleBool("all_states", false),
		ResolveArchives:    body.FlexibleBool("resolve_archives", true),
		ResolveParents:     body.FlexibleBool("resolve_parents", false),
		Verdicts:           body.FlexibleBool("verdicts", false),
	}
	l.versions, l.times = body.FlexibleBool("versions", false), body.FlexibleBool("times", false)
	l.client, err = geo.ReadLocation(body)
	body.Check(err)
	l.query.Site, l.cacheSite = l.client.Site, l.client.Site
	// Sign the URLs of object stores by default, as Rucio does, except in a protobuf response. Rucio has no such
	// format, and the clients that use it store and publish the URLs, which therefore must not carry a signature.
	if l.contentType != edge.TypeReplicas {
		l.signedFor, l.signsByDefault = signing.DefaultSeconds, !body.Has("signature_lifetime")
	}
	l.signedFor = body.OptionalInt("signature_lifetime", l.signedFor)
	l.query.UpdatedAfter, err = updatedAfter(body.Use("updated_after"))
	body.Check(err)
	l.sample, err = rucio.SampleSize(body.Use("nrandom"), "nrandom", limit)
	body.Check(err)
}

// updatedAfter reads a time as text or as seconds since 1970.
func updatedAfter(fields rucio.Object) (int64, error) {
	const key = "updated_after"
	if !fields.Has(key) {
		return 0, nil
	}
	var seconds float64
	if json.Unmarshal(fields[key], &seconds) == nil {
		const most = 1 << 40
		if seconds < -most || seconds > most {
			return 0, command.Errorf(command.CodeInvalidDate, "'%s' is out of range", key)
		}
		return int64(seconds * 1e6), nil
	}
	text, err := fields.OptionalString(key)
	if err != nil {
		return 0, err
	}
	return rucio.ParseTime(key, text)
}

// sendReplicas looks up the replicas that l asks for, and streams them as the response.
func (r *replicaLists) sendReplicas(req *edge.Request, l *replicaListing) {
	v, ok := req.View()
	if !ok {
		return
	}
	defer v.Close()
	paged, gather, err := req.Paged(v)
	if err != nil {
		req.Fail(err)
		return
	}
	if err := rucio.CheckSchemes(v, l.wanted); err != nil {
		req.Fail(err)
		return
	}
	if gather != nil && (l.isMetalink() || l.sample > 0) {
		req.Fail(command.Errorf(command.CodeInvalidValue, "a metalink and a sample cannot be read in pages"))
		return
	}
	st := req.StreamQuery(l.contentType, v, gather)
	list, err := query.NewReplicaList(paged, l.query)
	if command.CodeOf(err) == command.CodeDIDNotFound && req.Route.Method == http.MethodPost && !req.FellBack {
		list, err = l.listOfUnknownDIDs(v, err)
	}
	if err != nil {
		st.Finish(err)
		return
	}
	defer list.Close()

	if r.places == nil && !l.namesOrder { // without a database, the default order ignores the client's coordinates
		l.client = geo.Client{}
	}
	sorter, err := r.places.NewSorter(sortingContext(req, r.places), v, l.order, l.client, !l.brief)
	if err != nil {
		st.Finish(err)
		return
	}
	if err := l.readOptions(v, r.signer.Keys != ""); err != nil {
		st.Finish(err)
		return
	}
	signer := r.signer.List(req, v, l.signedFor)
	st.Finish(l.writeReplicas(st, v, list, sorter, &signer, req.Context().Err))
}

// writeReplicas streams the files of the list, or a random sample of them. Sampling sends nothing for a while, so
// it calls alive to check that the client is still connected, and stops if that returns an error.
func (l *replicaListing) writeReplicas(st *edge.Stream, v kv.View, list *query.ReplicaList, sorter *geo.Sorter, signer *signing.List, alive func() error) error {
	files := list.Files()
	if l.sample > 0 {
		sample, err := sampleFiles(list, l.sample, alive)
		if err != nil {
			return err
		}
		files = list.Again(sample)
	}
	lines := rucio.NewReplicaEncoder(l.limit, l.query.ResolveParents, l.versions, l.times)
	defer lines.Close()
	if l.times {
		var err error
		if lines.Upgraded, err = kv.Level11Time(v); err != nil {
			return err
		}
	}
	encode := lines.AppendFile
	switch l.contentType {
	case edge.TypeReplicas:
		encode = (&rucio.ProtobufEncoder{Limit: l.limit, Versions: l.versions, Times: l.times}).AppendFile
	case edge.TypeMetalink:
		encode = rucio.NewMetalinkEncoder(l.glfn, l.brief, l.limit).AppendFile
		if err := st.Put(append(st.Open(), rucio.MetalinkHead...)); err != nil {
			return err
		}
	}
	var id []byte
	for f, err := range files {
		if err != nil {
			return err
		}
		if err := sorter.Sort(f.PFNs); err != nil {
			return err
		}
		if l.bestFirst {
			query.SortBestFirst(f.PFNs)
		} else {
			query.SortClosedLast(f.PFNs)
		}
		if signer.Enabled() || l.isMetalink() {
			if err := l.makeURLs(v, signer, f); err != nil {
				return err
			}
		}
		if l.cache != "" || f.Multirange {
			l.applySettings(f.PFNs)
		}
		if st.NeedsIDs() {
			id = append(append(append(id[:0], f.Scope...), ':'), f.Name...)
		}
		if err := st.Item(id, encode(st.Open(), f)); err != nil {
			return err
		}
	}
	if l.isMetalink() {
		return st.Put(append(st.Open(), rucio.MetalinkTail...))
	}
	return nil
}

// makeURLs replaces the PFNs of a file with the URLs to send to the client, signed where the RSE requires it. In a
// metalink, it URL-escapes the unsigned PFNs that are literal text, because Rucio's download client and
// others use them unchanged. After signing, it detects duplicates again, because equal PFNs of two RSEs may get
// different signatures.
func (l *replicaListing) makeURLs(v kv.View, signer *signing.List, f *query.ListedFile) error {
	pathName, err := account.HasPathNames(v, f.Scope)
	if err != nil {
		return err
	}
	pfns, changed := f.PFNs, false
	for i := range pfns {
		p := &pfns[i]
		address, literal := p.PFN, pathName && !p.InArchive()
		switch {
		case signer.Enabled() && literal:
			address = signer.SignWhole(p.RSE, p.PFN)
		case signer.Enabled():
			address = signer.Sign(p.RSE, p.PFN)
		}
		escapes := literal || !p.RSE.Deterministic && !p.InArchive() && rse.NeedsEscapes(p.PFN)
		if changed = changed || address != p.PFN; address == p.PFN && escapes && l.isMetalink() {
			address = rse.EscapePFN(p.PFN)
		}
		p.PFN = address
	}
	if changed {
		query.MarkRepeated(pfns)
	}
	return nil
}

var listedDomains = []string{rse.DomainWAN, rse.DomainLAN, rse.DomainAll}

// listedDomain reads the field "domain", which selects LAN or WAN protocols. It returns "" if the field is null or
// missing, and the client's site then decides.
func listedDomain(fields rucio.Object) (string, error) {
	const key = "domain"
	if !fields.Has(key) {
		return "", nil
	}
	domain, err := fields.RequiredString(key)
	if err == nil && domain != "" && !slices.Contains(listedDomains, domain) {
		err = command.Errorf(command.CodeInvalidValue,
			"'%s' must be one of %s or null, not '%.64s'", key, strings.Join(listedDomains, ", "), domain)
	}
	return domain, err
}

// sampleFiles chooses size files of a list at random. It stops if alive returns an error: nothing is
// sent while it reads, so no failed write would reveal a disconnected client.
func sampleFiles(list *query.ReplicaList, size int, alive func() error) ([]query.ListedRef, error) {
	var (
		sample []query.ListedRef
		seen   int
	)
	for f, err := range list.Files() {
		if err != nil {
			return nil, err
		}
		// Reservoir sampling: after n files each of them is in the sample with the same
		// probability.
		seen++
		if len(sample) < size {
			sample = append(sample, f.Ref())
		} else if i := rand.IntN(seen); i < size {
			sample[i] = f.Ref()
		}
		if err := alive(); err != nil {
			return nil, err
		}
	}
	return sample, nil
}

// unnamedDID responds with an error to a path that has a scope but no name.
func unnamedDID(req *edge.Request) {
	req.Fail(command.Errorf(command.CodeUnparsablePath, "Could not parse '/%s' into scope and name.", req.Param("scope")))
}

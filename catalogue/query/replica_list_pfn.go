package query

import (
	"cmp"
	"slices"
	"strings"
	"sync"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
)

// listedRSE holds the details of an RSE that replica lists need.
type listedRSE struct {
	rse               *rse.RSE
	shown, multirange bool
	algorithm         string
	protocols         []listedProtocol
	// archives returns the protocols to list for a file that is stored inside a ZIP archive. They include XRootD,
	// which can read such a file directly.
	archives func() []listedProtocol
}

type listedProtocol struct {
	domain, scheme, host string
	priority             int
	pfns                 rse.PFNBuilder
}

func (l *ReplicaList) newListedRSE(rse *rse.RSE) *listedRSE {
	listed := &listedRSE{rse: rse, algorithm: rse.PathAlgorithm()}
	listed.shown = rse.Deleted == 0 && (l.only == nil || l.only[rse.ID]) && (rse.AvailableRead || l.q.IgnoreAvailability)
	_, listed.multirange = rse.Attribute(AttributeMultirange)
	if listed.shown {
		listed.protocols = l.q.selectProtocols(rse)
	}
	// Copy the query's fields for the closure below, which is cached and may outlive this replica listing.
	q := ReplicaQuery{Schemes: slices.Clone(l.q.Schemes), Domain: l.q.Domain, Site: l.q.Site, FallBackToWAN: l.q.FallBackToWAN}
	listed.archives = sync.OnceValue(func() []listedProtocol { return q.selectProtocols(rse, schemeRoot) })
	return listed
}

// selectProtocols returns the protocols whose PFNs are shown: the best one for each scheme and domain,
// including the schemes in more. If the query has no schemes, it uses those of the RSE's best protocols. A
// protocol that serves both domains is shown as LAN.
func (q *ReplicaQuery) selectProtocols(element *rse.RSE, more ...string) []listedProtocol {
	domains := q.shownDomains(element)
	schemes := slices.Clone(q.Schemes)
	if len(schemes) == 0 {
		for _, domain := range domains {
			if best := element.ProtocolsFor(rse.OperationRead, domain); len(best) > 0 {
				schemes = append(schemes, best[0].Scheme)
			}
		}
	}
	for _, scheme := range more {
		if !slices.Contains(schemes, scheme) {
			schemes = append(schemes, scheme)
		}
	}
	list := []listedProtocol{}
	for _, scheme := range schemes {
		for _, domain := range domains {
			best := element.ProtocolsFor(rse.OperationRead, domain, scheme)
			if len(best) == 0 {
				continue
			}
			p := newListedProtocol(best[0], domain)
			same := func(o listedProtocol) bool { return o.pfns == p.pfns }
			if i := slices.IndexFunc(list, same); i >= 0 {
				list[i] = p
			} else {
				list = append(list, p)
			}
		}
	}

	if len(list) == 0 && q.FallBackToWAN {
		wide := ReplicaQuery{Schemes: q.Schemes, Domain: rse.DomainWAN}
		return wide.selectProtocols(element, more...)
	}
	return list
}

// shownDomains returns the network domains whose PFNs are listed for an RSE. LAN comes last, so that it overrides WAN
// for a protocol that serves both.
func (q *ReplicaQuery) shownDomains(element *rse.RSE) []string {
	switch q.Domain {
	case rse.DomainAll:
		return []string{rse.DomainWAN, rse.DomainLAN}
	case rse.DomainWAN, rse.DomainLAN:
		return []string{q.Domain}
	case "":
		if site, _ := element.Attribute(rse.AttributeSite); site == q.Site && site != "" {
			return []string{rse.DomainLAN}
		}
		return []string{rse.DomainWAN}
	default:
		return nil
	}
}

func newListedProtocol(p *rse.Protocol, domain string) listedProtocol {
	priority, _ := p.Priority(rse.OperationRead, domain)
	return listedProtocol{domain: domain, scheme: p.Scheme, host: p.Host(), priority: priority, pfns: p.PFNBuilder()}
}

// maxListedKey is the maximum length of the query's texts in a key of the cache of RSE details (listedKey). Clients
// choose these texts, so their length must be bounded.
const maxListedKey = 128

// listedKey is the cache key of a listedRSE: the RSE and all parts of the query that affect its PFNs.
type listedKey struct {
	rse                   uint32
	schemes, domain, site string
	ignoreAvailability    bool
}

func (l *ReplicaList) listedRSEOf(id uint32) (*listedRSE, error) {
	produce := func() (*listedRSE, error) {
		rse, err := rse.SharedByID(l.v, id)
		if err != nil {
			return nil, err
		}
		return l.newListedRSE(rse), nil
	}
	cache := kv.CacheOf(l.v)
	if cache == nil || l.only != nil {
		return produce()
	}
	schemes, ok := joinSchemes(l.q.Schemes)
	if !ok || len(schemes)+len(l.q.Domain)+len(l.q.Site) > maxListedKey {
		return produce()
	}
	key := listedKey{id, schemes, l.q.Domain, l.q.Site, l.q.IgnoreAvailability}
	return kv.Cached(cache, kv.CacheListedRSEs, key, produce)
}

// joinSchemes joins URL schemes with commas, for use as a cache key. ok is false if the key would be ambiguous,
// because a scheme is empty or contains a comma.
func joinSchemes(schemes []string) (joined string, ok bool) {
	for _, scheme := range schemes {
		if scheme == "" || strings.Contains(scheme, ",") {
			return "", false
		}
	}
	return strings.Join(schemes, ","), true
}

// ListedPFN is one way to read a file.
type ListedPFN struct {
	PFN string
	RSE *rse.RSE
	// Host is the PFN's host.
	Host string
	// Domain is "lan", "wan", or "zip" for a file in an archive.
	Domain string
	// ClientExtract is set if the client must extract the file from the archive.
	ClientExtract bool
	// Repeated is set if an earlier entry has the same PFN at another RSE.
	Repeated bool
	// doubt ranks the verdict on the replica, as doubtOf does.
	doubt    int8
	priority int
}

// sortPFNs sorts the PFNs of a file and marks the repeated ones: RSEs may share a prefix.
func sortPFNs(pfns []ListedPFN) {
	if len(pfns) < 2 {
		return
	}
	slices.SortFunc(pfns, func(a, b ListedPFN) int {
		if c := cmp.Or(strings.Compare(a.Domain, b.Domain), cmp.Compare(a.priority, b.priority), strings.Compare(a.PFN, b.PFN)); c != 0 {
			return c
		}
		return strings.Compare(a.RSE.Name, b.RSE.Name)
	})
	MarkRepeated(pfns)
}

// fewPFNs is the number of PFNs up to which comparing all pairs is faster than a map.
const fewPFNs = 16

// MarkRepeated sets the field Repeated of each of a file's PFNs. Call it again after changing their texts.
func MarkRepeated(pfns []ListedPFN) {
	if len(pfns) <= fewPFNs {
		for i := range pfns {
			pfns[i].Repeated = false
			for j := range i {
				pfns[i].Repeated = pfns[i].Repeated || pfns[j].PFN == pfns[i].PFN
			}
		}
		return
	}
	seen := make(map[string]bool, len(pfns))
	for i := range pfns {
		pfns[i].Repeated, seen[pfns[i].PFN] = seen[pfns[i].PFN], true
	}
}

// InArchive reports whether the PFN points into an archive: it is the archive's URL, with a URL query that names
// the file inside.
func (p *ListedPFN) InArchive() bool { return p.Domain == domainZip }

package geo

import (
	"cmp"
	"context"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/query"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
)

// Order says how the PFNs of a file are sorted for a client.
type Order int

const (
	// ByPlace sorts by the distance between the client and the hosts, where both are known.
	ByPlace Order = iota
	// ByDistance sorts by the distances that operators have set between sites.
	ByDistance
	// AtRandom shuffles the PFNs.
	AtRandom
)

// Sorter sorts the PFNs of files for one client. PFNs at the same distance keep their order, which
// is by domain and priority.
type Sorter struct {
	// keepLocal keeps the PFNs in the client's local network (LAN) at the front of the list.
	keepLocal bool
	random    bool
	// distanceOf returns the distance of a PFN from the client. It is nil if no distances are known.
	distanceOf func(p *query.ListedPFN) (float64, error)
	scratch    []pfnWithDistance
}

// unsorted is the Sorter that leaves the order unchanged.
var unsorted = &Sorter{}

type pfnWithDistance struct {
	pfn      query.ListedPFN
	distance float64
}

// unknownDistance sorts after every known distance.
var unknownDistance = math.Inf(1)

// NewSorter returns a Sorter for a client and an order. With keepLocal, PFNs in the local network of the client
// stay first. p is nil if there is no GeoIP database. Only the coordinates of the client and the RSEs then count.
func (p *Places) NewSorter(ctx context.Context, v kv.View, order Order, client Client, keepLocal bool) (*Sorter, error) {
	if order == ByPlace && p == nil && client.place == nil {
		return unsorted, nil
	}
	sorter := &Sorter{keepLocal: keepLocal, random: order == AtRandom}
	switch order {
	case ByPlace:
		sorter.distanceOf = p.distanceFunc(ctx, client)
	case ByDistance:
		toSite, err := rse.NewSiteDistances(v, client.Site)
		if err != nil {
			return nil, err
		}
		sorter.distanceOf = func(p *query.ListedPFN) (float64, error) {
			distance, found, err := toSite.From(p.RSE)
			if err != nil || !found {
				return unknownDistance, err
			}
			return float64(distance), nil
		}
	}
	return sorter, nil
}

// hostAt pairs an RSE with the host name of one of its storage servers.
type hostAt struct {
	rse  *rse.RSE
	host string
}

// resolveBudget is the total time that one listing of replicas may spend on DNS lookups to find the locations of
// storage hosts.
const resolveBudget = time.Second

// distanceFunc returns a function that gives a PFN's distance from the client in kilometres. It returns nil if
// the client's location is unknown.
func (p *Places) distanceFunc(ctx context.Context, client Client) func(*query.ListedPFN) (float64, error) {
	from, known := coordinates{}, false
	if client.place != nil {
		from, known = *client.place, true
	} else if client.Address.IsValid() {
		from, known = p.locateAddress(client.Address)
	}
	if !known {
		return nil
	}
	patience, far := resolveBudget, map[hostAt]float64{}
	return func(pfn *query.ListedPFN) (float64, error) {
		at := hostAt{pfn.RSE, pfn.Host}
		kilometres, found := far[at]
		if found {
			return kilometres, nil
		}
		kilometres = unknownDistance
		if to, known := p.locateRSE(ctx, at, &patience); known {
			kilometres = from.kilometresTo(to)
		}
		far[at] = kilometres
		return kilometres, nil
	}
}

// locateRSE returns an RSE's own coordinates, or else the location of its host. patience is the remaining time
// budget for DNS lookups, which locateRSE reduces by the time that it takes.
func (p *Places) locateRSE(ctx context.Context, at hostAt, patience *time.Duration) (coordinates, bool) {
	if at.rse.Latitude != nil && at.rse.Longitude != nil {
		return coordinates{*at.rse.Latitude, *at.rse.Longitude}, true
	}
	if p == nil {
		return coordinates{}, false
	}

	ctx, cancel := context.WithTimeout(ctx, *patience)
	defer cancel()
	start := time.Now()
	found, known := p.locateHost(ctx, at.host)
	*patience -= time.Since(start)
	return found, known
}

// Sort sorts the PFNs of one file in place.
func (o *Sorter) Sort(pfns []query.ListedPFN) error {
	if o.keepLocal {
		wide := slices.IndexFunc(pfns, func(p query.ListedPFN) bool { return p.Domain != rse.DomainLAN })
		if wide < 0 {
			return nil
		}
		pfns = pfns[wide:]
	}
	if o.random {
		rand.Shuffle(len(pfns), func(i, j int) { pfns[i], pfns[j] = pfns[j], pfns[i] })
		return nil
	}
	if o.distanceOf == nil || len(pfns) < 2 {
		return nil
	}
	o.scratch = o.scratch[:0]
	for i := range pfns {
		far, err := o.distanceOf(&pfns[i])
		if err != nil {
			return err
		}
		o.scratch = append(o.scratch, pfnWithDistance{pfns[i], far})
	}
	slices.SortStableFunc(o.scratch, func(a, b pfnWithDistance) int { return cmp.Compare(a.distance, b.distance) })
	for i := range pfns {
		pfns[i] = o.scratch[i].pfn
	}
	return nil
}

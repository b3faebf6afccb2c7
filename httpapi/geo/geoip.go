package geo

import (
	"context"
	"fmt"
	"math"
	"net"
	"net/netip"
	"sync"
	"time"

	"github.com/oschwald/maxminddb-golang/v2"
)

// coordinates are a point on the Earth in degrees.
type coordinates struct{ latitude, longitude float64 }

// kilometresTo returns the length of the great circle to another point.
func (p coordinates) kilometresTo(o coordinates) float64 {
	const (
		radius = 6371
		radian = math.Pi / 180
	)
	lat1, lat2 := p.latitude*radian, o.latitude*radian
	north, east := math.Sin((lat2-lat1)/2), math.Sin((o.longitude-p.longitude)*radian/2)
	half := north*north + math.Cos(lat1)*math.Cos(lat2)*east*east
	return 2 * radius * math.Asin(math.Sqrt(min(half, 1)))
}

// Places finds the location of hosts in a GeoLite2-City database and caches the result. It is safe
// for concurrent use.
type Places struct {
	db *maxminddb.Reader
	// Resolve returns the addresses of a host.
	Resolve func(ctx context.Context, host string) ([]netip.Addr, error)
	now     func() time.Time

	mu    sync.Mutex
	hosts map[string]hostPlace
}

// hostPlace is the cached location of a host, with its expiry time.
type hostPlace struct {
	place coordinates
	known bool
	until time.Time
}

const (
	// placeLifetime is the time for which a host's location is cached. missingLifetime applies instead if
	// the host has no known location, or while the lookup is in progress.
	placeLifetime   = time.Hour
	missingLifetime = time.Minute
	// maxCachedHosts bounds the cache's memory. The protocols of a real catalogue have fewer hosts.
	maxCachedHosts = 100_000
)

// OpenPlaces opens a GeoIP database. The file stays mapped into memory: replace it by another file, but do not
// write to it.
func OpenPlaces(path string) (*Places, error) {
	db, err := maxminddb.Open(path)
	if err != nil {
		return nil, fmt.Errorf("GeoIP database %s: %w", path, err)
	}
	return &Places{
		db: db, now: time.Now, hosts: map[string]hostPlace{},
		Resolve: func(ctx context.Context, host string) ([]netip.Addr, error) {
			return net.DefaultResolver.LookupNetIP(ctx, "ip", host)
		},
	}, nil
}

// locateAddress returns the place of an address, and false where the database has none.
func (p *Places) locateAddress(address netip.Addr) (coordinates, bool) {
	var record struct {
		Location struct {
			Latitude  *float64 `maxminddb:"latitude"`
			Longitude *float64 `maxminddb:"longitude"`
		} `maxminddb:"location"`
	}
	err := p.db.Lookup(address.Unmap().WithZone("")).Decode(&record)
	at := &record.Location
	if err != nil || at.Latitude == nil || at.Longitude == nil {
		return coordinates{}, false
	}
	return coordinates{*at.Latitude, *at.Longitude}, true
}

type beforeResolveKey struct{}

// WithBeforeResolve returns a context for NewSorter. The sorter calls f before it waits for the addresses of a host.
func WithBeforeResolve(ctx context.Context, f func()) context.Context {
	return context.WithValue(ctx, beforeResolveKey{}, f)
}

// locateHost returns the location of a host name or address. It resolves an uncached name within ctx.
// Meanwhile, other callers get no location for that host.
func (p *Places) locateHost(ctx context.Context, host string) (coordinates, bool) {
	if address, err := netip.ParseAddr(host); err == nil {
		return p.locateAddress(address)
	}
	if ctx.Err() != nil {
		return coordinates{}, false
	}
	if found, fresh := p.cachedLocation(host); fresh {
		return found.place, found.known
	}
	found := hostPlace{until: p.now().Add(missingLifetime)}
	if beforeResolve, isSet := ctx.Value(beforeResolveKey{}).(func()); isSet {
		beforeResolve()
	}
	addresses, err := p.Resolve(ctx, host)
	if err != nil {
		return coordinates{}, false
	}
	for _, address := range addresses {
		if found.place, found.known = p.locateAddress(address); found.known {
			found.until = p.now().Add(placeLifetime)
			break
		}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.hosts[host] = found
	return found.place, found.known
}

// cachedLocation returns a host's cache entry. On a miss, it stores an entry without a location, which holds
// until the caller has resolved the host.
func (p *Places) cachedLocation(host string) (found hostPlace, fresh bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := p.now()
	if found = p.hosts[host]; now.Before(found.until) {
		return found, true
	}
	if len(p.hosts) >= maxCachedHosts {
		clear(p.hosts)
	}
	p.hosts[host] = hostPlace{until: now.Add(missingLifetime)}
	return hostPlace{}, false
}

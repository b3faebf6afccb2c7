package geo

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/query"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

var (
	geneva  = coordinates{46.2, 6.15}
	chicago = coordinates{41.85, -87.65}
	tokyo   = coordinates{35.69, 139.69}
)

func newPlaces(t *testing.T) (*Places, *apitest.Resolver) {
	t.Helper()
	p, err := OpenPlaces(apitest.PlacesFile(t))
	require.NoError(t, err)
	resolver := &apitest.Resolver{Hosts: map[string]string{}, Asked: map[string]int{}}
	p.Resolve = resolver.Resolve
	return p, resolver
}

func TestPlacesOfHosts(t *testing.T) {
	p, resolver := newPlaces(t)
	resolver.Hosts = map[string]string{"ge.example": "1.1.1.9", "jp.example": "2a00::7", "dark.example": "1.1.3.1"}
	now := time.Now()
	p.now = func() time.Time { return now }
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	for host, want := range map[string]coordinates{
		"1.1.1.1": geneva, "::ffff:1.1.2.1": chicago, "2a00::1": tokyo, "ge.example": geneva, "jp.example": tokyo,
	} {
		got, known := p.locateHost(ctx, host)
		require.True(t, known, host)
		require.Equal(t, want, got, host)
	}
	for _, host := range []string{"dark.example", "nowhere.example", "10.0.0.1", "1.1.3.1", ""} {
		for range 2 {
			_, known := p.locateHost(ctx, host)
			require.False(t, known, host)
		}
	}
	require.Equal(t, map[string]int{"ge.example": 1, "jp.example": 1, "dark.example": 1, "nowhere.example": 1, "": 1}, resolver.Asked)

	// An unknown location is looked up again soon, and a known one later.
	now = now.Add(missingLifetime)
	for _, host := range []string{"ge.example", "nowhere.example"} {
		p.locateHost(ctx, host)
	}
	require.Equal(t, 1, resolver.Asked["ge.example"])
	require.Equal(t, 2, resolver.Asked["nowhere.example"])
	now = now.Add(placeLifetime)
	p.locateHost(ctx, "ge.example")
	require.Equal(t, 2, resolver.Asked["ge.example"])

	// Who has no time left does not ask, and does not keep others from asking.
	now = now.Add(placeLifetime)
	cancel()
	_, known := p.locateHost(ctx, "ge.example")
	require.False(t, known)
	ctx, cancel = context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	_, known = p.locateHost(ctx, "ge.example")
	require.True(t, known)
}

func TestKilometres(t *testing.T) {
	require.InDelta(t, 7050, geneva.kilometresTo(chicago), 50)
	require.InDelta(t, 9800, geneva.kilometresTo(tokyo), 50)
	require.Zero(t, tokyo.kilometresTo(tokyo))
	require.InDelta(t, 20015, coordinates{90, 0}.kilometresTo(coordinates{-90, 0}), 1)
}

func TestGeoIPDatabaseMissing(t *testing.T) {
	garbage := filepath.Join(t.TempDir(), "garbage")
	require.NoError(t, os.WriteFile(garbage, []byte("no database"), 0o600))
	for _, path := range []string{garbage, garbage + "2"} {
		_, err := OpenPlaces(path)
		require.ErrorContains(t, err, path)
	}
}

func TestSorterKeepsLocalFirst(t *testing.T) {
	pfn := func(name, domain string) query.ListedPFN { return query.ListedPFN{PFN: name, Domain: domain} }
	far := map[string]float64{"a": 3, "b": 2, "c": 9, "d": 1, "e": 9}
	sorter := Sorter{keepLocal: true, distanceOf: func(p *query.ListedPFN) (float64, error) { return far[p.PFN], nil }}
	pfns := []query.ListedPFN{pfn("a", "lan"), pfn("b", "lan"), pfn("c", "wan"), pfn("d", "wan"), pfn("e", "zip")}
	require.NoError(t, sorter.Sort(pfns))
	names := ""
	for _, p := range pfns {
		names += p.PFN
	}
	require.Equal(t, "abdce", names)
	failure := errors.New("no")
	sorter.distanceOf = func(*query.ListedPFN) (float64, error) { return 0, failure }
	require.ErrorIs(t, sorter.Sort(pfns), failure)
	require.NoError(t, sorter.Sort(pfns[:2]))
}

package apitest

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"testing"

	"github.com/maxmind/mmdbwriter"
	"github.com/maxmind/mmdbwriter/mmdbtype"
	"github.com/stretchr/testify/require"
)

// PlacesFile writes a database in which 1.1.1.0/24 is Geneva, 1.1.2.0/24 Chicago, 2a00::/32 Tokyo,
// and 1.1.3.0/24 without a place.
func PlacesFile(t *testing.T) string {
	t.Helper()
	tree, err := mmdbwriter.New(mmdbwriter.Options{DatabaseType: "GeoLite2-City", RecordSize: 24})
	require.NoError(t, err)
	insert := func(network string, value mmdbtype.Map) {
		_, parsed, err := net.ParseCIDR(network)
		require.NoError(t, err)
		require.NoError(t, tree.Insert(parsed, value))
	}
	for network, at := range map[string][2]float64{"1.1.1.0/24": {46.2, 6.15}, "1.1.2.0/24": {41.85, -87.65}, "2a00::/32": {35.69, 139.69}} {
		insert(network, mmdbtype.Map{"location": mmdbtype.Map{
			"latitude": mmdbtype.Float64(at[0]), "longitude": mmdbtype.Float64(at[1]),
		}})
	}
	insert("1.1.3.0/24", mmdbtype.Map{"location": mmdbtype.Map{"accuracy_radius": mmdbtype.Uint16(10)}})
	path := filepath.Join(t.TempDir(), "cities.mmdb")
	file, err := os.Create(path)
	require.NoError(t, err)
	_, err = tree.WriteTo(file)
	require.NoError(t, errors.Join(err, file.Close()))
	return path
}

// Resolver knows some hosts and counts what it is asked.
type Resolver struct {
	Hosts map[string]string
	Asked map[string]int
}

// Resolve is a geo.Places.Resolve. It fails without a deadline.
func (f *Resolver) Resolve(ctx context.Context, host string) ([]netip.Addr, error) {
	f.Asked[host]++
	if _, bounded := ctx.Deadline(); !bounded {
		return nil, errors.New("nothing bounds the time")
	}
	address, found := f.Hosts[host]
	if !found {
		return nil, errors.New("no such host")
	}
	return []netip.Addr{netip.MustParseAddr(address)}, nil
}

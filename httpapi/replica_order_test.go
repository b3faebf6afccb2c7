package httpapi

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

func TestSortByPlace(t *testing.T) {
	path := apitest.PlacesFile(t)
	ts := newReplicaServer(t, func(c *Config) { c.GeoIPDatabase = path })
	resolver := &apitest.Resolver{Hosts: map[string]string{"one.example": "1.1.1.1", "two.example": "1.1.2.1"}, Asked: map[string]int{}}
	ts.api.places.Resolve = resolver.Resolve
	european, american := []string{pfnA1, pfnA2}, []string{pfnA2, pfnA1}
	for _, c := range []struct {
		method, query, fields, address string
		want                           []string
	}{
		{"GET", "", "", "1.1.1.7", european},
		{"GET", "", "", "1.1.2.7, 1.1.1.7", american},
		{"GET", "?select=geoip", "", "1.1.2.7", american},
		{"GET", "?select=geoip", "", "10.1.1.1", european}, // unknown place: by priority
		{"GET", "?select=geoip", "", "not an address", european},
		{"GET", "?sort=distance", "", "1.1.2.7", european}, // no site
		{"POST", "", "", "1.1.2.7", american},
		{"POST", "", `, "sort": "geoip"`, "1.1.2.7", american},
		{"POST", "", `, "sort": "distance"`, "1.1.2.7", european},
		{"POST", "?sort=geoip", `, "sort": "distance"`, "1.1.2.7", american},
		{"POST", "", `, "client_location": {"ip": "1.1.2.7"}`, "1.1.1.7", european}, // as seen, not as said
		{"POST", "", `, "client_location": {"latitude": 41.5, "longitude": -80}`, "1.1.1.7", american},
		{"POST", "", `, "client_location": {"latitude": null, "longitude": -80}`, "1.1.1.7", european},
		{"POST", "?limit=1", "", "1.1.2.7", american[:1]},
		{"POST", "", `, "domain": "lan"`, "1.1.2.7", european}, // local ones by priority
	} {
		require.Equal(t, c.want, ts.listedAt(c.method, c.query, c.fields, c.address), "%+v", c)
	}
	require.Equal(t, map[string]int{"one.example": 1, "two.example": 1}, resolver.Asked, "names are remembered")

	// Where an RSE says where it is, its host does not count.
	ts.Do("PUT", "/rses/ONE", `{"latitude": 35.0, "longitude": 139.0}`).Want(t, 201, "")
	require.Equal(t, american, ts.listedAt("POST", "", "", "1.1.1.7"))
	for fields, class := range map[string]string{`{"latitude": 91, "longitude": 0}`: "ValueError", `{"latitude": 1, "longitude": "x"}`: "InvalidObject"} {
		ts.Do("POST", "/replicas/list", `{"dids": [], "client_location": `+fields+`}`).Want(t, 400, class)
	}
}

func TestSortByCoordinatesWithoutADatabase(t *testing.T) {
	ts := newReplicaServer(t)
	const ohio = `, "client_location": {"latitude": 41.5, "longitude": -80}`
	european, american := []string{pfnA1, pfnA2}, []string{pfnA2, pfnA1}
	require.Equal(t, european, ts.listedAt("POST", "?sort=geoip", ohio, ""), "no RSE has coordinates")

	ts.Do("PUT", "/rses/TWO", `{"latitude": 41.8, "longitude": -88.3}`).Want(t, 201, "")
	require.Equal(t, american, ts.listedAt("POST", "?sort=geoip", ohio, ""), "an unknown place comes last")
	require.Equal(t, european, ts.listedAt("POST", "", ohio, ""), "the default order needs a database")

	ts.Do("PUT", "/rses/ONE", `{"latitude": 46.2, "longitude": 6.1}`).Want(t, 201, "")
	require.Equal(t, american, ts.listedAt("POST", "", `, "sort": "geoip", "client_location": {"latitude": "41.5", "longitude": "-80"}`, ""))
	require.Equal(t, european, ts.listedAt("POST", "?sort=geoip", `, "client_location": {"latitude": 48, "longitude": 2}`, ""))
	require.Equal(t, european, ts.listedAt("POST", "?sort=geoip", "", "1.1.2.7"))
}

// listedAt returns the PFNs of s:a in the order that a client gets who comes from an address.
func (ts *testServer) listedAt(method, query, fields, address string) []string {
	ts.T.Helper()
	target, body := "/replicas/s/a"+query, ""
	if method == "POST" {
		target, body = "/replicas/list"+query, `{"dids": [{"scope": "s", "name": "a"}]`+fields+`}`
	}
	return inOrder(ts.Do(method, target, body, apitest.Header("X-Forwarded-For", address)).Want(ts.T, 200, "").Lines(ts.T)[0])
}

func TestSortByDistance(t *testing.T) {
	ts := newReplicaServer(t)
	ts.Do("POST", "/rses/ND/attr/site", `{"value": "HERE"}`).Want(t, 201, "")
	for rse, distance := range map[string]uint32{"ONE": 9, "TWO": 3} {
		ts.Command(command.TypeSetDistance, &command.SetDistance{Source: rse, Destination: "ND", Distance: distance})
	}
	for _, name := range []string{"distance", "closeness", "custom_table"} {
		fields := `, "sort": "` + name + `", "client_location": {"site": "HERE"}`
		require.Equal(t, []string{pfnA2, pfnA1}, ts.listedAt("POST", "", fields, ""), name)
	}
	fields := `, "client_location": {"site": "HERE"}`
	require.Equal(t, []string{pfnA1, pfnA2}, ts.listedAt("POST", "", fields, ""))
	require.Equal(t, []string{pfnA2, pfnA1}, ts.listedAt("POST", "?select=closeness", fields, ""))
	require.Equal(t, []string{pfnA1, pfnA2}, ts.listedAt("POST", "?sort=distance", `, "client_location": {"site": "ELSEWHERE"}`, ""))

	// The site's own RSE is nearest, and local PFNs come first anyway.
	ts.Do("POST", "/rses/ONE/attr/site", `{"value": "HERE"}`).Want(t, 201, "")
	require.Equal(t, []string{pfnA1, pfnA2}, ts.listedAt("POST", "?sort=distance", fields+`, "domain": "wan"`, ""))
}

package geo

import (
	"net/netip"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
)

// Client holds the available information about the location of a client.
type Client struct {
	// Site is the value of the attribute "site" of the RSEs near the client, "" if unknown.
	Site string
	// place is set if the client has sent its coordinates.
	place *coordinates
	// Address is the address that the client claims in X-Forwarded-For, or else that of its
	// connection. It is only a hint for sorting.
	Address netip.Addr
}

// ReadClient reads the site and the coordinates in client_location. It ignores the addresses and
// host names there.
func ReadClient(fields rucio.Object) (l Client, err error) {
	location, err := fields.OptionalObject("client_location")
	if err != nil {
		return l, err
	}
	if l.Site, err = location.OptionalString("site"); err != nil {
		return l, err
	}
	if !location.Has("latitude") || !location.Has("longitude") {
		return l, nil
	}
	var at coordinates
	if at.latitude, err = readDegrees(location, "latitude", 90); err == nil {
		at.longitude, err = readDegrees(location, "longitude", 180)
	}
	l.place = &at
	return l, err
}

// readDegrees reads a latitude or longitude, which must be from -limit to limit.
func readDegrees(o rucio.Object, key string, limit float64) (float64, error) {
	value, err := rucio.OptionalField(o, key, "a number", 0.0)
	if err == nil && (value < -limit || value > limit) {
		err = command.Errorf(command.CodeInvalidValue,
			"'%s' must be from %g to %g, not %s", key, -limit, limit, rucio.Abridge(o[key]))
	}
	return value, err
}

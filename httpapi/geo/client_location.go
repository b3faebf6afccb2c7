package geo

import (
	"bytes"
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

// ReadLocation reads the site and the coordinates in client_location. It ignores the addresses and
// host names there.
func ReadLocation(body *rucio.Fields) (l Client, err error) {
	object, err := body.OptionalObject("client_location")
	if object == nil {
		return l, err
	}
	location := body.Open(object)
	if l.Site = location.OptionalString("site"); location.Err != nil {
		return l, location.Err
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

// readDegrees reads a latitude or longitude, which must be from -limit to limit. The number may be in a JSON string.
func readDegrees(o *rucio.Fields, key string, limit float64) (float64, error) {
	value, err := rucio.DecodeField[float64](bytes.Trim(o.Raw(key), `"`), key, "a number")
	if err == nil && (value < -limit || value > limit) {
		err = command.Errorf(command.CodeInvalidValue,
			"'%s' must be from %g to %g, not %s", key, -limit, limit, rucio.Abridge(o.Raw(key)))
	}
	return value, err
}

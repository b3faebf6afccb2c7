package httpapi

import (
	"errors"

	"github.com/dapple-catalogue/dapple/httpapi/geo"
	"github.com/dapple-catalogue/dapple/httpapi/server"
)

// CheckConfig returns an error for each setting in cfg that New would refuse, and for each file that the API could not
// read. It opens no log file. The fields that connect the API to its node may be nil.
func CheckConfig(cfg Config) error {
	var placesErr error
	if cfg.GeoIPDatabase != "" {
		_, placesErr = geo.OpenPlaces(cfg.GeoIPDatabase)
	}

	return errors.Join(server.CheckConfig(cfg.Config), cfg.Auth.Check(), placesErr, cfg.Signer.CheckKeys())
}

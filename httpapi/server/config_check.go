package server

import (
	"errors"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

// CheckConfig returns the errors with which New would refuse the settings in cfg and the files that they name.
// The fields that connect a server to its node may be nil.
func CheckConfig(cfg edge.Config) error {
	_, levelErr := parseDefaultLevel(cfg.DefaultConsistency)
	_, originsErr := newCrossOrigin(cfg.CORSOrigins)
	_, filesErr := openCertificates(cfg, nil)

	return errors.Join(levelErr, originsErr, filesErr)
}

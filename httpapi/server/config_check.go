package server

import (
	"errors"
	"log/slog"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

// CheckConfig returns the errors with which New would refuse the settings in cfg and the files that they name.
// The fields that connect a server to its node may be nil.
func CheckConfig(cfg edge.Config) error {
	_, levelErr := parseDefaultLevel(cfg.DefaultConsistency)
	_, originsErr := newCrossOrigin(cfg.CORSOrigins)

	var filesErr error
	if cfg.TLS != nil {
		_, filesErr = newTLSStore(*cfg.TLS, cfg.HTTP2, slog.New(slog.DiscardHandler))
	}

	return errors.Join(levelErr, originsErr, filesErr)
}

package node

import (
	"errors"
	"fmt"

	"github.com/dapple-catalogue/dapple/cluster"
	"github.com/dapple-catalogue/dapple/internal/certfiles"
	"github.com/dapple-catalogue/dapple/internal/settings"
	"github.com/dapple-catalogue/dapple/transport"
)

// configureSecurity fills in c with the authentication between nodes, and with the settings that all nodes must
// share. It does not report an unusable key or certificate file as a permanent configuration error (ErrSettings),
// because the file may be replaced before the next start.
func configureSecurity(c *cluster.Config, cfg Config) error {
	c.Settings = settings.Shared(cfg)
	c.Insecure, c.JoinToken = cfg.ClusterInsecure, cfg.joinToken
	switch {
	case !cfg.isProtected():
		return nil
	case cfg.TLSCert == "" && cfg.TLSKey == "" && cfg.TLSCA == "":
		var err error
		c.Key, err = transport.OpenKeyFile(cfg.ClusterKeyFile)
		return err
	case cfg.ClusterKeyFile != "":
		return markWrongSetting(errors.New("give either --cluster-key-file or certificates for traffic between nodes, not both"))
	case cfg.TLSCert == "" || cfg.TLSKey == "" || cfg.TLSCA == "":
		return markWrongSetting(errors.New("certificates between nodes need all of --cluster-tls-cert, --cluster-tls-key and --cluster-tls-ca"))
	}
	if err := transport.CheckNames(cfg.TLSNames); err != nil {
		return markWrongSetting(err)
	}

	loader, err := certfiles.Open(certfiles.Files{Cert: cfg.TLSCert, Key: cfg.TLSKey, CA: cfg.TLSCA}, cfg.Logger)
	if err != nil {
		return fmt.Errorf("certificates between nodes: %w", err)
	}
	c.TLS = &transport.TLSFiles{Cert: cfg.TLSCert, Key: cfg.TLSKey, CA: cfg.TLSCA, Names: cfg.TLSNames, Loader: loader}
	return nil
}

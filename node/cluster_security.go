package node

import (
	"errors"

	"github.com/dapple-catalogue/dapple/cluster"
	"github.com/dapple-catalogue/dapple/internal/process/settings"
	"github.com/dapple-catalogue/dapple/transport"
)

// secure fills in how nodes prove to each other who they are, and what must be equal on all of them. A file that
// cannot be used is no wrong setting: it may be about to be replaced, and the next start finds it.
func (n *Node) secure(c *cluster.Config, cfg Config) error {
	cfg.logStart() // nothing is logged before, unless the folder is at fault
	c.Settings = settings.Shared(cfg)
	c.Insecure, c.JoinToken, c.CheckJoinToken = cfg.ClusterInsecure, cfg.joinToken, n.checkJoinToken
	switch {
	case !cfg.protected():
		return nil
	case cfg.TLSCert == "" && cfg.TLSKey == "" && cfg.TLSCA == "":
		var err error
		c.Key, err = transport.OpenKeyFile(cfg.ClusterKeyFile)
		return err
	case cfg.ClusterKeyFile != "":
		return wrong(errors.New("give either --cluster-key-file or certificates for traffic between nodes, not both"))
	case cfg.TLSCert == "" || cfg.TLSKey == "" || cfg.TLSCA == "":
		return wrong(errors.New("certificates between nodes need all of --cluster-tls-cert, --cluster-tls-key and --cluster-tls-ca"))
	}
	c.TLS = &transport.TLSFiles{Cert: cfg.TLSCert, Key: cfg.TLSKey, CA: cfg.TLSCA, Names: cfg.TLSNames}
	if err := transport.CheckNames(cfg.TLSNames); err != nil {
		return wrong(err)
	}
	return c.TLS.Check()
}

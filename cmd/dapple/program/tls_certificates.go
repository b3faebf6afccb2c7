package program

import (
	"fmt"
	"path/filepath"
	"time"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/internal/certfiles"
)

// tlsCmd makes certificates for clusters whose operators have no certificate authority.
type tlsCmd struct {
	Init tlsInitCmd `cmd:"" help:"Make a private certificate authority."`
	Node tlsNodeCmd `cmd:"" help:"Make the certificate of a node, or renew it."`
}

type tlsInitCmd struct {
	cli.Result `embed:""`
	Dir        string        `default:"certs" help:"Folder for the authority's files. Keep ca-key.pem there, away from the nodes."`
	Lifetime   time.Duration `default:"87600h" help:"Lifetime of the authority."`
}

// Run creates the certificate authority.
func (c *tlsInitCmd) Run(s *cli.Streams) error {
	s = c.Text(s)
	if err := certfiles.CreateAuthority(c.Dir, c.Lifetime); err != nil {
		return err
	}
	cert, key := filepath.Join(c.Dir, certfiles.AuthorityCertFile), filepath.Join(c.Dir, certfiles.AuthorityKeyFile)
	_, err := fmt.Fprintf(s.Out, "%s\n%s\n", cert, key)
	return c.Print(err, map[string]any{"certificate": cert, "key": key})
}

type tlsNodeCmd struct {
	cli.Result `embed:""`
	Name       string        `arg:"" help:"The node's id."`
	Host       []string      `required:"" help:"DNS names and IP addresses at which other nodes and clients reach the node."`
	Dir        string        `default:"certs" help:"Folder with the authority's files."`
	Lifetime   time.Duration `default:"8760h" help:"Lifetime of the certificate."`
}

// Run makes the certificate and prints the settings that use it.
func (c *tlsNodeCmd) Run(s *cli.Streams) error {
	s = c.Text(s)
	cert, key, err := certfiles.IssueCertificate(c.Dir, c.Name, c.Host, c.Lifetime)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(s.Out, "%s\n%s\n", cert, key)
	return c.Print(err, map[string]any{"certificate": cert, "key": key})
}

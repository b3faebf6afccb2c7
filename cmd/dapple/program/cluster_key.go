package program

import (
	"fmt"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/transport"
)

// clusterKeyCmd generates a cluster key, the shared secret with which nodes authenticate each other.
type clusterKeyCmd struct {
	cli.Result `embed:""`
}

// Run prints a key for --cluster-key-file.
func (c *clusterKeyCmd) Run(s *cli.Streams) error {
	s = c.Text(s)
	key, err := transport.NewKey()
	if err != nil {
		return err
	}
	_, err = fmt.Fprintln(s.Out, key)
	return c.Print(err, map[string]any{"key": key})
}

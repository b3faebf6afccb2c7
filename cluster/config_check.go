package cluster

import (
	"errors"

	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/cluster/join"
)

// CheckConfig returns an error if a node would refuse the settings in cfg, or other nodes would refuse its
// certificate. It needs no state machine, opens no port, and does not touch the data folder.
func CheckConfig(cfg Config) error {
	c := core.New(cfg)
	defer c.End()

	joiner := &join.Joiner{Core: c}
	return errors.Join(c.CheckSettings(), joiner.ReadAddresses())
}

package core

import (
	"errors"
	"fmt"
	"net"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/dapple-catalogue/dapple/cluster/nodefile"
	"github.com/dapple-catalogue/dapple/transport"
)

// CheckSettings returns the errors with which Listen and StartRaft would refuse the node's settings. It opens neither
// the port nor the data folder.
func (c *Core) CheckSettings() error {
	if err := nodefile.ValidateName(c.Config.NodeID); err != nil {
		return err
	}
	return errors.Join(c.checkTimeouts(), c.checkPort())
}

func (c *Core) checkTimeouts() error {
	if err := raft.ValidateConfig(c.Config.raftConfig(raft.ServerID(c.Config.NodeID), hclog.NewNullLogger())); err != nil {
		return fmt.Errorf("heartbeat-timeout, election-timeout, lease-timeout or snapshot-interval: %w", err)
	}
	return nil
}

func (c *Core) checkPort() error {
	cfg := &c.Config
	address, err := net.ResolveTCPAddr("tcp", cfg.ClusterAddr)
	if err != nil {
		return fmt.Errorf("cluster-addr: %w", err)
	}
	port, err := transport.New(transport.Config{
		Listener: unopenedPort{address}, Name: cfg.NodeID, TLS: cfg.TLS, Key: cfg.Key, Insecure: cfg.Insecure, Logger: c.Log,
	})
	if err != nil {
		return err
	}
	return errors.Join(port.CheckAddress(cfg.ClusterAdvertise), port.Close())
}

// unopenedPort is a net.Listener that only has an address.
type unopenedPort struct{ address net.Addr }

func (unopenedPort) Accept() (net.Conn, error) { return nil, net.ErrClosed }
func (unopenedPort) Close() error              { return nil }
func (p unopenedPort) Addr() net.Addr          { return p.address }

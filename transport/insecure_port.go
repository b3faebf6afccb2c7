package transport

import (
	"errors"
	"fmt"
	"net"
)

// ErrOpen is in the chain of New's error if other hosts could reach the port, and neither a cluster key nor
// TLS is configured.
var ErrOpen = errors.New("without a cluster key or certificates a node listens for other nodes on loopback only: " +
	"set --cluster-key-file ('dapple cluster-key' makes a key) or --cluster-tls-cert, --cluster-tls-key and --cluster-tls-ca, " +
	"or --cluster-insecure to let every host in")

// errSingleServer is logged for a peer that gets no response because of Config.IsClosed.
var errSingleServer = errors.New("a single server without a cluster key responds to no other node: to add one, run 'dapple cluster join'")

func isLoopback(address net.Addr) bool {
	tcp, ok := address.(*net.TCPAddr)
	return ok && tcp.IP.IsLoopback()
}

// checkOpen refuses a port that is open to any host without authentication. If Insecure allows it, checkOpen warns.
func (c *Config) checkOpen(address net.Addr) error {
	if c.isProtected() || isLoopback(address) {
		return nil
	}
	if !c.Insecure {
		return fmt.Errorf("transport: %s: %w", address, ErrOpen)
	}
	c.Logger.Warn("the cluster port is open: every host that reaches it can read and change everything", "address", address.String())
	return nil
}

package node

import (
	"fmt"
	"net"

	"github.com/dapple-catalogue/dapple/internal/loopback"
	"github.com/dapple-catalogue/dapple/transport"
)

// isProtected reports whether other nodes must authenticate with a cluster key or a certificate.
func (c Config) isProtected() bool {
	return c.TLSCert != "" || c.TLSKey != "" || c.TLSCA != "" || c.ClusterKeyFile != ""
}

// clusterAddress returns the address to listen on for other nodes. If nodes do not authenticate each other and
// the configured address names no host, it listens on loopback only. In that case it returns transport.ErrOpen
// if the advertised address or an address to join is not loopback.
func (c Config) clusterAddress() (string, error) {
	host, port, err := net.SplitHostPort(c.ClusterAddr)
	if err != nil {
		return "", fmt.Errorf("cluster-addr: %w", err)
	}
	if c.isProtected() || c.ClusterInsecure || c.ClusterListener != nil || !namesNoHost(host) {
		return c.ClusterAddr, nil
	}
	host = "127.0.0.1"
	if c.ClusterAdvertise != "" {
		if host, _, err = net.SplitHostPort(c.ClusterAdvertise); err != nil {
			return "", fmt.Errorf("cluster-advertise: %w", err)
		}
	}
	for _, address := range append([]string{net.JoinHostPort(host, port)}, c.Join...) {
		if !loopback.IsAddress(address) {
			return "", fmt.Errorf("cluster-addr %s, with %s in the cluster: %w", c.ClusterAddr, address, transport.ErrOpen)
		}
	}
	return net.JoinHostPort(host, port), nil
}

func namesNoHost(host string) bool {
	ip := net.ParseIP(host)
	return host == "" || (ip != nil && ip.IsUnspecified())
}

// Package loopback tells whether traffic to an address stays on this host. It resolves no names.
package loopback

import (
	"net"
	"strings"
)

// IsHost reports whether a host name or an IP address is that of the loopback interface.
func IsHost(host string) bool {
	return strings.EqualFold(host, "localhost") || net.ParseIP(host).IsLoopback()
}

// IsAddress is IsHost for a host:port.
func IsAddress(address string) bool {
	host, _, err := net.SplitHostPort(address)
	return err == nil && IsHost(host)
}

//go:build !unix

package transport

import "net"

// isOpen always returns true, because this platform cannot check whether the peer has closed an idle connection.
func isOpen(net.Conn) bool { return true }

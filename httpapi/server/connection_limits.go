package server

import (
	"net"
	"net/netip"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/internal/limits/connlimit"
)

// limitConnShare is the limit on the connections of one source, as metrics name it.
const limitConnShare edge.Limit = "connections_share"

// limitListener bounds the connections of a port, in all and for each source.
func (s *Server) limitListener(l net.Listener, most, perSource int) net.Listener {
	return connlimit.Listen(l, connlimit.Config{
		Max: most, PerSource: perSource, Source: s.sourceOf, Refused: func() { s.Refused(limitConnShare) },
	})
}

// sourceOf returns the source that a connection counts for, or "" for a trusted proxy.
func (s *Server) sourceOf(conn net.Conn) string {
	address, err := netip.ParseAddrPort(conn.RemoteAddr().String())
	if err != nil || s.Trusts(address.Addr().Unmap()) {
		return ""
	}
	return edge.NetworkOf(address.Addr().Unmap())
}

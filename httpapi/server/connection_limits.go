package server

import (
	"net"
	"net/http"
	"net/netip"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/limits"
	"github.com/dapple-catalogue/dapple/internal/connlimit"
)

// limitConnShare is the metrics label of the limit on connections per client network.
const limitConnShare limits.Limit = "connections_share"

// limitListener limits a listener's connections in total and per client network.
func (s *Server) limitListener(l net.Listener, most, perSource int) net.Listener {
	log := edge.NewRefusalLog(s.Logger(), "a connection was refused, because its source has its share of the port")
	refused := func(source string) {
		s.Refused(limitConnShare)
		log.Add(func() []any { return []any{"address", source, "limit", perSource} })
	}
	return connlimit.Listen(l, connlimit.Config{Max: most, PerSource: perSource, Source: s.sourceOf, Refused: refused, Count: s.Metrics.Connections.Add})
}

// noteState tells the limits of a connection when a request begins or ends.
func noteState(conn net.Conn, state http.ConnState) {
	limits.NoteState(conn, state)
	connlimit.NoteState(conn, state)
}

// sourceOf returns the client network that a connection counts against, or "" for a trusted proxy.
func (s *Server) sourceOf(conn net.Conn) string {
	address, err := netip.ParseAddrPort(conn.RemoteAddr().String())
	if err != nil || s.Trusts(address.Addr().Unmap()) {
		return ""
	}
	return edge.NetworkOf(address.Addr().Unmap())
}
